package io.konorkestra.openfeature;

import com.google.gson.GsonBuilder;
import dev.openfeature.contrib.providers.flagd.resolver.process.targeting.Operator;
import dev.openfeature.sdk.EvaluationContext;
import dev.openfeature.sdk.exceptions.GeneralError;
import io.github.jamsesso.jsonlogic.JsonLogic;
import java.lang.reflect.Field;
import java.util.Map;

/** One targeting rule, evaluated by flagd's optional library. */
final class Targeting {
  /** An operator keeps every rule that it has parsed, so each rule has its own. */
  private final Operator operator = new Operator();
  private final String rule;

  Targeting(Map<?, ?> rule) {
    this.rule = new GsonBuilder().serializeNulls().create().toJson(rule);
    try {
      // The library has no public way to replace an operation.
      Field engine = Operator.class.getDeclaredField("jsonLogicHandler");
      engine.setAccessible(true);
      ((JsonLogic) engine.get(operator)).addOperation(new Fractional()).addOperation(new PartialVersions());
    } catch (ReflectiveOperationException otherVersion) {
      throw new LinkageError("unsupported version of flagd", otherVersion);
    }
  }

  /** The rule engine computes with doubles, but the number 1 has the text "1". */
  static String textOf(Object value) {
    return value instanceof Double number && number == Math.rint(number)
        ? Long.toString(number.longValue())
        : String.valueOf(value);
  }

  /** Returns the variant's name, or null if nothing matches. */
  String apply(String key, EvaluationContext context) {
    try {
      Object result = operator.apply(key, rule, context);
      return result == null ? null : textOf(result);
    } catch (Exception failure) {
      throw new GeneralError("the targeting rule of " + key + " failed", failure);
    }
  }
}
