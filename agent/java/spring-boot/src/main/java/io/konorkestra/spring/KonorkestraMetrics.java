package io.konorkestra.spring;

import io.konorkestra.Konor;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.TimeGauge;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.time.Instant;
import java.util.concurrent.TimeUnit;

/** Publishes the client's metrics to Micrometer. Each meter is tagged with the group. */
public final class KonorkestraMetrics implements MeterBinder {
  private final Konor konor;

  /**
   * Creates a meter binder.
   *
   * @param konor the client
   */
  public KonorkestraMetrics(Konor konor) {
    this.konor = konor;
  }

  @Override
  public void bindTo(MeterRegistry registry) {
    Tags group = Tags.of("group", konor.snapshot().group());
    Gauge.builder("konorkestra.revision", konor, one -> one.snapshot().revision())
        .description("The revision that the application runs").tags(group).register(registry);
    Gauge.builder("konorkestra.stale", konor, one -> one.snapshot().stale() ? 1 : 0)
        .description("1 while the values may be out of date").tags(group).register(registry);
    TimeGauge.builder("konorkestra.last.change", konor, TimeUnit.MILLISECONDS, KonorkestraMetrics::changedAt)
        .description("Unix time of the last applied or rejected change, or 0 before the first").tags(group)
        .register(registry);
    FunctionCounter.builder("konorkestra.changes", konor, one -> one.health().applied())
        .description("Changes that the application applied or rejected").tags(group.and("outcome", "applied")).register(registry);
    FunctionCounter.builder("konorkestra.changes", konor, one -> one.health().rejected())
        .description("Changes that the application applied or rejected").tags(group.and("outcome", "rejected")).register(registry);
  }

  private static double changedAt(Konor konor) {
    Instant at = konor.health().changedAt();
    return at == null ? 0 : at.toEpochMilli();
  }
}
