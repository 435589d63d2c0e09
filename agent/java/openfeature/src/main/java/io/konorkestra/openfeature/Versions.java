package io.konorkestra.openfeature;

import io.github.jamsesso.jsonlogic.evaluator.JsonLogicEvaluationException;
import io.github.jamsesso.jsonlogic.evaluator.expressions.PreEvaluatedArgumentsExpression;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The library's {@code sem_ver}, for the versions that flagd accepts, such as {@code V1.2}. */
final class Versions {
  private static final Pattern VERSION =
      Pattern.compile("[vV]?(N)(?:\\.(N)(?:\\.((?:N)(?:[-+][0-9A-Za-z.+-]+)?))?)?".replace("N", "0|[1-9]\\d*"));
  private static final PreEvaluatedArgumentsExpression COMPARISON = load();

  private Versions() {}

  /** Returns null if a version or the operator is invalid. */
  static Object compare(Object left, Object operator, Object right) {
    String first = complete(left);
    String second = complete(right);
    if (first == null || second == null) return null;
    try {
      return COMPARISON.evaluate(List.of(first, String.valueOf(operator), second), null, "");
    } catch (JsonLogicEvaluationException invalid) {
      return null;
    }
  }

  private static String complete(Object version) {
    Matcher parts = VERSION.matcher(version instanceof Double ? RuleValues.textOf(version) : String.valueOf(version));
    if (!parts.matches()) return null;
    return parts.group(1) + "." + Objects.toString(parts.group(2), "0") + "." + Objects.toString(parts.group(3), "0");
  }

  /** The library's class is not public. */
  private static PreEvaluatedArgumentsExpression load() {
    try {
      var constructor = Class.forName("dev.openfeature.contrib.tools.flagd.core.targeting.SemVer")
          .getDeclaredConstructor();
      constructor.setAccessible(true);
      return (PreEvaluatedArgumentsExpression) constructor.newInstance();
    } catch (ReflectiveOperationException otherVersion) {
      throw new LinkageError("unsupported version of flagd", otherVersion);
    }
  }
}
