package io.konorkestra.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.konorkestra.TestKonor;
import java.net.MalformedURLException;
import java.net.URI;
import java.net.URL;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;

/** Starts an application without a server, and changes its keys. */
final class TestApplication {
  private TestApplication() {}

  static ConfigurableApplicationContext start(Class<?> application, String... properties) {
    return new SpringApplicationBuilder(application).web(WebApplicationType.NONE).properties(properties)
        .run("--konorkestra.test=true", "--spring.main.banner-mode=off", "--logging.level.root=ERROR");
  }

  /** Makes the package {@code unscanned} appear to be in a jar of its own. */
  static void moveUnscanned(ConfigurableApplicationContext context) {
    context.getBeanFactory().setBeanClassLoader(new ClassLoader(TestApplication.class.getClassLoader()) {
      @Override
      public URL getResource(String name) {
        URL found = super.getResource(name);
        try {
          // The same file under another root.
          if (!name.contains("/unscanned/")) return found;
          return URI.create(found.toString().replace("/test-classes/", "/test-classes//")).toURL();
        } catch (MalformedURLException impossible) {
          throw new AssertionError(impossible);
        }
      }
    });
  }

  /** The starter also inspects the test's class. JUnit is a library, so it would seem to keep the value. */
  static void assertReads(String expected, String actual) {
    if (!expected.equals(actual)) throw new AssertionError("expected " + expected + ", but read " + actual);
  }

  /** Returns the keys that need a restart. */
  static List<String> push(ConfigurableApplicationContext context, Map<String, ?> values) {
    TestKonor konor = context.getBean(TestKonor.class);
    assertNull(konor.push(values).reason());
    return konor.restartRequired();
  }

  static List<String> namedOf(ConfigurableApplicationContext context, String... keys) {
    Map<String, Object> values = new HashMap<>();
    for (String key : keys) values.put(key, 7);
    return push(context, values);
  }

  static void expect(ConfigurableApplicationContext context, List<String> named, String... inUse) {
    assertEquals(named, namedOf(context, Stream.concat(named.stream(), Stream.of(inUse)).toArray(String[]::new)));
  }
}
