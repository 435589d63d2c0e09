package io.konorkestra.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.konorkestra.TestKonor;
import jakarta.annotation.PostConstruct;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.annotation.Scope;
import org.springframework.core.env.Environment;

class RestartRequiredTest {
  @ConfigurationProperties("held")
  record Held(int size) {}

  @ConfigurationProperties("provided")
  record Provided(int size, int copied) {}

  @ConfigurationProperties("shop")
  public static class Shop {
    private String title;
    private int threads;

    public String getTitle() {
      return title;
    }

    public void setTitle(String title) {
      if (title != null && title.startsWith("bad")) throw new IllegalArgumentException("'" + title + "' is invalid");
      this.title = title;
    }

    public int getThreads() {
      return threads;
    }

    public void setThreads(int threads) {
      this.threads = threads;
    }
  }

  interface Sized {
    int size();
  }

  static class Service implements Sized {
    @Value("${field.max-size:1}") int field;
    @Value("#{${spel:1} * 2}") int doubled;
    @Value("#{environment['indirect'] ?: 1}") int indirect;
    @Value("${outer:${inner:1}}") int nested;
    @Value("${ports:1,2}") List<Integer> ports;
    final Shop shop;
    int threads;

    Service(@Value("${constructor:1s}") Duration timeout, Shop shop, Held held, ObjectProvider<Provided> provided,
        Environment environment) {
      this.shop = shop;
      threads = provided.getObject().copied();
      environment.getProperty("at-start");
      Binder.get(environment).bind("routes", Bindable.mapOf(String.class, String.class));
    }

    @Value("${setter:1}")
    void setLimit(int limit) {}

    @PostConstruct
    void start() {
      Sized sized = this;
      threads += sized.size();
    }

    @Override
    public int size() {
      return shop.getThreads();
    }

    String handle() {
      return shop.getTitle();
    }
  }

  @Configuration(proxyBeanMethods = false)
  @EnableAutoConfiguration
  @EnableConfigurationProperties({Held.class, Provided.class, Shop.class})
  @Import(Service.class)
  static class Application {
    @Bean
    Object eager(@Value("${parameter:1}") int parameter) {
      return new Object();
    }

    @Bean
    @Lazy
    Object lazy(@Value("${lazy:1}") int lazy) {
      return new Object();
    }

    @Bean
    @Scope("prototype")
    Object prototype(@Value("${${choice:present}}") int chosen) {
      return new Object();
    }

    @Bean
    @ConditionalOnProperty("feature.enabled")
    Object feature(@Value("${disabled:1}") int unused) {
      return new Object();
    }
  }

  private static ConfigurableApplicationContext context;
  private static TestKonor konor;

  @BeforeAll
  static void start() {
    SpringApplication application = new SpringApplication(Application.class);
    application.setDefaultProperties(
        Map.of("server.port", "${http-port:0}", "server.address", "127.0.0.1", "present", 1, "logging.level.root", "WARN"));
    context = application.run("--konorkestra.test=true", "--spring.main.banner-mode=off", "--konorkestra.group=g",
        "--pinned=1", "--hosts=a,b");
    konor = context.getBean(TestKonor.class);
  }

  @AfterAll
  static void stop() {
    context.close();
  }

  @AfterEach
  void restoringTheValuesClearsTheKeys() {
    expect(Map.of());
  }

  private static void expect(Map<String, ?> values, String... restartRequired) {
    assertNull(konor.push(values).reason());
    assertEquals(List.of(restartRequired), konor.restartRequired(), values.toString());
  }

  @Test
  void aChildContextUsesTheValuesOfItsParent() {
    try (ConfigurableApplicationContext child = new SpringApplicationBuilder(Object.class).parent(context)
        .web(WebApplicationType.NONE).run("--konorkestra.test=true", "--konorkestra.group=g", "--logging.level.root=WARN")) {
      expect(Map.of("inherited", 2));
      TestApplication.assertReads("2", child.getEnvironment().getProperty("inherited"));
    }
  }

  @Test
  void namesKeysThatWereReadOnce() {
    for (String key : List.of("field.maxSize", "spel", "indirect", "outer", "inner", "ports", "constructor", "setter", "parameter",
        "at-start", "routes.api", "feature.enabled", "held.size", "provided.copied", "shop.threads", "server.port", "http-port",
        "server.tomcat.threads.max", "logging.pattern.console", "pinned"))
      expect(Map.of(key, 7), key);
    expect(Map.of("hosts", List.of("c")), "hosts");
  }

  @Test
  void doesNotNameKeysThatAreInUse() {
    context.getEnvironment().getProperty("per-request");
    context.getBean("prototype");
    expect(Map.of("per-request", 2, "present", 2, "shop.title", "new", "provided.size", 2, "pinned", 1, "disabled", "x",
        "held.unbound", 1, "server.port", 0));
    TestApplication.assertReads("new", context.getBean(Service.class).handle());
  }

  @Test
  void namesAMapOnlyWhileACopiedPartDiffers() {
    expect(Map.of("shop", Map.of("threads", 2)), "shop");
    expect(Map.of("shop", Map.of("threads", 2), "other", 1), "shop");
    expect(Map.of("shop", Map.of("title", "new")));
  }

  @Test
  void aLazyBeanCountsFromItsCreation() {
    expect(Map.of("lazy", 2));
    expect(Map.of());
    context.getBean("lazy");
    expect(Map.of("lazy", 2), "lazy");
  }

  @Test
  void rejectsValuesThatBreakTheNextStartWithoutQuotingThem() {
    for (String key : List.of("field.maxSize", "spel", "indirect", "inner", "ports", "constructor", "setter", "parameter", "lazy",
        "choice", "shop.title", "server.port", "logging.level.demo")) {
      String reason = konor.push(Map.of(key, "badsecret")).reason();
      assertNotNull(reason, key);
      assertFalse(reason.contains("badsecret"), reason);
    }
    assertEquals("parameter cannot be converted to int for a @Value of bean eager", konor.push(Map.of("parameter", 2.5)).reason());
    expect(Map.of("choice", "ttl", "ttl", 1));
    assertEquals("ttl cannot be resolved for a @Value of bean prototype", konor.push(Map.of("choice", "ttl")).reason());
  }

  @Test
  void appliesAndRemovesLogLevels() {
    List<String> loggers = List.of("demo.Mailer", "member", "org.hibernate.SQL");
    expect(Map.of("logging.level.demo.Mailer", "debug", "logging.group.mine", List.of("member"),
        "logging.level", Map.of("mine", "DEBUG", "sql", "DEBUG", "root", "ERROR")));
    for (String logger : loggers) assertTrue(LoggerFactory.getLogger(logger).isDebugEnabled(), logger);
    assertFalse(LoggerFactory.getLogger("other").isWarnEnabled());
    expect(Map.of());
    for (String logger : loggers) assertFalse(LoggerFactory.getLogger(logger).isInfoEnabled(), logger);
    assertTrue(LoggerFactory.getLogger("other").isWarnEnabled());
  }
}
