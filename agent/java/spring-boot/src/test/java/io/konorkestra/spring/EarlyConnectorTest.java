package io.konorkestra.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.konorkestra.Konor;
import io.konorkestra.KonorException;
import io.konorkestra.TestKonor;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.annotation.Order;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.StandardEnvironment;

class EarlyConnectorTest {
  /** Adds a property as {@code @DynamicPropertySource} does. */
  @Order(0)
  static class TestMode implements ApplicationContextInitializer<ConfigurableApplicationContext> {
    @Override
    public void initialize(ConfigurableApplicationContext context) {
      context.getEnvironment().getPropertySources().addFirst(new MapPropertySource("late", Map.of("konorkestra.test", true)));
    }
  }

  @Test
  void usesTheSettingsOfAnInitializer(@TempDir Path folder) {
    startWithoutAgent(folder, false);
    startWithoutAgent(folder, true);
  }

  @Test
  void failsWithoutAnAgentUnlessItOptsOut(@TempDir Path folder) {
    String message = assertThrows(KonorException.class, () -> start(folder, new StandardEnvironment())).getMessage();
    for (String part : List.of(folder.resolve("none").toString(), "konor dev", "konorkestra.require=false"))
      assertTrue(message.contains(part), message);
    assertEquals(0, start(folder, new StandardEnvironment(), "konorkestra.require=false"));
  }

  @Test
  void aSpringTestNeedsNoAgentUnlessItOptsIn(@TempDir Path folder) {
    assertEquals(0, start(folder, environmentOfTest()));
    assertThrows(KonorException.class, () -> start(folder, environmentOfTest(), "konorkestra.require=true"));
  }

  /** Spring Boot's context loader adds this source for every test and slice. */
  private static StandardEnvironment environmentOfTest() {
    StandardEnvironment environment = new StandardEnvironment();
    environment.getPropertySources().addFirst(new MapPropertySource("Inlined Test Properties", Map.of()));
    return environment;
  }

  /** Returns the revision that the application starts with. */
  private static long start(Path folder, StandardEnvironment environment, String... properties) {
    try (ConfigurableApplicationContext context = new SpringApplicationBuilder(Object.class).web(WebApplicationType.NONE)
        .environment(environment).properties(properties).run("--konorkestra.group=g", "--konorkestra.process=p",
            "--logging.level.root=OFF", "--konorkestra.socket=" + folder.resolve("none"), "--konorkestra.connect-timeout=10ms")) {
      return context.getBean(Konor.class).snapshot().revision();
    }
  }

  private static void startWithoutAgent(Path folder, boolean require) {
    try (ConfigurableApplicationContext context = new SpringApplicationBuilder(Object.class).web(WebApplicationType.NONE)
        .initializers(new TestMode()).run("--konorkestra.group=g", "--konorkestra.process=p", "--logging.level.root=WARN",
            "--konorkestra.socket=" + folder.resolve("none"), "--konorkestra.connect-timeout=10ms", "--konorkestra.require=" + require)) {
      context.getBean(TestKonor.class).push(Map.of("size", 2));
      assertEquals("2", context.getEnvironment().getProperty("size"));
    }
  }
}
