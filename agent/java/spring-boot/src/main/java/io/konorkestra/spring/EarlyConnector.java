package io.konorkestra.spring;

import java.util.Arrays;
import java.util.List;
import org.springframework.boot.context.event.ApplicationEnvironmentPreparedEvent;
import org.springframework.boot.context.event.ApplicationFailedEvent;
import org.springframework.boot.context.logging.LoggingApplicationListener;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.Ordered;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MutablePropertySources;

/**
 * Connects after Spring Boot has loaded the application's files, and before it configures logging and itself. Otherwise not
 * even a restart would apply a key such as {@code logging.pattern.console}.
 */
final class EarlyConnector implements ApplicationListener<ApplicationEvent>, Ordered {
  /** Has either a connection or a failure. */
  private record Attempt(ConfigurableEnvironment environment, List<?> target, Connection connection, RuntimeException failure) {}

  /** Spring Boot prepares the Environment and initializes the context on one thread. */
  private static final ThreadLocal<Attempt> OPENED = new ThreadLocal<>();

  /**
   * Hands the connection over to the context. Returns null if there is none, if a parent context has its own, or if an
   * initializer has changed the settings.
   */
  static Connection take(ConfigurableApplicationContext application, KonorProperties settings) {
    Attempt attempt = OPENED.get();
    MutablePropertySources sources = application.getEnvironment().getPropertySources();
    // Spring Boot may have copied the sources to another Environment.
    if (attempt == null || sources.get(StartupReads.NAME) != attempt.environment().getPropertySources().get(StartupReads.NAME))
      return null;
    OPENED.remove();
    boolean isCurrent = attempt.target().equals(targetOf(settings));
    if (attempt.failure() != null && isCurrent) throw attempt.failure();
    Connection connection = attempt.connection();
    if (connection == null) return null;
    if (application.getParent() != null && application.getParent().getEnvironment() instanceof ConfigurableEnvironment parent
        && parent != application.getEnvironment() && parent.getPropertySources().contains(GroupPropertySource.NAME)) {
      connection.close();
      sources.addFirst(parent.getPropertySources().get(StartupReads.NAME));
      sources.replace(GroupPropertySource.NAME, parent.getPropertySources().get(GroupPropertySource.NAME));
      return null;
    }
    if (!isCurrent) {
      connection.close();
      sources.remove(GroupPropertySource.NAME);
      return null;
    }
    // Spring Boot discards what the client logged before logging was configured.
    String problem = connection.konor().health().problem();
    if (problem != null) System.getLogger("io.konorkestra").log(System.Logger.Level.WARNING, problem);
    return connection;
  }

  private static List<?> targetOf(KonorProperties settings) {
    return Arrays.asList(settings.group(), settings.process(), settings.socket(), settings.require(), settings.test());
  }

  private static Attempt connect(KonorProperties settings, ConfigurableEnvironment environment) {
    try {
      return new Attempt(environment, targetOf(settings), Connection.open(settings, environment), null);
    } catch (RuntimeException failure) {
      return new Attempt(environment, targetOf(settings), null, failure);
    }
  }

  @Override
  public void onApplicationEvent(ApplicationEvent event) {
    if (event instanceof ApplicationEnvironmentPreparedEvent prepared && OPENED.get() == null) {
      ConfigurableEnvironment environment = prepared.getEnvironment();
      KonorProperties settings = KonorProperties.of(environment);
      if (!settings.group().isEmpty() && !environment.getPropertySources().contains(GroupPropertySource.NAME))
        OPENED.set(connect(settings, environment));
    } else if (event instanceof ApplicationFailedEvent failed && OPENED.get() != null) {
      if (OPENED.get().connection() != null) OPENED.get().connection().fail(failed.getException());
      OPENED.remove();
    }
  }

  @Override
  public int getOrder() {
    return LoggingApplicationListener.DEFAULT_ORDER - 1;
  }
}
