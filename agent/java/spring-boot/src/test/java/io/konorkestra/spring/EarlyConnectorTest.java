package io.konorkestra.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.konorkestra.TestKonor;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.annotation.Order;
import org.springframework.core.env.MapPropertySource;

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

  private static void startWithoutAgent(Path folder, boolean require) {
    try (ConfigurableApplicationContext context = new SpringApplicationBuilder(Object.class).web(WebApplicationType.NONE)
        .initializers(new TestMode()).run("--konorkestra.group=g", "--konorkestra.process=p", "--logging.level.root=WARN",
            "--konorkestra.socket=" + folder.resolve("none"), "--konorkestra.connect-timeout=10ms", "--konorkestra.require=" + require)) {
      context.getBean(TestKonor.class).push(Map.of("size", 2));
      assertEquals("2", context.getEnvironment().getProperty("size"));
    }
  }
}
