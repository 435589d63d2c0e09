package io.konorkestra.spring;

import static io.konorkestra.spring.TestApplication.namedOf;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.konorkestra.unscanned.Unscanned;
import java.security.Principal;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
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
    context = TestApplication.start(Application.class);
  }

  @AfterEach
  void stop() {
    context.close();
  }

  @Test
  void inspectsOtherPackagesOfTheSameJar() {
    assertEquals(List.of("app.constructed", "app.lazy", "passed.first", "passed.once"),
        namedOf(context, "app.constructed", "app.lazy", "app.live", "passed.first", "passed.once", "passed.trimmed"));
  }

  @Test
  void namesEachValueThatAnotherJarReceives() {
    TestApplication.moveUnscanned(context);
    assertEquals(List.of("app.constructed", "app.lazy", "passed.first", "passed.once", "passed.trimmed"),
        namedOf(context, "app.constructed", "app.lazy", "app.live", "passed.first", "passed.once", "passed.trimmed"));
  }

  @Test
  void namesAGetterThatALibraryDeclares() {
    assertEquals(List.of("app.name"), namedOf(context, "app.name", "app.live"));
  }
}
