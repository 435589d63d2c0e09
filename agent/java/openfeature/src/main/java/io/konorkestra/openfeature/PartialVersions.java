package io.konorkestra.openfeature;

import dev.openfeature.contrib.providers.flagd.resolver.process.targeting.Operator;
import io.github.jamsesso.jsonlogic.evaluator.JsonLogicEvaluationException;
import io.github.jamsesso.jsonlogic.evaluator.expressions.PreEvaluatedArgumentsExpression;
import java.util.List;

/** Completes versions such as {@code V1.2} for the library's {@code sem_ver}. The other languages accept them. */
final class PartialVersions implements PreEvaluatedArgumentsExpression {
  private final PreEvaluatedArgumentsExpression comparison;

  PartialVersions() throws ReflectiveOperationException {
    var constructor = Class.forName(Operator.class.getPackageName() + ".SemVer").getDeclaredConstructor();
    constructor.setAccessible(true);
    comparison = (PreEvaluatedArgumentsExpression) constructor.newInstance();
  }

  @Override
  public String key() {
    return comparison.key();
  }

  @Override
  @SuppressWarnings("rawtypes")
  public Object evaluate(List arguments, Object data, String path) throws JsonLogicEvaluationException {
    if (arguments.size() != 3) return null;
    return comparison.evaluate(
        List.of(complete(arguments.get(0)), String.valueOf(arguments.get(1)), complete(arguments.get(2))), data, path);
  }

  private static String complete(Object version) {
    String text = Targeting.textOf(version).replaceFirst("^[vV]", "");
    if (text.matches("\\d+")) return text + ".0.0";
    return text.matches("\\d+\\.\\d+") ? text + ".0" : text;
  }
}
