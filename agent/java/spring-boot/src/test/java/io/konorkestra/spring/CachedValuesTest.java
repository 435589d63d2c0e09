package io.konorkestra.spring;

import static io.konorkestra.spring.TestApplication.expect;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.konorkestra.Konor;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.platform.commons.support.ReflectionSupport;
import org.slf4j.LoggerFactory;
import org.springframework.beans.BeanUtils;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.env.Environment;
import org.springframework.util.function.SingletonSupplier;

class CachedValuesTest {
  @ConfigurationProperties("record")
  record Values(String field, String holder, String map, String supplier, String memo, String cacheable, String loop, String lazy,
      String reference, String put, int choice, String live, String polled, long fee, int retries, String deferred) {}

  @ConfigurationProperties("whole")
  record Whole(int size) {}

  @ConfigurationProperties("converted")
  record Converted(int size) {}

  @ConfigurationProperties("copied")
  public static class Copied {
    public void setSize(int size) {}
  }

  @ConfigurationProperties("getter")
  public static class Getter extends IndirectCopiesTest.Sized {}

  @ConfigurationProperties("logged")
  public static class Logged {
    private int size;

    public int getSize() {
      return size;
    }

    public void setSize(int size) {
      this.size = size;
    }
  }

  record Client(String url) {}

  record Limiter(Supplier<String> limit) {}

  static class Memo<T> {
    private final Supplier<T> source;
    private T value;

    Memo(Supplier<T> source) {
      this.source = source;
    }

    T get() {
      if (value == null) value = source.get();
      return value;
    }
  }

  static class Holder {
    static final String URL = Service.instance.read("holder") + Service.instance.values().holder();
  }

  @Lazy
  static class Late {
    final String url;

    Late(Environment environment, ObjectProvider<Values> values) {
      url = environment.getProperty("lazy") + values.getObject().lazy();
    }
  }

  static class Service {
    static Service instance;
    final Environment environment;
    final ObjectProvider<Values> provider;
    final Map<String, Client> clients = new ConcurrentHashMap<>();
    final AtomicReference<String> reference = new AtomicReference<>();
    final Supplier<String> supplier = SingletonSupplier.of(() -> read("supplier") + values().supplier());
    final Memo<String> memo = new Memo<>(() -> read("memo") + values().memo());
    final Limiter limiter = new Limiter(() -> read("deferred") + values().deferred());
    final List<String> orders = new ArrayList<>();
    final Map<String, String> texts = new HashMap<>();
    final Logged logged;
    Client client;
    Whole whole;
    Boolean isLarge;
    String applied;
    long total;
    volatile boolean isRunning = true;

    Service(Environment environment, ObjectProvider<Values> provider, Copied copied, Logged logged, Konor konor) {
      this.environment = environment;
      this.provider = provider;
      this.logged = Objects.requireNonNull(logged);
      instance = this;
      BeanUtils.copyProperties(copied, new IndirectCopiesTest.Sized());
      LoggerFactory.getLogger("demo").debug("{}", logged);
      konor.onChange(change -> applied = read("listener"));
    }

    Values values() {
      return provider.getObject();
    }

    String read(String key) {
      return environment.getProperty(key, "");
    }

    String cache(Getter getter, ObjectProvider<Whole> wholes, String name) {
      if (client == null) client = new Client(environment.getProperty("field") + values().field() + getter.getSize());
      if (whole == null) whole = wholes.getObject();
      if (isLarge == null) isLarge = values().choice() > 5;
      clients.computeIfAbsent(name, absent -> new Client(read("map." + absent) + values().map()));
      texts.computeIfAbsent("text." + name, environment::getProperty);
      Client known = clients.get("other");
      if (known == null) {
        known = new Client(read("put") + values().put());
        clients.put("other", known);
      }
      reference.compareAndSet(null, read("reference") + values().reference());
      return Holder.URL + supplier.get() + memo.get() + cacheable() + read("beside");
    }

    @Cacheable("urls")
    String cacheable() {
      return read("cacheable") + values().cacheable();
    }

    void work(BlockingQueue<String> jobs) throws InterruptedException {
      String url = read("loop") + values().loop();
      while (true) {
        String polled = read("polled") + values().polled();
        if (jobs.take().equals(url + polled + "stop")) break;
      }
    }

    void tick() {
      String url = read("flag");
      while (isRunning) if (url.isEmpty()) stop();
    }

    void stop() {
      isRunning = false;
    }

    Client handle(String name) throws InterruptedException {
      String text = read("live") + read("live." + name) + values().live() + logged.getSize() + limiter.limit().get();
      int retries = values().retries();
      for (int attempt = 0; attempt < retries; attempt++) Thread.sleep(1);
      total += values().fee();
      orders.add(text);
      return new Client(text + read("field"));
    }
  }

  @EnableConfigurationProperties({Values.class, Whole.class, Converted.class, Copied.class, Getter.class, Logged.class})
  @Import({Service.class, Late.class})
  static class Application {
    @Bean
    Object settings(ObjectProvider<Converted> converted) {
      return new ObjectMapper().convertValue(converted.getObject(), Map.class);
    }
  }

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
  void namesCachedValuesButNotThoseOfEachRequest() throws InterruptedException {
    // Many reads by a handler must not hide the one read that is cached.
    for (int request = 0; request < 100; request++) service.handle("a");
    service.cache(context.getBean(Getter.class), context.getBeanProvider(Whole.class), "a");
    service.work(new LinkedBlockingQueue<>(List.of("nullnullstop")));
    service.tick();
    context.getBean(Late.class);
    expect(context, List.of("cacheable", "field", "flag", "getter.size", "holder", "lazy", "loop", "map.a", "memo", "put", "record.cacheable",
        "record.choice", "record.deferred", "record.field", "record.holder", "record.lazy", "record.loop", "record.map", "record.memo", "record.put",
        "record.reference", "record.retries", "record.supplier", "reference", "supplier", "text.a", "whole.size"),
        "live", "live.a", "beside", "polled", "deferred", "map.b", "record.live", "record.polled", "record.fee");
  }

  @Test
  void oneRequestOrNoneIsEnough() throws InterruptedException {
    expect(context, List.of(), "record.live", "record.lazy", "memo");
    service.handle("a");
    expect(context, List.of(), "live", "live.a", "listener");
  }

  @Test
  void namesABeanThatALibraryCopiesAtStartup() {
    expect(context, List.of("converted.size", "copied.size"), "logged.size");
  }

  @Test
  void namesAKeyThatUnknownCodeHasReadOnlyOnce() throws Exception {
    for (String key : List.of("once", "twice", "twice")) {
      // JUnit stands for a library: it calls the Environment, and its code is not inspected.
      ReflectionSupport.invokeMethod(Environment.class.getMethod("getProperty", String.class), context.getEnvironment(), key);
    }
    expect(context, List.of("once"), "twice");
  }
}
