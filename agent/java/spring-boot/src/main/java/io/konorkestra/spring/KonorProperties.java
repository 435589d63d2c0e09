package io.konorkestra.spring;

import java.time.Duration;
import java.util.List;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.core.env.Environment;

/**
 * The starter's {@code konorkestra.*} properties. IDEs display these descriptions.
 *
 * @param group The group whose values this application reads. Without it the application does not connect.
 * @param process The program's name in rollouts. Default: spring.application.name.
 * @param prefix Prefix for each key. With billing, the key rate-limit becomes the property billing.rate-limit.
 * @param socket The agent's socket. Default: KONOR_SOCKET, then the current user's default socket.
 * @param connectTimeout How long to wait for the group's values. Default: 10s, or 2s if they are not required.
 * @param require Whether the start fails without the group's values. Default: true, except in a Spring test, during
 *     a build, or if KONOR_REQUIRE is false.
 * @param test Whether to use a TestKonor instead of an agent.
 * @param health Health endpoint settings.
 * @param countRequests Whether to count the HTTP requests of Spring MVC and WebFlux, for a policy that watches
 *     requests.
 * @param ignorePaths Further paths that are not counted, each with the paths below it. They omit the context path.
 * @param restart What the application does about keys that need a restart. With exit, its supervisor must start it again.
 * @param restartSpread The longest delay of an exit after a rollback, an undo or an urgent change. At most 1d.
 * @param analyzeCode Whether to search the bytecode for copied values. If false, each property that is bound or read needs a restart.
 */
@ConfigurationProperties("konorkestra")
record KonorProperties(
    @DefaultValue("") String group, @DefaultValue("") String process, @DefaultValue("") String prefix,
    @DefaultValue("") String socket, Duration connectTimeout, Boolean require,
    @DefaultValue("false") boolean test, @DefaultValue Health health, @DefaultValue("true") boolean countRequests,
    @DefaultValue List<String> ignorePaths, @DefaultValue("never") Restart restart, @DefaultValue("2m") Duration restartSpread,
    @DefaultValue("true") boolean analyzeCode) {

  enum Restart { NEVER, EXIT }

  /**
   * Health endpoint settings.
   *
   * @param staleIsOutOfService Whether stale values put the application out of service. By default, it stays up.
   */
  record Health(@DefaultValue("false") boolean staleIsOutOfService) {}

  static KonorProperties of(Environment environment) {
    return Binder.get(environment).bindOrCreate("konorkestra", KonorProperties.class);
  }
}
