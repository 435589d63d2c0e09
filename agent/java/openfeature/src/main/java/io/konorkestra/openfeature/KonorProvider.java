package io.konorkestra.openfeature;

import dev.openfeature.sdk.ErrorCode;
import dev.openfeature.sdk.EvaluationContext;
import dev.openfeature.sdk.EventProvider;
import dev.openfeature.sdk.ImmutableMetadata;
import dev.openfeature.sdk.Metadata;
import dev.openfeature.sdk.ProviderEvaluation;
import dev.openfeature.sdk.ProviderEventDetails;
import dev.openfeature.sdk.Reason;
import dev.openfeature.sdk.Value;
import dev.openfeature.sdk.exceptions.OpenFeatureError;
import dev.openfeature.sdk.exceptions.ProviderNotReadyError;
import io.konorkestra.Change;
import io.konorkestra.KeyChange;
import io.konorkestra.Konor;
import io.konorkestra.Snapshot;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/**
 * An OpenFeature provider that serves a group's keys as flags. The program creates and closes the
 * client. Only an entry {@code {"$flag": DEFINITION}} depends on the evaluation context.
 *
 * <pre>{@code
 * OpenFeatureAPI.getInstance().setProvider(new KonorProvider(konor));
 * }</pre>
 */
public final class KonorProvider extends EventProvider {
  private final Konor konor;
  private volatile List<Runnable> subscriptions = List.of();
  /** Whether the provider has reported that it is ready. */
  private volatile boolean isReady;
  private volatile Flags flags = new Flags(Map.of(), Map.of());

  /** The flags that were parsed from one snapshot's values. */
  private record Flags(Map<String, Object> values, Map<String, Flag> parsed) {}

  /**
   * Creates a provider for one group.
   *
   * @param konor the client to read from
   */
  public KonorProvider(Konor konor) {
    this.konor = konor;
  }

  @Override
  public Metadata getMetadata() {
    return () -> "konorkestra";
  }

  @Override
  public void initialize(EvaluationContext context) {
    konor.snapshot().values().forEach((key, entry) -> {
      if (Flag.isFlag(entry) && Targeting.IS_INSTALLED) Flag.requireLibrary(key);
    });
    subscriptions = List.of(konor.onChange(this::changed), konor.onStale(this::aged));
    if (konor.snapshot().activation() == 0)
      throw new ProviderNotReadyError("the agent has not responded yet: using defaults until it does");
    isReady = true;
  }

  @Override
  public void shutdown() {
    subscriptions.forEach(Runnable::run);
    super.shutdown();
  }

  @Override
  public ProviderEvaluation<Boolean> getBooleanEvaluation(String key, Boolean fallback, EvaluationContext context) {
    return resolve(key, fallback, context, value -> value instanceof Boolean one ? one : null);
  }

  @Override
  public ProviderEvaluation<String> getStringEvaluation(String key, String fallback, EvaluationContext context) {
    return resolve(key, fallback, context, value -> value instanceof String text ? text : null);
  }

  @Override
  public ProviderEvaluation<Integer> getIntegerEvaluation(String key, Integer fallback, EvaluationContext context) {
    return resolve(key, fallback, context, value -> value instanceof Integer whole ? whole : null);
  }

  @Override
  public ProviderEvaluation<Double> getDoubleEvaluation(String key, Double fallback, EvaluationContext context) {
    return resolve(key, fallback, context, value -> value instanceof Number number ? number.doubleValue() : null);
  }

  @Override
  public ProviderEvaluation<Value> getObjectEvaluation(String key, Value fallback, EvaluationContext context) {
    return resolve(key, fallback, context,
        value -> value instanceof Map || value instanceof List ? Value.objectToValue(value) : null);
  }

  /** @param fit converts the value to the requested type, or returns null */
  private <T> ProviderEvaluation<T> resolve(String key, T fallback, EvaluationContext context, Function<Object, T> fit) {
    Snapshot snapshot = konor.snapshot();
    if (snapshot.activation() == 0)
      return failed(fallback, ErrorCode.PROVIDER_NOT_READY, "the agent has not responded yet");
    if (!snapshot.values().containsKey(key))
      return failed(fallback, ErrorCode.FLAG_NOT_FOUND, snapshot.group() + " has no key " + key);
    Object entry = snapshot.values().get(key);
    var metadata = ImmutableMetadata.builder();
    Flag.Outcome outcome = new Flag.Outcome(entry, null, Reason.STATIC);
    if (entry instanceof Map<?, ?> map && Flag.isFlag(map)) {
      try {
        Flag flag = parsed(snapshot).computeIfAbsent(key, unused -> new Flag(key, map.get("$flag")));
        outcome = flag.evaluate(context);
        flag.describe(metadata);
      } catch (OpenFeatureError error) {
        return failed(fallback, error.getErrorCode(), error.getMessage());
      }
    }
    var details = ProviderEvaluation.<T>builder().variant(outcome.variant()).reason(outcome.reason().name())
        .flagMetadata(metadata.addLong("revision", snapshot.revision()).build());
    if (outcome.variant() == null && outcome.reason() != Reason.STATIC) return details.value(fallback).build();
    T value = fit.apply(outcome.value());
    if (value == null) return failed(fallback, ErrorCode.TYPE_MISMATCH, key + " has a different type");
    if (snapshot.stale()) details.reason("STALE");
    return details.value(value).build();
  }

  private Map<String, Flag> parsed(Snapshot snapshot) {
    Flags current = flags;
    if (current.values() != snapshot.values()) {
      current = new Flags(snapshot.values(), new ConcurrentHashMap<>());
      flags = current;
    }
    return current.parsed();
  }

  private static <T> ProviderEvaluation<T> failed(T fallback, ErrorCode code, String message) {
    return ProviderEvaluation.<T>builder().value(fallback).reason(Reason.ERROR.name()).errorCode(code)
        .errorMessage(message).build();
  }

  private void changed(Change change) {
    if (!isReady) becomeReady();
    else emitProviderConfigurationChanged(ProviderEventDetails.builder()
        .flagsChanged(change.changes().stream().map(KeyChange::key).toList()).build());
  }

  private void aged(boolean stale) {
    if (stale) emitProviderStale(ProviderEventDetails.builder().message("the values may be out of date").build());
    else becomeReady();
  }

  private void becomeReady() {
    isReady = true;
    emitProviderReady(ProviderEventDetails.builder().build());
  }
}
