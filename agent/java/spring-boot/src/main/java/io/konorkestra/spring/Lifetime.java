package io.konorkestra.spring;

import io.konorkestra.Konor;
import java.util.concurrent.CompletableFuture;
import org.springframework.boot.context.event.ApplicationFailedEvent;
import org.springframework.boot.context.event.ApplicationStartedEvent;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.event.ContextRefreshedEvent;

/** Reports the application's start, failed start and shutdown to the agent. */
final class Lifetime implements ApplicationListener<ApplicationEvent> {
  private final ConfigurableApplicationContext application;
  private final Konor konor;
  private final CurrentRecords records;
  private final GroupPropertySource group;
  private final CompletableFuture<Void> started;

  Lifetime(ConfigurableApplicationContext application, Konor konor, CurrentRecords records, GroupPropertySource group,
      CompletableFuture<Void> started) {
    this.application = application;
    this.konor = konor;
    this.records = records;
    this.group = group;
    this.started = started;
  }

  @Override
  public void onApplicationEvent(ApplicationEvent event) {
    // Events of child contexts also reach this listener.
    if (event instanceof ContextRefreshedEvent refreshed && refreshed.getApplicationContext() == application) {
      records.makeAll(application.getBeanFactory());
    } else if (event instanceof ApplicationStartedEvent begun && begun.getApplicationContext() == application) {
      started.complete(null);
    } else if (event instanceof ApplicationFailedEvent failed && failed.getApplicationContext() == application) {
      started.completeExceptionally(new IllegalStateException(Misfit.reasonOf(failed.getException(), group.properties())));
      konor.close();
    } else if (event instanceof ContextClosedEvent closed && closed.getApplicationContext() == application) {
      // Release any change that is waiting for the start.
      started.cancel(false);
      konor.close();
    }
  }
}
