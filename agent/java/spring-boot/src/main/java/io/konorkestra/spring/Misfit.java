package io.konorkestra.spring;

import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.springframework.beans.TypeMismatchException;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.boot.context.properties.bind.validation.BindValidationException;
import org.springframework.core.convert.ConversionFailedException;
import org.springframework.core.convert.ConverterNotFoundException;
import org.springframework.validation.FieldError;
import org.springframework.validation.ObjectError;

/** Extracts a rejection reason from an exception chain. It omits the values, which may be secrets. */
final class Misfit {
  private static final Pattern CAPITAL = Pattern.compile("(?<=[a-z0-9])([A-Z])");
  private static final int REDACTED_LENGTH_MIN = 4;

  private Misfit() {}

  /** Redacts the values of the properties, because a setter or a validator may quote one. */
  static String reasonOf(Throwable thrown, Map<String, Object> properties) {
    String reason = describe(thrown);
    List<String> values = properties.values().stream().map(Object::toString).filter(text -> text.length() >= REDACTED_LENGTH_MIN)
        .sorted(Comparator.comparingInt(String::length).reversed()).toList();
    for (String value : values) {
      // A value that is only a part of a word or a property name is a coincidence.
      if (reason.contains(value)) reason = reason.replaceAll("(?<![\\w.-])" + Pattern.quote(value) + "(?![.-]?\\w)", "***");
    }
    return reason;
  }

  private static String describe(Throwable thrown) {
    String at = "";
    Throwable last = thrown;
    for (Throwable one = thrown; one != null; one = one.getCause()) {
      if (one instanceof BindValidationException invalid) {
        String under = invalid.getValidationErrors().getName().toString();
        return invalid.getValidationErrors().getAllErrors().stream()
            .map(error -> objection(under, error)).collect(Collectors.joining("; "));
      }
      if (one instanceof BindException misfit) at = misfit.getName().toString();
      if (one instanceof ConversionFailedException failed) return misfit(at, failed.getTargetType().getType());
      if (one instanceof ConverterNotFoundException unknown) return misfit(at, unknown.getTargetType().getType());
      if (one instanceof TypeMismatchException mismatch) return misfit(at, mismatch.getRequiredType());
      last = one;
    }
    String message = last.getMessage() == null ? last.getClass().getSimpleName() : last.getMessage();
    return at.isEmpty() ? message : at + ": " + message;
  }

  private static String misfit(String at, Class<?> type) {
    return (at.isEmpty() ? "a value" : at) + " cannot be converted to " + (type == null ? "its type" : type.getSimpleName());
  }

  private static String objection(String under, ObjectError error) {
    // Convert the Java field name to the key's spelling.
    String field = error instanceof FieldError one ? CAPITAL.matcher(one.getField()).replaceAll("-$1").toLowerCase(Locale.ROOT) : "";
    String at = under.isEmpty() || field.isEmpty() ? under + field : under + "." + field;
    return at + ": " + error.getDefaultMessage();
  }
}
