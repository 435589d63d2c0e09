package io.konorkestra;

import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;

/** Encodes null, booleans, strings, numbers, lists and maps with string keys as CBOR (RFC 8949). */
final class CborWriter {
  /** The largest integer that every client of the protocol holds exactly. */
  static final long SAFE_MAX = (1L << 53) - 1;

  private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
  private final DataOutputStream out = new DataOutputStream(bytes);

  private CborWriter() {}

  static byte[] write(Object value) {
    CborWriter writer = new CborWriter();
    try {
      writer.item(value, 0);
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible);
    }
    return writer.bytes.toByteArray();
  }

  private void item(Object value, int depth) throws IOException {
    if (depth > CborReader.DEPTH_MAX) throw new IllegalArgumentException("a value that is nested too deeply");
    switch (value) {
      case null -> out.write(0xf6);
      case Boolean yes -> out.write(yes ? 0xf5 : 0xf4);
      case String text -> text(text);
      case Double _, Float _ -> fraction(((Number) value).doubleValue());
      case Integer _, Long _, Short _ -> whole(((Number) value).longValue());
      case List<?> list -> {
        head(4, list.size());
        for (Object member : list) item(member, depth + 1);
      }
      case Map<?, ?> map -> map(map, depth);
      default -> throw new IllegalArgumentException(value.getClass().getName() + " is not a supported value type");
    }
  }

  private void map(Map<?, ?> map, int depth) throws IOException {
    head(5, map.size());
    for (Map.Entry<?, ?> entry : map.entrySet()) {
      if (!(entry.getKey() instanceof String key)) throw new IllegalArgumentException("a key that is not text");
      text(key);
      item(entry.getValue(), depth + 1);
    }
  }

  private void text(String text) throws IOException {
    byte[] utf8 = text.getBytes(StandardCharsets.UTF_8);
    head(3, utf8.length);
    out.write(utf8);
  }

  private void whole(long value) throws IOException {
    if (value > SAFE_MAX || value < -SAFE_MAX) throw new IllegalArgumentException(value + " exceeds 2^53 - 1");
    if (value >= 0) head(0, value);
    else head(1, -1 - value);
  }

  private void fraction(double value) throws IOException {
    if (!(Math.abs(value) <= SAFE_MAX)) throw new IllegalArgumentException(value + " is not a supported number");
    // A number without a fraction is encoded as an integer. This includes negative zero.
    if (value == Math.rint(value)) {
      whole((long) value);
      return;
    }
    out.write(0xfb);
    out.writeDouble(value);
  }

  private void head(int major, long argument) throws IOException {
    int kind = major << 5;
    if (argument < 24) out.write(kind | (int) argument);
    else if (argument < 0x100) {
      out.write(kind | 24);
      out.write((int) argument);
    } else if (argument < 0x10000) {
      out.write(kind | 25);
      out.writeShort((int) argument);
    } else if (argument < 0x100000000L) {
      out.write(kind | 26);
      out.writeInt((int) argument);
    } else {
      out.write(kind | 27);
      out.writeLong(argument);
    }
  }
}
