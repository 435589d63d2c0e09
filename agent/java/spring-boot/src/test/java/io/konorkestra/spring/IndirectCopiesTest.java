package io.konorkestra.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.konorkestra.TestKonor;
import jakarta.annotation.PostConstruct;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.target.EmptyTargetSource;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Scope;

class IndirectCopiesTest {
  @ConfigurationProperties("stored")
  record Stored(int size) {}

  @ConfigurationProperties("read")
  record Read(int overridden, int fallback, int filter, int callback, int prototype, int live) {}

  public static class Sized {
    private int size;

    public int getSize() {
      return size;
    }

    public void setSize(int size) {
      this.size = size;
    }
  }

  @ConfigurationProperties("pool")
  public static class Pool implements AutoCloseable {
    private int size;
    int[] slots;

    public void setSize(int size) {
      this.size = size;
    }

    @PostConstruct
    void open() {
      slots = new int[size];
    }

    @Override
    public void close() {}
  }

  static class Base {
    @PostConstruct
    void start() {
      configure();
    }

    void configure() {}
  }

  @Scope("prototype")
  static class Part {
    final int copy;

    Part(ObjectProvider<Read> read) {
      copy = read.getObject().prototype();
    }
  }

  static class Service extends Base {
    @Value("#{@sized.size}") int evaluated;
    final ObjectProvider<Read> read;
    final Stored stored;
    long copy;

    Service(ObjectProvider<Read> read, ObjectProvider<Stored> stored, Part part) {
      this.read = read;
      this.stored = stored.getObject();
      copy = Optional.<Integer>empty().orElseGet(() -> read.getObject().fallback());
      copy += Stream.of(1).filter(one -> one > read.getObject().filter()).count();
    }

    int handle() {
      return read.getObject().live();
    }

    @Override
    void configure() {
      copy += read.getObject().overridden();
    }
  }

  @EnableConfigurationProperties({Stored.class, Read.class, Pool.class})
  @Import({Service.class, Part.class})
  static class Application {
    @Bean
    @ConfigurationProperties("expression")
    Sized sized() {
      return new Sized();
    }

    @Bean
    @ConfigurationProperties("table")
    Map<String, String> table() {
      return new HashMap<>();
    }

    @Bean
    InitializingBean callback(ObjectProvider<Read> read) {
      return () -> read.getObject().callback();
    }
  }

  @ConfigurationProperties("handed")
  record Handed(String optional, String system, String live) {}

  @ConfigurationProperties("referenced")
  public static class Referenced {
    private String text = "";

    public String getText() {
      return text;
    }

    public void setText(String text) {
      this.text = text;
    }
  }

  @EnableConfigurationProperties({Handed.class, Referenced.class})
  static class Callbacks {
    String first;
    volatile String second;

    Callbacks(Referenced referenced) {
      CompletableFuture.supplyAsync(referenced::getText).thenAccept(value -> second = value);
    }

    void handle(Handed handed, StringBuilder response) {
      if (first == null) Optional.ofNullable(handed.optional()).ifPresent(value -> first = value);
      if (System.getProperty("handed") == null) System.setProperty("handed", handed.system());
      Optional.ofNullable(handed.live()).ifPresent(value -> response.append(value + first));
    }
  }

  interface Remote {}

  @EnableConfigurationProperties(Read.class)
  static class Proxied {
    @Bean
    Remote remote() {
      return ProxyFactory.getProxy(Remote.class, EmptyTargetSource.forClass(Remote.class));
    }
  }

  private static List<String> namedAfter(Class<?> application, List<String> keys) {
    try (ConfigurableApplicationContext context = new SpringApplicationBuilder(application).web(WebApplicationType.NONE)
        .run("--konorkestra.test=true", "--spring.main.banner-mode=off", "--logging.level.root=WARN")) {
      Map<String, Object> values = new HashMap<>(Map.of("read.live", 7));
      for (String key : keys) values.put(key, 7);
      TestKonor konor = context.getBean(TestKonor.class);
      assertNull(konor.push(values).reason());
      return konor.restartRequired();
    }
  }

  @Test
  void namesPropertiesThatStartupCodeCopiesIndirectly() {
    List<String> keys = List.of("expression.size", "pool.size", "read.callback", "read.fallback", "read.filter", "read.overridden",
        "read.prototype", "stored.size", "table.a");
    assertEquals(keys, namedAfter(Application.class, keys));
  }

  @Test
  void namesPropertiesThatACallbackOrASystemPropertyKeeps() {
    assertEquals(List.of("handed.optional", "handed.system", "referenced.text"),
        namedAfter(Callbacks.class, List.of("handed.live", "handed.optional", "handed.system", "referenced.text")));
  }

  @Test
  void acceptsAChangeIfABeanIsAProxyOfAnInterface() {
    assertEquals(List.of(), namedAfter(Proxied.class, List.of()));
  }
}
