package io.konorkestra.openfeature;

import dev.openfeature.sdk.EvaluationContext;
import dev.openfeature.sdk.ImmutableContext;
import dev.openfeature.sdk.ImmutableMetadata.ImmutableMetadataBuilder;
import dev.openfeature.sdk.Reason;
import dev.openfeature.sdk.exceptions.GeneralError;
import dev.openfeature.sdk.exceptions.ParseError;
import java.util.Map;

/** One parsed definition in flagd's format. Failures are thrown as {@code OpenFeatureError}. */
final class Flag {
  /** A flag's outcome without a variant means that the caller's default applies. */
  record Outcome(Object value, String variant, Reason reason) {}

  private final String key;
  private final boolean isEnabled;
  private final Map<?, ?> variants;
  private final String defaultVariant;
  private final Map<?, ?> metadata;
  private final Targeting targeting;

  Flag(String key, Object definition) {
    if (!(definition instanceof Map<?, ?> fields) || !(fields.get("variants") instanceof Map<?, ?> named))
      throw invalid(key);
    this.key = key;
    variants = named;
    isEnabled = "ENABLED".equals(fields.get("state"));
    if (!isEnabled && !"DISABLED".equals(fields.get("state"))) throw invalid(key);
    defaultVariant = fields.get("defaultVariant") instanceof String name && !name.isEmpty() ? name : null;
    if (defaultVariant != null && !variants.containsKey(defaultVariant)) throw invalid(key);
    metadata = fields.get("metadata") instanceof Map<?, ?> given ? given : Map.of();
    Map<?, ?> rule = fields.get("targeting") instanceof Map<?, ?> given ? given : Map.of();
    // Every flag needs the library, so that a missing one shows before someone adds a rule in production.
    requireLibrary(key);
    targeting = rule.isEmpty() ? null : new Targeting(rule);
  }

  static boolean isFlag(Object entry) {
    return entry instanceof Map<?, ?> map && map.size() == 1 && map.containsKey("$flag");
  }

  static void requireLibrary(String key) {
    if (Targeting.IS_COMPATIBLE) return;
    throw new GeneralError(Targeting.IS_INSTALLED
        ? "this version of flagd's library is not supported: use " + Targeting.LIBRARY
        : key + " is a flag: add the dependency " + Targeting.LIBRARY + " to evaluate it");
  }

  Outcome evaluate(EvaluationContext context) {
    if (!isEnabled) return new Outcome(null, null, Reason.DISABLED);
    String match = targeting == null ? null : targeting.apply(key, context == null ? new ImmutableContext() : context);
    if (match != null) return outcome(match, Reason.TARGETING_MATCH);
    if (defaultVariant == null) return new Outcome(null, null, Reason.DEFAULT);
    return outcome(defaultVariant, targeting == null ? Reason.STATIC : Reason.DEFAULT);
  }

  void describe(ImmutableMetadataBuilder builder) {
    metadata.forEach((name, value) -> {
      switch (value) {
        case String text -> builder.addString(name.toString(), text);
        case Boolean yes -> builder.addBoolean(name.toString(), yes);
        case Integer whole -> builder.addInteger(name.toString(), whole);
        case Long whole -> builder.addLong(name.toString(), whole);
        case Double number -> builder.addDouble(name.toString(), number);
        case null, default -> {}
      }
    });
  }

  private Outcome outcome(String variant, Reason reason) {
    if (!variants.containsKey(variant)) throw new GeneralError(key + " has no variant " + variant);
    return new Outcome(variants.get(variant), variant, reason);
  }

  private static ParseError invalid(String key) {
    return new ParseError(key + " is not a valid flagd definition");
  }
}
