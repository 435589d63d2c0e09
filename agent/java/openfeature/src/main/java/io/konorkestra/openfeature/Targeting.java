package io.konorkestra.openfeature;

import dev.openfeature.sdk.EvaluationContext;
import dev.openfeature.sdk.ImmutableContext;
import dev.openfeature.sdk.exceptions.ParseError;
import java.time.Instant;
import java.util.List;
import java.util.Map;

/** One targeting rule. It needs flagd's optional library. */
final class Targeting {
  static final String LIBRARY = "dev.openfeature.contrib.tools:flagd-core:3.0.0";
  static final boolean IS_INSTALLED =
      Targeting.class.getResource("/dev/openfeature/contrib/tools/flagd/core/FlagdCore.class") != null;
  /** Whether the library puts a known user into flagd's bucket, which is one of a million. */
  static final boolean IS_COMPATIBLE = probe();

  private final Object rule;

  Targeting(Map<?, ?> rule) {
    this.rule = TextList.indexed(RuleValues.plain(rule));
  }

  /** Returns the variant's name, or null if nothing matches. */
  String apply(String key, EvaluationContext context) {
    Map<Object, Object> data = RuleValues.plainMap(context.asMap());
    data.remove("targetingKey", "");
    data.put("$flagd", Map.of("flagKey", key, "timestamp", (double) Instant.now().getEpochSecond()));
    try {
      Object result = new RuleScope(data, null).evaluate(rule);
      if (!(result instanceof Double number)) return result == null ? null : result.toString();
      if (!Double.isFinite(number)) throw new ParseError("the result is not a finite number");
      return RuleValues.textOf(number);
    } catch (RuntimeException | LinkageError failure) {
      throw new ParseError("the targeting rule of " + key + " failed: " + failure.getMessage(), failure);
    }
  }

  private static boolean probe() {
    var split = Map.of("fractional", List.of(List.of("miss", 926320), List.of("hit", 1), List.of("miss", 73679)));
    var rule = Map.of("and", List.of(Map.of("sem_ver", List.of("1.10.0", ">", "1.9.0")), split));
    try {
      return "hit".equals(new Targeting(rule).apply("probe", new ImmutableContext("zoë")));
    } catch (ParseError incompatible) {
      return false;
    }
  }
}
