package io.konorkestra.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.konorkestra.TestKonor;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.env.Environment;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;

class NextStartTest {
  static class Tasks {
    @Value("#{batch.size}") int size;

    @Scheduled(cron = "${cron:-}", zone = "${zone:}")
    @Scheduled(fixedRateString = "${rate:60000}")
    @Scheduled(fixedRateString = "#{@pause.size + 60000}")
    @Scheduled(cron = "#{@'report-io.konorkestra.spring.NextStartTest$Report'.cron}")
    @Scheduled(fixedRateString = "#{@fixed.size + 60000}")
    void run() {}
  }

  @ConfigurationProperties("report")
  record Report(@DefaultValue("-") String cron) {}

  public static class Fixed extends IndirectCopiesTest.Sized {
    Fixed(int size) {
      setSize(size);
    }
  }

  @EnableScheduling
  @EnableConfigurationProperties(Report.class)
  static class Application {
    @Bean
    @ConfigurationProperties("fixed")
    Fixed fixed() {
      return new Fixed(0);
    }

    @Bean
    @ConfigurationProperties("batch")
    IndirectCopiesTest.Sized batch() {
      return new IndirectCopiesTest.Sized();
    }

    @Bean
    @ConfigurationProperties("pause")
    IndirectCopiesTest.Sized pause() {
      return new IndirectCopiesTest.Sized();
    }

    @Bean
    Tasks tasks(Environment environment) {
      environment.getProperty("workers", int.class, 1);
      environment.getProperty("timeout", Duration.class);
      if (environment.containsProperty("absent")) environment.getProperty("unread", int.class);
      return new Tasks();
    }

    @Bean
    @Lazy
    Object listener(@Value("${ports}") List<Integer> ports) {
      return new Object();
    }
  }

  private static ConfigurableApplicationContext start() {
    return new SpringApplicationBuilder(Application.class).web(WebApplicationType.NONE)
        .run("--konorkestra.test=true", "--spring.main.banner-mode=off", "--logging.level.root=WARN");
  }

  private static ConfigurableApplicationContext context;
  private static TestKonor konor;

  @BeforeAll
  static void open() {
    context = start();
    konor = context.getBean(TestKonor.class);
  }

  @AfterAll
  static void close() {
    context.close();
  }

  @Test
  void namesPropertiesThatAnExpressionCopies() {
    assertNull(konor.push(Map.of("batch.size", 2, "pause.size", 2)).reason());
    assertEquals(List.of("batch.size", "pause.size"), konor.restartRequired());
  }

  @Test
  void rejectsAnInvalidSchedule() {
    for (String[] bad : new String[][] {{"cron", "0 * * * *"}, {"rate", "soon"}, {"rate", "0"}, {"rate", ""}})
      assertEquals(bad[0] + " is invalid for a @Scheduled of bean tasks", konor.prepare(Map.of(bad[0], bad[1])).reason());
    assertNull(konor.prepare(Map.of("cron", "@daily", "zone", "UTC", "rate", "PT5S")).reason());
  }

  @Test
  void rejectsAnInvalidScheduleFromABean() {
    assertEquals("report.cron is invalid for a @Scheduled of bean tasks", konor.prepare(Map.of("report.cron", "soon")).reason());
    assertEquals("pause.size is invalid for a @Scheduled of bean tasks", konor.prepare(Map.of("pause.size", -60000)).reason());
    try (ConfigurableApplicationContext own = start()) {
      TestKonor client = own.getBean(TestKonor.class);
      assertNull(client.push(Map.of("report.cron", "@daily", "fixed.size", 1)).reason());
      assertEquals("fixed.size is invalid for a @Scheduled of bean tasks", client.push(Map.of("fixed.size", -60000)).reason());
      assertEquals(1, own.getBean(Fixed.class).getSize());
    }
  }

  @Test
  void rejectsAValueThatStartupCodeCannotConvert() {
    assertEquals("workers cannot be converted to Integer for a getProperty call", konor.prepare(Map.of("workers", "x")).reason());
    assertEquals("timeout cannot be converted to Duration for a getProperty call", konor.prepare(Map.of("timeout", "x")).reason());
    assertNull(konor.prepare(Map.of("workers", 2, "timeout", "5s", "unread", "x")).reason());
  }

  @Test
  void explainsHowToWriteAList() {
    try (ConfigurableApplicationContext own = start()) {
      TestKonor client = own.getBean(TestKonor.class);
      assertNull(client.push(Map.of("ports", "1,2")).reason());
      assertEquals("ports cannot be resolved for a @Value of bean listener. Write the list as one string with commas",
          client.push(Map.of("ports", List.of(1, 2))).reason());
    }
  }
}
