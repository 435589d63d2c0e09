package io.konorkestra.spring;

import java.time.Duration;
import java.util.List;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.core.env.Environment;

/**
 * The settings of the starter. What is said of them here is what editors show beside {@code konorkestra.*}.
 *
 * @param group The group whose values this application reads. Without it the application does not connect.
 * @param process What this program is called in rollouts. Default: spring.application.name.
 * @param prefix Stands before each key: with billing the key rate-limit is the property billing.rate-limit.
 * @param socket The agent's socket. Default: KONOR_SOCKET, then where an agent of this user puts it.
 * @param connectTimeout How long the start waits for the agent before it goes on with the application's own values.
 * @param require Whether to stop the start when there is no agent.
 * @param test For tests: a TestKonor in place of an agent.
 * @param health What the health endpoint makes of it.
 * @param countRequests Whether to count the HTTP requests of Spring MVC and WebFlux, for a policy that watches requests.
 * @param ignorePaths Further paths that are not counted, each with the paths below it. They omit the context path.
 */
@ConfigurationProperties("konorkestra")
record KonorProperties(
    @DefaultValue("") String group, @DefaultValue("") String process, @DefaultValue("") String prefix,
    @DefaultValue("") String socket, @DefaultValue("2s") Duration connectTimeout, @DefaultValue("false") boolean require,
    @DefaultValue("false") boolean test, @DefaultValue Health health, @DefaultValue("true") boolean countRequests,
    @DefaultValue List<String> ignorePaths) {

  /**
   * What the health endpoint makes of it.
   *
   * @param staleIsOutOfService Whether an application whose values may be old is out of service. By default it works on with
   *     them, and is up.
   */
  record Health(@DefaultValue("false") boolean staleIsOutOfService) {}

  static KonorProperties of(Environment environment) {
    return Binder.get(environment).bindOrCreate("konorkestra", KonorProperties.class);
  }
}
