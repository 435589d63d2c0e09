package io.konorkestra.spring;

import org.springframework.boot.context.event.ApplicationFailedEvent;
import org.springframework.boot.context.event.ApplicationStartedEvent;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.event.ContextRefreshedEvent;

/** Reports the application's start, failed start and shutdown to the agent. */
final class Lifetime implements ApplicationListener<ApplicationEvent> {
  /** EX_TEMPFAIL. A supervisor that restarts only after a failure also restarts after this code. */
  private static final int RESTART_EXIT_CODE = 75;

  private final ConfigurableApplicationContext application;
  private final Connection connection;
  private final CurrentRecords records;

  Lifetime(ConfigurableApplicationContext application, Connection connection, CurrentRecords records) {
    this.application = application;
    this.connection = connection;
    this.records = records;
  }

  void exit() {
    System.getLogger("io.konorkestra.spring").log(System.Logger.Level.INFO, "Exiting with code " + RESTART_EXIT_CODE + " to apply keys that need a restart");
    try {
      application.close();
    } finally {
      System.exit(RESTART_EXIT_CODE);
    }
  }

  @Override
  public void onApplicationEvent(ApplicationEvent event) {
    // Events of child contexts also reach this listener.
    if (event instanceof ContextRefreshedEvent refreshed && refreshed.getApplicationContext() == application) {
      records.makeAll(application.getBeanFactory());
    } else if (event instanceof ApplicationStartedEvent begun && begun.getApplicationContext() == application) {
      connection.started().complete(null);
    } else if (event instanceof ApplicationFailedEvent failed && failed.getApplicationContext() == application) {
      connection.fail(failed.getException());
    } else if (event instanceof ContextClosedEvent closed && closed.getApplicationContext() == application) {
      connection.close();
    }
  }
}
