package io.konorkestra.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.konorkestra.TestKonor;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Import;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.core.env.Environment;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;
import org.springframework.scheduling.support.CronTrigger;
import org.springframework.scheduling.support.PeriodicTrigger;

class DirectSchedulingTest {
  private static final String EACH_SECOND = "* * * * * *";

  @ConfigurationProperties("jobs")
  record Jobs(@DefaultValue("@daily") String cron, @DefaultValue("1h") Duration period, @DefaultValue("1h") Duration rate,
      @DefaultValue("1h") Duration once, @DefaultValue("@daily") String dynamic) {}

  static class Service {
    /** The values that other threads could read while a trigger ran. */
    static final Set<String> VISIBLE = ConcurrentHashMap.newKeySet();
    static volatile Runnable onTrigger = () -> {};
    final Semaphore runs = new Semaphore(0);
    final TaskScheduler scheduler;
    final ObjectProvider<Jobs> jobs;
    final TriggersTest.Report report;
    final Environment environment;

    Service(TaskScheduler scheduler, ObjectProvider<Jobs> jobs, TriggersTest.Report report, Environment environment) {
      this.scheduler = scheduler;
      this.jobs = jobs;
      this.report = report;
      this.environment = environment;
      scheduler.schedule(() -> {}, last -> parse(this.environment.getProperty("nightly", "@daily")).nextExecution(last));
    }

    static CronTrigger parse(String cron) {
      onTrigger.run();
      return new CronTrigger(cron);
    }

    void begin(String name) {
      scheduler.schedule(() -> {}, new CronTrigger(jobs.getObject().cron()));
      scheduler.schedule(() -> {}, new PeriodicTrigger(jobs.getObject().period()));
      scheduler.scheduleAtFixedRate(() -> {}, jobs.getObject().rate());
      scheduler.schedule(() -> {}, Instant.now().plus(jobs.getObject().once()));
      scheduler.schedule(() -> {}, last -> parse(jobs.getObject().dynamic()).nextExecution(last));
      scheduler.schedule(runs::release, last -> report.getCron().equals("off") ? null : parse(report.getCron()).nextExecution(last));
      scheduler.schedule(() -> {}, last -> parse(environment.getProperty("tenant." + name, "@daily")).nextExecution(last));
    }
  }

  @EnableConfigurationProperties({Jobs.class, TriggersTest.Report.class})
  @Import({Service.class, ThreadPoolTaskScheduler.class})
  static class Application {}

  private ConfigurableApplicationContext context;
  private TestKonor konor;
  private Service service;

  @BeforeEach
  void start() {
    context = new SpringApplicationBuilder(Application.class).web(WebApplicationType.NONE)
        .run("--konorkestra.test=true", "--spring.main.banner-mode=off", "--logging.level.root=WARN");
    konor = context.getBean(TestKonor.class);
    service = context.getBean(Service.class);
    service.begin("a");
  }

  @AfterEach
  void stop() {
    Service.onTrigger = () -> {};
    context.getBean(ThreadPoolTaskScheduler.class).shutdown();
    context.close();
  }

  @Test
  void namesTheKeysOfFixedSchedules() {
    assertNull(konor.push(Map.of("jobs.cron", "@hourly", "jobs.period", "2h", "jobs.rate", "2h", "jobs.once", "2h",
        "jobs.dynamic", "@hourly", "nightly", "@hourly", "tenant.a", "@hourly")).reason());
    assertEquals(List.of("jobs.cron", "jobs.period", "jobs.rate"), konor.restartRequired());
  }

  @Test
  void rejectsAValueThatBreaksATriggerBeforeAnyoneSeesIt() throws InterruptedException {
    Set<String> visible = ConcurrentHashMap.newKeySet();
    Service.onTrigger = () -> visible.addAll(
        List.of(service.report.getCron(), service.jobs.getObject().dynamic(), context.getEnvironment().getProperty("nightly", "")));
    for (String key : List.of("report.cron", "jobs.dynamic", "nightly"))
      assertEquals(key + " is invalid for a scheduling trigger", konor.push(Map.of(key, "soon")).reason());
    assertEquals(Set.of(EACH_SECOND, "@daily", ""), visible);
    service.runs.drainPermits();
    assertTrue(service.runs.tryAcquire(2, 20, TimeUnit.SECONDS));
  }

  static class LateBean {
    @Value("${late:1}")
    int value;
  }

  @Test
  void namesAValueOfABeanThatATaskCreates() throws InterruptedException {
    ((GenericApplicationContext) context).registerBean(LateBean.class);
    Semaphore created = new Semaphore(0);
    service.scheduler.schedule(() -> created.release(context.getBean(LateBean.class).value), new CronTrigger(EACH_SECOND));
    assertTrue(created.tryAcquire(20, TimeUnit.SECONDS));
    assertNull(konor.push(Map.of("late", 2)).reason());
    assertEquals(List.of("late"), konor.restartRequired());
  }

  @Test
  void namesTheKeyOfATaskThatMayHaveEnded() {
    assertNull(konor.push(Map.of("report.cron", "off", "tenant.a", "soon")).reason());
    assertEquals(List.of("tenant.a"), konor.restartRequired());
    for (String cron : List.of(EACH_SECOND, "@hourly")) {
      assertNull(konor.push(Map.of("report.cron", cron, "tenant.a", cron)).reason());
      assertEquals(List.of("report.cron", "tenant.a"), konor.restartRequired());
    }
  }
}
