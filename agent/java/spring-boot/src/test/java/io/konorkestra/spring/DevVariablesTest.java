package io.konorkestra.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.konorkestra.TestKonor;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.Environment;
import org.springframework.core.env.StandardEnvironment;

class DevVariablesTest {
  /** The checksum of "1". */
  private static final String ONE = "6b86b273";

  static class Application {}

  private static ConfigurableApplicationContext start(String... properties) {
    StandardEnvironment environment = new StandardEnvironment() {
      @Override
      public Map<String, Object> getSystemEnvironment() {
        return Map.of(
            "SHOP_LIMIT", "1", "KONOR_DEV_ENTRY_SHOP_LIMIT", ONE,
            "SHOP_SHELL", "1", "KONOR_DEV_ENTRY_SHOP_SHELL", ONE + ":db:5432",
            "SHOP_SCRIPT", "7", "KONOR_DEV_ENTRY_SHOP_SCRIPT", ONE);
      }
    };
    return new SpringApplicationBuilder(Application.class).web(WebApplicationType.NONE).environment(environment)
        .properties("spring.main.banner-mode=off").properties(properties).run();
  }

  @Test
  void onlyTheUsersOwnVariablesOverrideTheGroup() {
    try (var context = start("konorkestra.group=shop", "konorkestra.test=true")) {
      Environment environment = context.getEnvironment();
      assertNull(environment.getProperty("shop.limit"));
      context.getBean(TestKonor.class).push(Map.of("shop.limit", 2, "shop.shell", 2, "shop.script", 2));
      assertEquals("2 db:5432 7", environment.resolvePlaceholders("${shop.limit} ${shop.shell} ${shop.script}"));
      assertEquals("1", environment.resolvePlaceholders("${SHOP_LIMIT}"));
    }
  }

  @Test
  void anApplicationWithoutAGroupKeepsTheVariables() {
    try (var context = start()) {
      assertEquals("1", context.getEnvironment().getProperty("shop.limit"));
    }
  }
}
