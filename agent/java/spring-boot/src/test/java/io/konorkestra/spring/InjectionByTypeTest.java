package io.konorkestra.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.util.ClassUtils;

/** Finds the starter's beans by comparing an application with and without it. */
class InjectionByTypeTest {
  @EnableAutoConfiguration
  static class Application {}

  static class Injected {
    @Autowired
    Map<String, Object> beans;
  }

  @Test
  void noBeanCompetesInAServletApplication() {
    assertNoBeanCompetes("servlet");
  }

  @Test
  void noBeanCompetesInAReactiveApplication() {
    assertNoBeanCompetes("reactive");
  }

  private static void assertNoBeanCompetes(String type) {
    try (ConfigurableApplicationContext without = start(type, false); ConfigurableApplicationContext with = start(type, true)) {
      assertTrue(with.containsBean("konorkestraRequestCounter"));
      Set<String> added = new TreeSet<>();
      with.getBeanFactory().createBean(Injected.class).beans.forEach((name, bean) -> {
        boolean hasSupertype = bean.getClass().getSuperclass() != Object.class || ClassUtils.getAllInterfaces(bean).length > 0;
        if (!without.containsBean(name) && (hasSupertype || !bean.getClass().getName().startsWith("io.konorkestra."))) added.add(name);
      });
      // The application injects the client, and Actuator injects the other two.
      assertEquals(Set.of("konor", "konorkestraHealthIndicator", "konorkestraMetrics"), added);
      added.remove("konor");
      for (String name : added) assertTrue(with.getBeanFactory().getBeanDefinition(name).isFallback(), name);
    }
  }

  private static ConfigurableApplicationContext start(String type, boolean hasStarter) {
    return new SpringApplicationBuilder(Application.class).run("--spring.main.web-application-type=" + type, "--konorkestra.test=" + hasStarter,
        "--spring.main.banner-mode=off", "--logging.level.root=off", "--server.port=0", "--server.address=127.0.0.1", "--server.shutdown=immediate");
  }
}
