package io.konorkestra.openfeature;

import dev.openfeature.sdk.Value;
import dev.openfeature.sdk.exceptions.ParseError;
import java.math.BigDecimal;
import java.time.Instant;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;

/** The type conversions of flagd's rule engine. A missing attribute is null, and every number is a double. */
final class RuleValues {
  private static final Pattern DECIMAL =
      Pattern.compile("[+-]?(N(\\.(N)?)?|\\.N)([eE][+-]?N)?".replace("N", "\\d++(?:_\\d++)*+"));
  private static final Pattern INFINITE = Pattern.compile("(?i)[+-]?inf(inity)?");
  private static final Pattern OUTER_SPACE = Pattern.compile("^S+|(?<!S)S+\\z".replace("S", "\\p{IsWhite_Space}"));

  private RuleValues() {}

  /** Returns an attribute as flagd receives it in JSON. */
  static Object plain(Object value) {
    if (value instanceof Value given) return plain(given.isStructure() ? given.asStructure().asMap() : given.asObject());
    if (value instanceof Number number) return number.doubleValue();
    if (value instanceof Instant time) return time.toString().replaceFirst("(\\.\\d*?)0+Z", "$1Z");
    if (value instanceof List<?> list) return list.stream().map(RuleValues::plain).toList();
    return value instanceof Map<?, ?> map ? plainMap(map) : value;
  }

  static Map<Object, Object> plainMap(Map<?, ?> map) {
    Map<Object, Object> converted = new HashMap<>();
    map.forEach((key, member) -> converted.put(key, plain(member)));
    return converted;
  }

  static boolean isTruthy(Object value) {
    if (value instanceof Double number) return number != 0;
    if (value instanceof String text) return !text.isEmpty();
    if (value instanceof List<?> list) return !list.isEmpty();
    return value instanceof Map<?, ?> map ? !map.isEmpty() : Boolean.TRUE.equals(value);
  }

  static String trimmed(String text) {
    return OUTER_SPACE.matcher(text).replaceAll("");
  }

  static double parseNumber(String text, double otherwise) {
    if (DECIMAL.matcher(text).matches()) return Double.parseDouble(text.replace("_", ""));
    if (INFINITE.matcher(text).matches()) return (text.startsWith("-") ? -1 : 1) * Double.POSITIVE_INFINITY;
    return text.equalsIgnoreCase("nan") ? Double.NaN : otherwise;
  }

  /** Converts an operand of arithmetic. Text that is not numeric is 0. */
  static double numberOf(Object value) {
    if (value instanceof String text) return parseNumber(text, 0);
    if (value instanceof Double number) return number;
    throw mismatch("a number", value);
  }

  /** Converts an item of {@code in}. In flagd, text that is not numeric is 0. NaN matches nothing. */
  static double numberOfItem(Object item) {
    return item instanceof String text ? parseNumber(text, Double.NaN) : numberOf(item);
  }

  static String textOf(Object value) {
    if (value == null || value instanceof String) return Objects.toString(value, "");
    if (!(value instanceof Double number)) throw mismatch("text", value);
    if (number.isInfinite()) return number > 0 ? "+Inf" : "-Inf";
    if (number.isNaN() || number == 0) return number.toString().replace(".0", "");
    return BigDecimal.valueOf(number).stripTrailingZeros().toPlainString();
  }

  static List<?> listOf(Object value) {
    if (value instanceof List<?> list) return list;
    throw mismatch("a list", value);
  }

  static ParseError mismatch(String expected, Object value) {
    return new ParseError("expected " + expected + ", found " + (value == null ? "a missing attribute" : "another type"));
  }

  static boolean isEqual(Object a, Object b) {
    if (a == null || b == null || a instanceof String && b instanceof String) return Objects.equals(a, b);
    return comparable(a) == comparable(b);
  }

  static boolean isSame(Object a, Object b) {
    return (a == null || a.getClass().isInstance(b)) && isEqual(a, b);
  }

  static boolean isLess(Object a, Object b) {
    if (a instanceof String first && b instanceof String second)
      return Arrays.compare(first.codePoints().toArray(), second.codePoints().toArray()) < 0;
    return comparable(a) < comparable(b);
  }

  static boolean isAtMost(Object a, Object b) {
    return isLess(a, b) || isEqual(a, b);
  }

  /** Converts an operand of a comparison. NaN makes the comparison false. */
  private static double comparable(Object value) {
    if (value == null || value instanceof Boolean) return isTruthy(value) ? 1 : 0;
    if (!(value instanceof String text)) return value instanceof Double number ? number : Double.NaN;
    double number = trimmed(text).isEmpty() ? 0 : parseNumber(text, Double.NaN);
    return Double.isFinite(number) || INFINITE.matcher(text).matches() ? number : Double.NaN;
  }
}
