package io.konorkestra.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.konorkestra.TestKonor;
import io.konorkestra.unscanned.Unscanned;
import java.net.URL;
import java.security.Principal;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Import;

public class OtherPackagesTest {
  /** Principal stands for the interface of a library. */
  @ConfigurationProperties("app")
  public static class Settings implements Principal {
    private String constructed;
    private String lazy;
    private String live;
    private String name;

    public String getConstructed() {
      return constructed;
    }

    public void setConstructed(String constructed) {
      this.constructed = constructed;
    }

    public String getLazy() {
      return lazy;
    }

    public void setLazy(String lazy) {
      this.lazy = lazy;
    }

    public String getLive() {
      return live;
    }

    public void setLive(String live) {
      this.live = live;
    }

    public String getName() {
      return name;
    }

    public void setName(String name) {
      this.name = name;
    }
  }

  @ConfigurationProperties("passed")
  record Passed(String first, String once, String trimmed) {}

  @EnableConfigurationProperties({Settings.class, Passed.class})
  @Import(Unscanned.Client.class)
  static class Application {
    String handle(Passed passed) {
      return Unscanned.Texts.first(passed.first()) + Unscanned.Texts.once(() -> passed.once()) + Unscanned.Texts.trim(passed.trimmed());
    }
  }

  private ConfigurableApplicationContext context;

  @BeforeEach
  void start() {
    context = new SpringApplicationBuilder(Application.class).web(WebApplicationType.NONE)
        .run("--konorkestra.test=true", "--spring.main.banner-mode=off", "--logging.level.root=WARN");
  }

  @AfterEach
  void stop() {
    context.close();
  }

  private List<String> namedOf(String... keys) {
    Map<String, Object> values = new HashMap<>();
    for (String key : keys) values.put(key, 7);
    TestKonor konor = context.getBean(TestKonor.class);
    assertNull(konor.push(values).reason());
    return konor.restartRequired();
  }

  @Test
  void inspectsOtherPackagesOfTheSameJar() {
    assertEquals(List.of("app.constructed", "app.lazy", "passed.first", "passed.once"),
        namedOf("app.constructed", "app.lazy", "app.live", "passed.first", "passed.once", "passed.trimmed"));
  }

  @Test
  void inspectsAClassOfAnotherJarThatRefersToTheApplication() {
    context.getBeanFactory().setBeanClassLoader(new ClassLoader(getClass().getClassLoader()) {
      @Override
      public URL getResource(String name) {
        URL found = super.getResource(name);
        try {
          // The same file under another root.
          return name.contains("/unscanned/") ? new URL(found.toString().replace("/test-classes/", "/test-classes//")) : found;
        } catch (java.net.MalformedURLException impossible) {
          throw new AssertionError(impossible);
        }
      }
    });
    assertEquals(List.of("app.constructed", "app.lazy"), namedOf("app.constructed", "app.lazy", "app.live", "passed.trimmed"));
  }

  @Test
  void namesAGetterThatALibraryDeclares() {
    assertEquals(List.of("app.name"), namedOf("app.name", "app.live"));
  }
}
