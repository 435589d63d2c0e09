package io.konorkestra.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.konorkestra.TestKonor;
import java.io.InputStream;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledForJreRange;
import org.junit.jupiter.api.condition.JRE;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Import;
import org.springframework.core.env.Environment;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/** Sends requests to a real server. */
@Timeout(180)
class RequestLoopsTest {
  @ConfigurationProperties("export")
  public static class Export extends IndirectCopiesTest.Sized {}

  @ConfigurationProperties("batch")
  public static class Batch extends IndirectCopiesTest.Sized {}

  @ConfigurationProperties("app")
  record Values(String url) {}

  @EnableAutoConfiguration
  @EnableConfigurationProperties({Export.class, Values.class})
  @RestController
  static class Application {
    final Semaphore uses = new Semaphore(0);
    final Export export;
    final ObjectProvider<Values> values;
    final Environment environment;

    Application(Export export, ObjectProvider<Values> values, Environment environment) {
      this.export = export;
      this.values = values;
      this.environment = environment;
    }

    Object repeat(String text, int rounds) throws InterruptedException {
      for (int round = 0; round < rounds; round++) use(text);
      return "done";
    }

    void use(String text) throws InterruptedException {
      uses.release();
      Thread.sleep(100);
    }

    @GetMapping("/export")
    Object export() throws InterruptedException {
      return repeat("size " + export.getSize(), 600);
    }

    @GetMapping("/brief")
    Object brief() throws InterruptedException {
      return repeat(environment.getProperty("brief"), 10);
    }

    Object withRecord() throws InterruptedException {
      return repeat(values.getObject().url(), 600);
    }

    Object withEnvironment() throws InterruptedException {
      return repeat(environment.getProperty("task"), 600);
    }
  }

  static class Worker {
    final Semaphore uses = new Semaphore(0);
    final Batch batch;

    Worker(Batch batch) {
      this.batch = batch;
    }

    Object work(int rounds) throws InterruptedException {
      String text = "size " + batch.getSize();
      for (int round = 0; round < rounds; round++) {
        uses.release(text.isEmpty() ? 0 : 1);
        Thread.sleep(100);
      }
      return null;
    }
  }

  @EnableConfigurationProperties(Batch.class)
  @Import(Worker.class)
  static class Workers {}

  @Test
  @EnabledForJreRange(min = JRE.JAVA_21)
  void namesAGettersValueOnlyIfAVirtualThreadStillHoldsIt() throws Exception {
    ExecutorService threads = virtualThreads();
    try (ConfigurableApplicationContext context = TestApplication.start(Workers.class)) {
      Worker worker = context.getBean(Worker.class);
      TestKonor konor = context.getBean(TestKonor.class);
      for (int rounds : List.of(20, 600)) {
        worker.uses.drainPermits();
        threads.submit(() -> worker.work(rounds));
        worker.uses.acquire();
        assertNull(konor.push(Map.of("batch.size", rounds)).reason());
        assertEquals(rounds == 20 ? List.of() : List.of("batch.size"), konor.restartRequired());
      }
    } finally {
      threads.shutdownNow();
    }
  }

  @Test
  @EnabledForJreRange(min = JRE.JAVA_21)
  void namesEachValueThatALoopCanHoldIfTheDumpIsIncomplete() throws Exception {
    ExecutorService threads = virtualThreads();
    threads.submit(() -> null).get();
    System.setProperty("jdk.trackAllThreads", "false");
    try (ConfigurableApplicationContext context = TestApplication.start(Workers.class)) {
      TestKonor konor = context.getBean(TestKonor.class);
      assertNull(konor.push(Map.of("batch.size", 7, "other", 7)).reason());
      assertEquals(List.of("batch.size"), konor.restartRequired());
    } finally {
      System.clearProperty("jdk.trackAllThreads");
      threads.shutdownNow();
    }
  }

  private static ExecutorService virtualThreads() throws Exception {
    return (ExecutorService) Executors.class.getMethod("newVirtualThreadPerTaskExecutor").invoke(null);
  }

  @Test
  void namesOnlyTheValueOfALongRequest() throws Exception {
    assertEquals(List.of("export.size"), namedWith(Executors.newCachedThreadPool(), false));
  }

  @Test
  @EnabledForJreRange(min = JRE.JAVA_21)
  void namesTheValuesOfVirtualThreads() throws Exception {
    assertEquals(List.of("app.url", "export.size", "task"), namedWith(virtualThreads(), true));
  }

  @Test
  void namesOnlyTheValueOfALongWebFluxRequest() throws Exception {
    ExecutorService threads = Executors.newCachedThreadPool();
    try (ConfigurableApplicationContext context = start(false, "--spring.main.web-application-type=reactive")) {
      Application application = context.getBean(Application.class);
      threads.submit(() -> get("http://127.0.0.1:" + context.getEnvironment().getProperty("local.server.port") + "/export"));
      application.uses.acquire();
      TestApplication.expect(context, List.of("export.size"), "brief");
    } finally {
      threads.shutdownNow();
    }
  }

  /** No sample is likely to fall between two of these requests. */
  @Test
  void aSaturatedThreadHoldsNothing() throws Exception {
    ExecutorService threads = Executors.newCachedThreadPool();
    try (ConfigurableApplicationContext context = start(false)) {
      Application application = context.getBean(Application.class);
      threads.submit(() -> {
        while (true) {
          RunningLoops.REQUESTS.put(Thread.currentThread(), new Object());
          application.brief();
        }
      });
      application.uses.acquire(15);
      TestKonor konor = context.getBean(TestKonor.class);
      assertNull(konor.push(Map.of("brief", 7)).reason());
      assertEquals(List.of(), konor.restartRequired());
    } finally {
      threads.shutdownNow();
    }
  }

  private static ConfigurableApplicationContext start(boolean isVirtual, String... arguments) {
    return new SpringApplicationBuilder(Application.class).properties(
        "spring.main.banner-mode=off", "logging.level.root=off", "konorkestra.test=true", "server.port=0", "server.address=127.0.0.1",
        "server.shutdown=immediate", "server.tomcat.threads.max=2", "server.tomcat.threads.min-spare=2",
        "spring.threads.virtual.enabled=" + isVirtual).run(arguments);
  }

  private static List<String> namedWith(ExecutorService threads, boolean isVirtual) throws Exception {
    try (ConfigurableApplicationContext context = start(isVirtual)) {
      Application application = context.getBean(Application.class);
      String base = "http://127.0.0.1:" + context.getEnvironment().getProperty("local.server.port");
      threads.submit(() -> get(base + "/export"));
      application.uses.acquire();
      // These clients keep the other server thread in the loop of some request.
      for (int client = 0; client < 3; client++) threads.submit(() -> {
        while (!Thread.interrupted()) get(base + "/brief");
        return null;
      });
      if (isVirtual) List.<Callable<Object>>of(application::withRecord, application::withEnvironment).forEach(threads::submit);
      application.uses.acquire(30);
      TestKonor konor = context.getBean(TestKonor.class);
      assertNull(konor.push(Map.of("export.size", 7, "brief", 7, "app.url", 7, "task", 7)).reason());
      return konor.restartRequired();
    } finally {
      threads.shutdownNow();
    }
  }

  private static byte[] get(String url) throws Exception {
    try (InputStream body = URI.create(url).toURL().openStream()) {
      return body.readAllBytes();
    }
  }
}
