package io.konorkestra.spring;

import static io.konorkestra.spring.TestApplication.expect;

import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Import;
import org.springframework.core.env.Environment;

class RunningCodeTest {
  @ConfigurationProperties("app")
  record Values(String counted, String passed, String captured, String fresh, List<String> hosts) {}

  @ConfigurationProperties("getter")
  public static class Getter extends IndirectCopiesTest.Sized {}

  static class Service {
    final ObjectProvider<Values> values;
    final Environment environment;
    final Getter getter;
    final Map<String, String> cache = new ConcurrentHashMap<>();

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

    void visit() throws InterruptedException {
      for (String host : values.getObject().hosts()) use(host);
    }
  }

  @EnableConfigurationProperties({Values.class, Getter.class})
  @Import(Service.class)
  static class Application {}

  private ConfigurableApplicationContext context;
  private Service service;

  @BeforeEach
  void start() {
    context = TestApplication.start(Application.class);
    service = context.getBean(Service.class);
  }

  @AfterEach
  void stop() {
    context.close();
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
  void namesValuesThatALoopMayHold() {
    List.of("counted", "fresh").forEach(service::read);
    expect(context, List.of("app.captured", "app.counted", "app.passed", "counted", "getter.size"), "app.fresh", "fresh", "app.hosts");
  }
}
