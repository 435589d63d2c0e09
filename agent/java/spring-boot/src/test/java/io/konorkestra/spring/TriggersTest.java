package io.konorkestra.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.konorkestra.TestKonor;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Import;
import org.springframework.core.env.Environment;
import org.springframework.scheduling.Trigger;
import org.springframework.scheduling.TriggerContext;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.SchedulingConfigurer;
import org.springframework.scheduling.config.ScheduledTaskRegistrar;
import org.springframework.scheduling.support.CronTrigger;

class TriggersTest {
  private static final String EACH_SECOND = "* * * * * *";

  @ConfigurationProperties("report")
  public static class Report extends IndirectCopiesTest.Sized {
    final AtomicInteger writes = new AtomicInteger();
    private volatile String cron = EACH_SECOND;

    public String getCron() {
      return cron;
    }

    public void setCron(String cron) {
      this.cron = cron;
      writes.incrementAndGet();
    }
  }

  static class Backoff implements Trigger {
    final AtomicInteger calls = new AtomicInteger();
    final Report report;

    Backoff(Report report) {
      this.report = report;
    }

    @Override
    public Instant nextExecution(TriggerContext context) {
      return Instant.now().plusSeconds(3600L * calls.incrementAndGet() + report.getSize());
    }
  }

  static class Tasks implements SchedulingConfigurer {
    static Environment shared;
    final Semaphore runs = new Semaphore(0);
    final Report report;
    final Backoff backoff;
    final Environment environment;

    Tasks(Report report, Backoff backoff, Environment environment) {
      this.report = report;
      this.backoff = backoff;
      this.environment = environment;
      shared = environment;
    }

    @Override
    public void configureTasks(ScheduledTaskRegistrar registrar) {
      registrar.addTriggerTask(runs::release, last -> report.getCron().equals("off") ? null : new CronTrigger(report.getCron()).nextExecution(last));
      registrar.addTriggerTask(() -> {}, last -> new CronTrigger(environment.getProperty("nightly", "@daily")).nextExecution(last));
      registrar.addTriggerTask(() -> {}, last -> new CronTrigger(shared.getProperty("weekly", "@weekly")).nextExecution(last));
      registrar.addTriggerTask(() -> {}, backoff);
    }
  }

  @EnableScheduling
  @EnableConfigurationProperties(Report.class)
  @Import({Tasks.class, Backoff.class})
  static class Application {}

  private ConfigurableApplicationContext context;
  private TestKonor konor;
  private Tasks tasks;

  @BeforeEach
  void start() {
    context = new SpringApplicationBuilder(Application.class).web(WebApplicationType.NONE)
        .run("--konorkestra.test=true", "--spring.main.banner-mode=off", "--logging.level.root=WARN");
    konor = context.getBean(TestKonor.class);
    tasks = context.getBean(Tasks.class);
  }

  @AfterEach
  void stop() {
    context.close();
  }

  private boolean runs(int count, int seconds) throws InterruptedException {
    tasks.runs.drainPermits();
    return tasks.runs.tryAcquire(count, seconds, TimeUnit.SECONDS);
  }

  @Test
  void rejectsAValueThatBreaksATrigger() throws InterruptedException {
    assertEquals("report.cron is invalid for a scheduling trigger", konor.push(Map.of("report.cron", "soon", "other", 1)).reason());
    TestApplication.assertReads(EACH_SECOND, tasks.report.getCron());
    assertNull(context.getEnvironment().getProperty("other"));
    assertEquals("nightly is invalid for a scheduling trigger", konor.push(Map.of("nightly", "soon")).reason());
    assertNull(konor.push(Map.of("report.cron", "*/1 * * * * *", "nightly", "@hourly")).reason());
    assertEquals(List.of(), konor.restartRequired());
    assertTrue(runs(2, 20));
  }

  @Test
  void aRejectedValueNeverReachesTheLiveBean() {
    assertEquals("report.cron is invalid for a scheduling trigger", konor.push(Map.of("report.cron", "soon")).reason());
    assertEquals(0, tasks.report.writes.get());
  }

  @Test
  void rejectsAValueThatATriggerReadsThroughAStaticField() {
    assertEquals("weekly is invalid for a scheduling trigger", konor.push(Map.of("weekly", "soon")).reason());
    assertNull(context.getEnvironment().getProperty("weekly"));
  }

  @Test
  void namesTheKeyOfATaskThatHasEnded() throws InterruptedException {
    assertNull(konor.push(Map.of("report.cron", "off")).reason());
    while (runs(1, 2)) continue;
    assertNull(konor.push(Map.of("report.cron", EACH_SECOND, "report.size", 1)).reason());
    assertEquals(List.of("report.cron"), konor.restartRequired());
  }

  @Test
  void doesNotCallATriggerThatHasState() {
    assertNull(konor.push(Map.of("report.size", 1)).reason());
    assertEquals(List.of(), konor.restartRequired());
    assertEquals(1, tasks.backoff.calls.get());
  }
}
