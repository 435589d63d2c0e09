package io.konorkestra;

import java.math.BigDecimal;
import java.time.Duration;
import java.time.format.DateTimeParseException;
import java.time.temporal.ChronoUnit;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Converts strings, numbers, booleans, durations and enums. It rejects lossy conversions. */
final class Scalars {
  private static final Pattern PART = Pattern.compile("(\\d{1,12}(?:\\.\\d{1,9})?)(ms|s|m|h|d)");
  private static final Pattern DURATION = Pattern.compile("(?:" + PART.pattern() + ")+");
  private static final Map<String, ChronoUnit> UNITS = Map.of(
      "ms", ChronoUnit.MILLIS, "s", ChronoUnit.SECONDS, "m", ChronoUnit.MINUTES, "h", ChronoUnit.HOURS,
      "d", ChronoUnit.DAYS);

  private Scalars() {}

  static Object bind(Object value, Class<?> type, String at) {
    if (type == String.class) {
      if (value instanceof String) return value;
      throw Binder.misfit(value, "text", at);
    }
    if (type == boolean.class || type == Boolean.class) {
      if (value instanceof Boolean) return value;
      throw Binder.misfit(value, "true or false", at);
    }
    if (type == int.class || type == Integer.class) {
      if (value instanceof Integer) return value;
      throw Binder.misfit(value, "an integer up to 2^31 - 1", at);
    }
    if (type == long.class || type == Long.class) {
      if (value instanceof Integer || value instanceof Long) return ((Number) value).longValue();
      throw Binder.misfit(value, "an integer", at);
    }
    if (type == double.class || type == Double.class) {
      if (value instanceof Number number) return number.doubleValue();
      throw Binder.misfit(value, "a number", at);
    }
    if (type == Duration.class) return duration(value, at);
    if (type.isEnum()) return constant(value, type, at);
    throw new IllegalArgumentException(at + ": " + type + " is not a supported configuration type");
  }

  /** Parses {@code 250ms}, {@code 10s}, {@code 1h30m}, {@code 1.5h}, {@code 2d} or ISO 8601 ({@code PT1M30S}). */
  private static Duration duration(Object value, String at) {
    if (value instanceof String text) {
      if (DURATION.matcher(text).matches()) return sum(PART.matcher(text));
      try {
        return Duration.parse(text);
      } catch (DateTimeParseException neither) {
        // Omit the cause. Its message contains the value, which may be a secret.
        throw new MisfitException(at + " is not a duration such as 250ms, 10s, 1h30m or 2d");
      }
    }
    throw Binder.misfit(value, "a duration such as 10s", at);
  }

  private static Duration sum(Matcher parts) {
    Duration sum = Duration.ZERO;
    while (parts.find()) {
      BigDecimal unit = BigDecimal.valueOf(UNITS.get(parts.group(2)).getDuration().toNanos(), 9);
      BigDecimal seconds = new BigDecimal(parts.group(1)).multiply(unit);
      long whole = seconds.longValue();
      sum = sum.plusSeconds(whole).plusNanos(seconds.subtract(BigDecimal.valueOf(whole)).movePointRight(9).longValue());
    }
    return sum;
  }

  /** Maps {@code read-only} to READ_ONLY. */
  private static Object constant(Object value, Class<?> type, String at) {
    if (!(value instanceof String text)) throw Binder.misfit(value, "text", at);
    String name = text.replace('-', '_').toUpperCase(Locale.ROOT);
    StringBuilder known = new StringBuilder();
    for (Object constant : type.getEnumConstants()) {
      String own = ((Enum<?>) constant).name();
      if (own.toUpperCase(Locale.ROOT).equals(name)) return constant;
      known.append(known.isEmpty() ? "" : ", ").append(own.toLowerCase(Locale.ROOT).replace('_', '-'));
    }
    throw new MisfitException(at + " is not one of " + known);
  }
}
