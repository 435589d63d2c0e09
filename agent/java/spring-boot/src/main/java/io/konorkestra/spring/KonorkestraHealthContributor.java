package io.konorkestra.spring;

import io.konorkestra.Konor;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;

/** The health indicator for Spring Boot 4, whose health classes are in a different package. */
public final class KonorkestraHealthContributor implements HealthIndicator {
  private final HealthView view;

  /**
   * Creates a health indicator.
   *
   * @param konor the client
   * @param staleIsOutOfService whether stale values put the application out of service
   */
  public KonorkestraHealthContributor(Konor konor, boolean staleIsOutOfService) {
    view = new HealthView(konor, staleIsOutOfService);
  }

  @Override
  public Health health() {
    return Health.status(view.status()).withDetails(view.details()).build();
  }
}
