package io.konorkestra.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;

import io.konorkestra.TestKonor;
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

class StaticHoldersTest {
  static class Holder {
    static String url;

    static void hold(String value) {
      url = value;
    }
  }

  public static class Nested {
    public void setUrl(String url) {
      Holder.hold(url);
    }

    public String getUrl() {
      return Holder.url;
    }
  }

  @ConfigurationProperties("held")
  public static class Held extends IndirectCopiesTest.Sized {
    static final Map<String, String> TABLE = new HashMap<>();
    static Held instance;
    static String text;
    private final Nested nested = new Nested();

    Held() {
      instance = this;
    }

    public String getText() {
      return text;
    }

    public void setText(String value) {
      text = value;
    }

    public Map<String, String> getTable() {
      return TABLE;
    }

    public Nested getNested() {
      return nested;
    }
  }

  @ConfigurationProperties("other")
  public static class Other {
    public Map<String, String> getTable() {
      return Held.TABLE;
    }
  }

  @EnableConfigurationProperties({Held.class, Other.class})
  static class Application {}

  private ConfigurableApplicationContext context;
  private TestKonor konor;

  @BeforeEach
  void start() {
    Held.TABLE.clear();
    context = new SpringApplicationBuilder(Application.class).web(WebApplicationType.NONE)
        .run("--konorkestra.test=true", "--spring.main.banner-mode=off", "--logging.level.root=WARN");
    konor = context.getBean(TestKonor.class);
    assertNull(konor.push(values("old", 1)).reason());
  }

  @AfterEach
  void stop() {
    context.close();
  }

  private static Map<String, Object> values(String text, Object size) {
    return Map.of("held.text", text, "held.nested.url", text, "held.table.a", text, "held.size", size);
  }

  private void expect(String text, int size) {
    assertEquals(List.of(text, text, Map.of("a", text), size), List.of(Held.text, Holder.url, Held.TABLE, Held.instance.getSize()));
    assertSame(context.getBean(Held.class), Held.instance);
  }

  @Test
  void aListenersRejectionChangesNoStaticField() {
    konor.onPrepare(change -> {
      throw new IllegalStateException("veto");
    });
    assertFalse(konor.push(values("bad", 2)).ok());
    expect("old", 1);
  }

  @Test
  void anInvalidValueChangesNoStaticField() {
    assertFalse(konor.push(values("bad", "five")).ok());
    expect("old", 1);
  }

  @Test
  void twoBeansFillOneStaticMap() {
    assertNull(konor.push(Map.of("held.table.a", "new", "other.table.b", "new")).reason());
    assertEquals(Map.of("a", "new", "b", "new"), Held.TABLE);
  }

  @Test
  void anAcceptedValueReachesStaticFields() {
    assertNull(konor.push(values("new", 2)).reason());
    expect("new", 2);
    assertEquals(List.of(), konor.restartRequired());
  }
}
