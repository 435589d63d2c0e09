package io.konorkestra.openfeature;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Encodes a bucketing value as in RFC 8949 section 4.2.1. A number without a fraction is an integer. */
final class DeterministicCbor {
  private final ByteArrayOutputStream out = new ByteArrayOutputStream();

  private DeterministicCbor() {}

  static byte[] encode(Object value) {
    DeterministicCbor encoder = new DeterministicCbor();
    encoder.item(value);
    return encoder.out.toByteArray();
  }

  private void item(Object value) {
    switch (value) {
      case null -> out.write(0xf6);
      case Boolean yes -> out.write(yes ? 0xf5 : 0xf4);
      case Number number -> number(number.doubleValue());
      case String text -> {
        byte[] utf8 = text.getBytes(StandardCharsets.UTF_8);
        head(3, utf8.length);
        out.writeBytes(utf8);
      }
      case List<?> list -> {
        head(4, list.size());
        list.forEach(this::item);
      }
      case Map<?, ?> map -> {
        Map<byte[], Object> sorted = new TreeMap<>(Arrays::compareUnsigned);
        map.forEach((key, member) -> sorted.put(encode(key), member));
        head(5, sorted.size());
        sorted.forEach((key, member) -> {
          out.writeBytes(key);
          item(member);
        });
      }
      default -> throw new IllegalArgumentException(value.getClass().getName() + " is not a supported bucketing value");
    }
  }

  private void number(double value) {
    if (!(Math.abs(value) < 0x1p53)) throw new IllegalArgumentException("a bucketing number exceeds 2^53 - 1");
    // A half-precision float is 11 bits of mantissa, scaled by an exponent of at least -14.
    int exponent = Math.max(Math.getExponent(value), -14);
    double mantissa = Math.scalb(Math.abs(value), 10 - exponent);
    if (value == Math.rint(value)) head(value < 0 ? 1 : 0, (long) (value < 0 ? -1 - value : value));
    else if (mantissa == Math.rint(mantissa))
      fixed(0xf9, (value < 0 ? 0x8000 : 0) + ((exponent + 14) << 10) + (long) mantissa, 2);
    else if ((float) value == value) fixed(0xfa, Float.floatToIntBits((float) value), 4);
    else fixed(0xfb, Double.doubleToLongBits(value), 8);
  }

  private void head(int major, long argument) {
    if (argument < 24) out.write(major << 5 | (int) argument);
    else if (argument < 0x100) fixed(major << 5 | 24, argument, 1);
    else if (argument < 0x10000) fixed(major << 5 | 25, argument, 2);
    else if (argument < 0x100000000L) fixed(major << 5 | 26, argument, 4);
    else fixed(major << 5 | 27, argument, 8);
  }

  private void fixed(int first, long bits, int sizeBytes) {
    out.write(first);
    for (int shift = 8 * (sizeBytes - 1); shift >= 0; shift -= 8) out.write((int) (bits >>> shift));
  }
}
