package io.konorkestra.spring;

import static io.konorkestra.spring.TestApplication.expect;

import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Import;
import org.springframework.core.env.Environment;
import org.springframework.web.method.support.InvocableHandlerMethod;

class RunningCodeTest {
  @ConfigurationProperties("app")
  record Values(String counted, String passed, String captured, String fresh, String brief, String request, String idle) {}

  @ConfigurationProperties("getter")
  public static class Getter extends IndirectCopiesTest.Sized {}

  static class Service {
    final ObjectProvider<Values> values;
    final Environment environment;
    final Getter getter;
    final Map<String, String> cache = new ConcurrentHashMap<>();
    final Semaphore uses = new Semaphore(0);

    Service(ObjectProvider<Values> values, Environment environment, Getter getter) {
      this.values = values;
      this.environment = environment;
      this.getter = getter;
    }

    String read(String key) {
      return environment.getProperty(key);
    }

    String readOnce(String key) {
      return cache.computeIfAbsent(key, absent -> environment.getProperty(absent, ""));
    }

    Object use(String text) throws InterruptedException {
      uses.release();
      Thread.sleep(20);
      return text;
    }

    Object count(int rounds) throws InterruptedException {
      String url = values.getObject().counted() + environment.getProperty("counted") + getter.getSize();
      for (int round = 0; round < rounds; round++) {
        use(url);
        use(values.getObject().fresh() + environment.getProperty("fresh"));
      }
      return null;
    }

    Object repeat(String url, int rounds) throws InterruptedException {
      for (int round = 0; round < rounds; round++) use(url);
      return null;
    }

    Object pass() throws InterruptedException {
      return repeat(values.getObject().passed(), 1_000_000);
    }

    Callable<Object> capture() {
      String url = values.getObject().captured();
      return () -> repeat(url, 1_000_000);
    }

    Object brief() throws InterruptedException {
      String url = values.getObject().brief() + environment.getProperty("brief");
      for (int round = 0; round < 5; round++) use(url);
      return repeat(url, 5);
    }

    public Object request() throws InterruptedException {
      return repeat(values.getObject().request(), 1_000_000);
    }

    Object awaitWork() throws InterruptedException {
      uses.release();
      return repeat(new LinkedBlockingQueue<String>().take() + values.getObject().idle(), 5);
    }
  }

  @EnableConfigurationProperties({Values.class, Getter.class})
  @Import(Service.class)
  static class Application {}

  private final ExecutorService threads = Executors.newCachedThreadPool();
  private ConfigurableApplicationContext context;
  private Service service;

  @BeforeEach
  void start() {
    context = TestApplication.start(Application.class);
    service = context.getBean(Service.class);
  }

  @AfterEach
  void stop() {
    threads.shutdownNow();
    context.close();
  }

  private void run(Callable<Object> work) throws InterruptedException {
    service.uses.drainPermits();
    threads.submit(work);
    service.uses.acquire();
  }

  @Test
  void namesAComputedKeyThatIsCachedAfterManyReads() {
    for (int request = 0; request < 500; request++) List.of("cached", "live").forEach(service::read);
    service.readOnce("cached");
    expect(context, List.of("cached"), "live");
  }

  @Test
  void namesAComputedKeyThatIsCachedAfterItsSamplingHasStopped() {
    for (int request = 0; request < 100_000; request++) service.read("cached");
    service.readOnce("cached");
    service.read("live");
    expect(context, List.of("cached"), "live");
  }

  @Test
  void namesValuesThatARunningLoopHolds() throws Exception {
    run(() -> service.count(1_000_000));
    run(service::pass);
    run(service.capture());
    Thread.sleep(200);
    expect(context, List.of("app.captured", "app.counted", "app.passed", "counted", "getter.size"), "app.fresh", "fresh", "app.brief");
  }

  @Test
  void aLoopThatEndsHoldsNothing() throws Exception {
    service.count(1);
    run(service::awaitWork);
    run(() -> {
      while (true) service.use(String.valueOf(service.brief()).substring(0, 0));
    });
    expect(context, List.of(), "app.counted", "counted", "getter.size", "app.brief", "brief", "app.idle");
  }

  /** Spring calls message listeners through a class of this name, too. */
  @Test
  void namesAValueThatALongHandlerHolds() throws Exception {
    run(() -> new InvocableHandlerMethod(service, "request") {
      Object call() throws Exception {
        return doInvoke();
      }
    }.call());
    expect(context, List.of("app.request"), "app.fresh");
  }
}
