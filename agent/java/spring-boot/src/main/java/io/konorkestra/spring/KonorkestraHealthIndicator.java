package io.konorkestra.spring;

import io.konorkestra.Konor;
import org.springframework.boot.actuate.health.Health;
import org.springframework.boot.actuate.health.HealthIndicator;

/** The health indicator for Spring Boot 3. */
public final class KonorkestraHealthIndicator implements HealthIndicator {
  private final HealthView view;

  /**
   * Creates a health indicator.
   *
   * @param konor the client
   * @param staleIsOutOfService whether stale values put the application out of service
   */
  public KonorkestraHealthIndicator(Konor konor, boolean staleIsOutOfService) {
    view = new HealthView(konor, staleIsOutOfService);
  }

  @Override
  public Health health() {
    return Health.status(view.status()).withDetails(view.details()).build();
  }
}
