package io.konorkestra.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.konorkestra.Konor;
import io.konorkestra.TestKonor;
import jakarta.validation.constraints.Max;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.validation.annotation.Validated;

class StarterTest {
  @ConfigurationProperties("billing")
  @Validated
  record Limits(@DefaultValue("100") @Max(10_000) int rateLimit, @DefaultValue("2s") Duration timeout) {
    Limits {
      if (rateLimit == 13) throw new IllegalArgumentException("nobody wants thirteen");
    }
  }

  @ConfigurationProperties("mail")
  public static class Mail {
    private String host = "localhost";
    private final Map<String, Integer> weights = new HashMap<>();
    private final Retry retry = new Retry();

    public String getHost() {
      return host;
    }

    public void setHost(String host) {
      this.host = host;
    }

    public Map<String, Integer> getWeights() {
      return weights;
    }

    public Retry getRetry() {
      return retry;
    }
  }

  public static class Retry {
    private int count = 3;

    public int getCount() {
      return count;
    }

    public void setCount(int count) {
      this.count = count;
    }
  }

  /** As connection pools are: not everything can be set while it runs. */
  public static class Pool {
    private static int made;
    private String address;
    private int size = 1;

    public Pool() {}

    /** Spring could call this one, with the pool that there is; it would open its connections a second time. */
    public Pool(Pool like) {
      made++;
    }

    public void setAddress(String address) {
      if (this.address != null) throw new IllegalStateException("the pool has its address");
      this.address = address;
    }

    public void setSize(int size) {
      if (size > 50) throw new IllegalStateException("the pool does not grow that far");
      this.size = size;
    }
  }

  /** Only the application's own method can make one. */
  public static class Gate {
    private final String name;
    private int width = 1;

    Gate(String name) {
      this.name = name;
    }

    public void setWidth(int width) {
      if (width > 50) throw new IllegalStateException("the " + name + " gate does not open that far");
      this.width = width;
    }
  }

  @Configuration(proxyBeanMethods = false)
  @EnableConfigurationProperties({Limits.class, Mail.class})
  static class Application {
    @Bean
    @ConfigurationProperties("pool")
    Pool pool() {
      return new Pool();
    }

    @Bean
    @ConfigurationProperties("gate")
    Gate gate(Mail mail) {
      return new Gate(mail.getHost());
    }
  }

  private ConfigurableApplicationContext context;
  private TestKonor konor;

  @BeforeEach
  void start() {
    SpringApplication application = new SpringApplication(Application.class);
    application.setWebApplicationType(WebApplicationType.NONE);
    application.setDefaultProperties(Map.of("mail.retry.count", "${retries:3}", "pool.address", "db", "spring.main.banner-mode", "off"));
    context = application.run("--konorkestra.test=true", "--spring.main.log-startup-info=false");
    konor = context.getBean(TestKonor.class);
  }

  @AfterEach
  void stop() {
    context.close();
  }

  @Test
  void aChangeIsInPlaceWhenListenersHearOfIt() {
    ObjectProvider<Limits> limits = context.getBeanProvider(Limits.class);
    Mail mail = context.getBean(Mail.class);
    assertEquals(new Limits(100, Duration.ofSeconds(2)), limits.getObject());
    List<String> heard = new ArrayList<>();
    context.getBean(Konor.class).onChange(change -> heard.add(context.getEnvironment().getProperty("billing.rate-limit")
        + " " + limits.getObject().rateLimit() + " " + mail.getHost()));

    assertTrue(konor.push(Map.of(
        "billing.rate-limit", 250, "mail", Map.of("host", "mx", "weights", Map.of("a", 1, "B_b", 2)), "retries", 5)).ok());
    assertEquals(List.of("250 250 mx"), heard);
    assertEquals(Map.of("a", 1, "B_b", 2), mail.getWeights());
    assertEquals(5, mail.getRetry().getCount(), "made of the group's value in a property of the application");
    assertSame(limits.getObject(), limits.getObject());

    assertTrue(konor.push(Map.of("mail", Map.of("weights", Map.of("a", 3)))).ok());
    assertEquals(100, limits.getObject().rateLimit(), "what is gone has its default again");
    assertEquals("localhost", mail.getHost());
    assertEquals(Map.of("a", 3), mail.getWeights());
    assertEquals(3, mail.getRetry().getCount());
  }

  @Test
  void whatDoesNotFitIsRefusedWithoutItsValueAndChangesNothing() {
    Map<String, Object> good = Map.of("billing.rate-limit", 7, "mail.host", "mx");
    konor.push(good);
    assertEquals("billing.rate-limit cannot be converted to int", konor.prepare(Map.of("billing.rate-limit", "secret")).reason());
    Map<String, Object> bad = Map.of("billing.rate-limit", 20_000, "mail.host", "other");
    assertEquals("billing.rate-limit: must be less than or equal to 10000", konor.prepare(bad).reason());
    assertEquals("billing: nobody wants thirteen", konor.prepare(Map.of("billing.rate-limit", 13)).reason());
    assertEquals("billing.rate-limit: must be less than or equal to 10000", konor.push(bad).reason());
    assertEquals(7, context.getBean(Limits.class).rateLimit());
    assertEquals("mx", context.getBean(Mail.class).getHost());
    assertEquals("mx", context.getEnvironment().getProperty("mail.host"));
  }

  @Test
  void onlySettersOfWhatChangedAreCalled() {
    Pool pool = context.getBean(Pool.class);
    assertTrue(konor.push(Map.of("pool.size", 20)).ok());
    assertEquals(20, pool.size);
    assertEquals("pool: the pool does not grow that far", konor.prepare(Map.of("pool.size", 51)).reason());
    assertTrue(konor.push(Map.of("pool.address", "other", "pool.size", 30)).ok());
    assertEquals(List.of("pool.address"), konor.restartRequired());
    assertEquals(30, pool.size);
    assertTrue(konor.push(Map.of()).ok());
    assertEquals(List.of(), konor.restartRequired());
    assertEquals(1, pool.size);
    assertEquals("db", pool.address);
    assertEquals(0, Pool.made);
  }

  @Test
  void whatCannotBeMadeAgainIsBoundAsItIs() {
    Gate gate = context.getBean(Gate.class);
    assertTrue(konor.push(Map.of("gate.width", 20)).ok());
    assertEquals(20, gate.width);
    assertEquals("gate: the localhost gate does not open that far", konor.push(Map.of("gate.width", 51, "mail.host", "mx")).reason());
    assertEquals("localhost", context.getBean(Mail.class).getHost());
    assertEquals("20", context.getEnvironment().getProperty("gate.width"));
  }
}
