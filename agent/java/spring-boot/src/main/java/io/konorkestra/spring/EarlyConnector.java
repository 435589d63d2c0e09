package io.konorkestra.spring;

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
  /** Spring Boot prepares the Environment and initializes the context on one thread. */
  private static final ThreadLocal<Connection> OPENED = new ThreadLocal<>();

  /** Hands the connection over to the context. Returns null if there is none, or if a parent context has its own. */
  static Connection take(ConfigurableApplicationContext application) {
    Connection connection = OPENED.get();
    MutablePropertySources sources = application.getEnvironment().getPropertySources();
    if (connection == null || sources.get(GroupPropertySource.NAME) != connection.values()) return null;
    OPENED.remove();
    if (application.getParent() != null && application.getParent().getEnvironment() instanceof ConfigurableEnvironment parent
        && parent != application.getEnvironment() && parent.getPropertySources().contains(GroupPropertySource.NAME)) {
      connection.close();
      sources.addFirst(parent.getPropertySources().get(StartupReads.NAME));
      sources.replace(GroupPropertySource.NAME, parent.getPropertySources().get(GroupPropertySource.NAME));
      return null;
    }
    // Spring Boot discards what the client logged before logging was configured.
    String problem = connection.konor().health().problem();
    if (problem != null) System.getLogger("io.konorkestra").log(System.Logger.Level.WARNING, problem);
    return connection;
  }

  @Override
  public void onApplicationEvent(ApplicationEvent event) {
    if (event instanceof ApplicationEnvironmentPreparedEvent prepared && OPENED.get() == null) {
      ConfigurableEnvironment environment = prepared.getEnvironment();
      KonorProperties settings = KonorProperties.of(environment);
      if (!settings.group().isEmpty() && !environment.getPropertySources().contains(GroupPropertySource.NAME))
        OPENED.set(Connection.open(settings, environment));
    } else if (event instanceof ApplicationFailedEvent failed && OPENED.get() != null) {
      OPENED.get().fail(failed.getException());
      OPENED.remove();
    }
  }

  @Override
  public int getOrder() {
    return LoggingApplicationListener.DEFAULT_ORDER - 1;
  }
}
