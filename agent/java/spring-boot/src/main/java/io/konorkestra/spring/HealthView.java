package io.konorkestra.spring;

import io.konorkestra.Health;
import io.konorkestra.Konor;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Computes the health endpoint's response. By default, an application stays up while its agent is unreachable.
 * Otherwise, a restart of the agents would take every instance out of rotation.
 *
 * @param staleIsOutOfService whether stale values put the application out of service
 */
record HealthView(Konor konor, boolean staleIsOutOfService) {

  String status() {
    return staleIsOutOfService && konor.snapshot().stale() ? "OUT_OF_SERVICE" : "UP";
  }

  Map<String, Object> details() {
    Health health = konor.health();
    Map<String, Object> details = new LinkedHashMap<>();
    details.put("group", konor.snapshot().group());
    details.put("revision", health.revision());
    details.put("stale", health.stale());
    if (health.staleSince() != null) details.put("staleSince", health.staleSince().toString());
    details.put("connected", health.connected());
    if (health.problem() != null) details.put("problem", health.problem());
    return details;
  }
}
