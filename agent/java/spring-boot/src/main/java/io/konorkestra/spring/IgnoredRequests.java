package io.konorkestra.spring;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.springframework.core.env.Environment;
import org.springframework.util.StringUtils;

/** Recognizes probes and scrapes, whose successes would hide the failures of real requests. */
final class IgnoredRequests {
  private static final List<String> USER_AGENTS =
      List.of("kube-probe/", "ELB-HealthChecker/", "GoogleHC/", "Consul Health Check", "Envoy/HC", "Prometheus/", "konor");
  private static final Set<String> EXACT_PATHS = Set.of("/live", "/ready", "/ping");

  private final List<String> trees = new ArrayList<>(List.of(
      "/health", "/healthz", "/healthcheck", "/livez", "/readyz", "/metrics", "/actuator", "/-/healthy", "/-/ready",
      "/grpc.health.v1.Health"));

  IgnoredRequests(Environment environment) {
    for (String path : KonorProperties.of(environment).ignorePaths()) trees.add(path.equals("/") ? path : trimmed(path));
    trees.removeIf(String::isEmpty);
    // On a port of its own, Actuator's base path may also be a path of the application.
    String port = environment.getProperty("management.server.port", "");
    if (!port.isEmpty() && !port.equals(environment.getProperty("server.port", "8080"))) return;
    String base = trimmed(environment.getProperty("management.endpoints.web.base-path", "/actuator"));
    trees.add(trimmed(environment.getProperty("spring.mvc.servlet.path", "")) + (base.isEmpty() ? "/health" : base));
  }

  /** The path omits the context path and the query. The user agent may be null. */
  boolean matches(String path, String userAgent) {
    for (String tree : trees)
      if (path.startsWith(tree) && (path.length() == tree.length() || path.charAt(tree.length()) == '/')) return true;
    if (userAgent != null) for (String prefix : USER_AGENTS) if (userAgent.startsWith(prefix)) return true;
    return EXACT_PATHS.contains(path);
  }

  private static String trimmed(String path) {
    return StringUtils.trimTrailingCharacter(path, '/');
  }
}
