package io.konorkestra;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Decodes exactly one CBOR item into immutable values: {@code Map<String, Object>}, {@code List}, {@code String},
 * {@code Boolean}, {@code Integer} or {@code Long} by size, {@code Double}, null and {@code byte[]}. It checks each
 * length against the remaining input. Any other input causes a {@link MalformedException}.
 */
final class CborReader {
  /** The maximum nesting of lists and maps. */
  static final int DEPTH_MAX = 64;

  private static final int INDEFINITE = -1;
  private static final Object BREAK = new Object();

  static final class MalformedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    MalformedException(String what) {
      super("malformed CBOR: " + what);
    }
  }

  private final ByteBuffer bytes;

  private CborReader(byte[] bytes) {
    this.bytes = ByteBuffer.wrap(bytes);
  }

  static Object read(byte[] bytes) {
    CborReader reader = new CborReader(bytes);
    Object value = reader.item(0);
    if (reader.bytes.hasRemaining()) throw new MalformedException("bytes after the item");
    return value;
  }

  /** Like {@link #read}, but requires a map. */
  @SuppressWarnings("unchecked")
  static Map<String, Object> readMap(byte[] bytes) {
    if (read(bytes) instanceof Map<?, ?> map) return (Map<String, Object>) map;
    throw new MalformedException("an item that is not a map");
  }

  private Object item(int depth) {
    Object value = itemOrBreak(depth);
    if (value == BREAK) throw new MalformedException("a break outside an indefinite item");
    return value;
  }

  private Object itemOrBreak(int depth) {
    int initial = next();
    int major = initial >> 5;
    int info = initial & 0x1f;
    if (major == 7) return simple(info);
    if ((major == 4 || major == 5) && depth >= DEPTH_MAX)
      throw new MalformedException("nesting deeper than " + DEPTH_MAX);
    long argument = argument(info);
    return switch (major) {
      case 0 -> number(definite(argument));
      case 1 -> number(-1 - definite(argument));
      case 2 -> string(2, argument);
      case 3 -> text(string(3, argument));
      case 4 -> list(argument, depth);
      case 5 -> map(argument, depth);
      default -> throw new MalformedException("a tag");
    };
  }

  private List<Object> list(long count, int depth) {
    if (count > bytes.remaining()) throw new MalformedException("a list longer than its bytes");
    List<Object> items = new ArrayList<>();
    for (long index = 0; count == INDEFINITE || index < count; index++) {
      Object item = itemOrBreak(depth + 1);
      if (item == BREAK && count == INDEFINITE) break;
      if (item == BREAK) throw new MalformedException("a break inside a definite list");
      items.add(item);
    }
    return Collections.unmodifiableList(items);
  }

  private Map<String, Object> map(long count, int depth) {
    if (count > bytes.remaining() / 2) throw new MalformedException("a map longer than its bytes");
    Map<String, Object> map = new LinkedHashMap<>();
    for (long index = 0; count == INDEFINITE || index < count; index++) {
      Object key = itemOrBreak(depth + 1);
      if (key == BREAK && count == INDEFINITE) break;
      if (!(key instanceof String name)) throw new MalformedException("a map key that is not text");
      if (map.containsKey(name)) throw new MalformedException("a duplicate key");
      map.put(name, item(depth + 1));
    }
    return Collections.unmodifiableMap(map);
  }

  private byte[] string(int major, long length) {
    if (length != INDEFINITE) return take(length);
    ByteArrayOutputStream whole = new ByteArrayOutputStream();
    for (int initial = next(); initial != 0xff; initial = next()) {
      if (initial >> 5 != major) throw new MalformedException("a chunk of another type in an indefinite string");
      whole.writeBytes(take(definite(argument(initial & 0x1f))));
    }
    return whole.toByteArray();
  }

  private static String text(byte[] utf8) {
    String text = new String(utf8, StandardCharsets.UTF_8);
    // The fast decoder replaces invalid UTF-8 with this character. Valid input can also contain it.
    if (text.indexOf('\ufffd') < 0) return text;
    try {
      return StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(utf8)).toString();
    } catch (CharacterCodingException notText) {
      throw new MalformedException("text that is not UTF-8");
    }
  }

  private Object simple(int info) {
    return switch (info) {
      case 20 -> false;
      case 21 -> true;
      case 22 -> null;
      case 25 -> number(half(ByteBuffer.wrap(take(2)).getShort()));
      case 26 -> number(ByteBuffer.wrap(take(4)).getFloat());
      case 27 -> number(ByteBuffer.wrap(take(8)).getDouble());
      case 31 -> BREAK;
      default -> throw new MalformedException("a simple value that is not false, true or null");
    };
  }

  /** An integral float and the integer are one value. */
  private static Number number(double value) {
    if (!Double.isFinite(value)) throw new MalformedException("NaN or an infinity");
    if (value == 0 && 1 / value < 0) throw new MalformedException("-0");
    return value == Math.rint(value) ? number(inRange(value)) : (Number) value;
  }

  private static Number number(long value) {
    if (value > CborWriter.SAFE_MAX || value < -CborWriter.SAFE_MAX)
      throw new MalformedException("an integer beyond 2^53 - 1");
    if (value == (int) value) return (int) value;
    return value;
  }

  private static long inRange(double value) {
    if (Math.abs(value) > CborWriter.SAFE_MAX) throw new MalformedException("an integer beyond 2^53 - 1");
    return (long) value;
  }

  /** RFC 8949, appendix D. */
  private static double half(short bits) {
    int exponent = (bits >> 10) & 0x1f;
    int mantissa = bits & 0x3ff;
    double size =
        exponent == 0
            ? Math.scalb((double) mantissa, -24)
            : exponent == 31
                ? (mantissa == 0 ? Double.POSITIVE_INFINITY : Double.NaN)
                : Math.scalb((double) (mantissa + 1024), exponent - 25);
    return bits < 0 ? -size : size;
  }

  private long argument(int info) {
    if (info < 24) return info;
    return switch (info) {
      case 24 -> next();
      case 25 -> Short.toUnsignedLong(ByteBuffer.wrap(take(2)).getShort());
      case 26 -> Integer.toUnsignedLong(ByteBuffer.wrap(take(4)).getInt());
      case 27 -> eightBytes();
      case 31 -> INDEFINITE;
      default -> throw new MalformedException("a reserved length");
    };
  }

  private long eightBytes() {
    long argument = ByteBuffer.wrap(take(8)).getLong();
    if (argument < 0) throw new MalformedException("an integer beyond 2^53 - 1");
    return argument;
  }

  private static long definite(long argument) {
    if (argument == INDEFINITE) throw new MalformedException("an indefinite length where it is not allowed");
    return argument;
  }

  private int next() {
    if (!bytes.hasRemaining()) throw new MalformedException("a truncated item");
    return Byte.toUnsignedInt(bytes.get());
  }

  private byte[] take(long length) {
    if (length > bytes.remaining()) throw new MalformedException("a truncated item");
    byte[] taken = new byte[(int) length];
    bytes.get(taken);
    return taken;
  }
}
