package io.konorkestra.spring;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;

import io.konorkestra.TestKonor;
import jakarta.validation.Valid;
import jakarta.validation.constraints.Max;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.DayOfWeek;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.env.YamlPropertySourceLoader;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.SimpleCommandLinePropertySource;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.core.io.ByteArrayResource;
import org.springframework.util.unit.DataSize;
import org.springframework.validation.annotation.Validated;
import org.yaml.snakeyaml.Yaml;

/** Compares a group with Spring's YAML loader, for each kind of target type. */
class TargetTypesTest {
  record Pool(@Max(9) int maxSize, Duration idle) {}

  record Host(String clientId, Set<String> include, @Valid Pool pool, Map<String, String> tags, Map<String, Pool> pools, Map<String, Object> extras) {}

  /** Spring can also convert a string to this type. */
  record Label(String text) {}

  record Targets(Host object, List<Host> list, Map<String, @Valid Host> objects, Map<String, Label> labels, Map<String, String> strings,
      Map<String, Integer> numbers, Map<String, Duration> durations, Map<String, DataSize> sizes, Map<String, URI> uris,
      Map<String, List<String>> lists, Map<String, List<Host>> objectLists, Map<String, Map<String, String>> maps,
      Map<String, Map<String, Pool>> objectMaps, Map<String, Map<String, List<String>>> listMaps, Map<String, Map<String, Object>> untypedMaps,
      Properties properties, Map<String, Properties> propertyMaps, Map<String, Object> untyped, Map<DayOfWeek, @Valid Pool> byEnum,
      Map<Integer, Pool> byNumber, Map<String, Map<String, Duration>> durationMaps) {}

  static class Holder {
    private final Map<DayOfWeek, Pool> days = new EnumMap<>(Map.of(DayOfWeek.SUNDAY, new Pool(9, null)));
    @Valid
    private Targets targets;

    public Map<DayOfWeek, Pool> getDays() {
      return days;
    }

    public Targets getTargets() {
      return targets;
    }

    public void setTargets(Targets targets) {
      this.targets = targets;
    }
  }

  @Validated
  @ConfigurationProperties("app")
  static class Lenient extends Holder {}

  @ConfigurationProperties(prefix = "strict", ignoreUnknownFields = false)
  static class Strict extends Holder {}

  @EnableConfigurationProperties({Lenient.class, Strict.class})
  static class Application {}

  /** Each revision has another number for {@code #}. For a key that Spring would lose, the equivalent file follows {@code =>}. */
  private static final List<String> ROWS = List.of(
      "object: { pool.max-size: #, tags.a.b: x }",
      "object: { pools.main: { max_size: # } }",
      "list: [{ pool.maxSize: #, pools: { main.idle: 2s } }]",
      "objects: { readiness.include: db#, google.clientId: id }",
      "objects: { readiness.include: [db#, ping] }",
      "objects: { eu.pool.max-size: #, eu.tags.a: b, us: { client-id: x } }",
      "objects: { eu.pool: { max-size: # }, eu.pools: { main.idle: 2s } }",
      "objects: { '[eu.example]': { pool.max-size: # } }",
      "labels: { en.text: hello# }",
      "strings: { a.b: x#, c: { d.e: y } }",
      "numbers: { a.b: 1# }",
      "lists: { a.b: [x#, y], c.d: 'p,q' }",
      "object-lists: { a.b: [{ pool.max-size: # }] }",
      "maps: { a.b: x#, a.c.d: y }",
      "object-maps: { a.b.max-size: #, c.d: { idle: 2s } }",
      "untyped-maps: { a.b: x# }",
      "properties: { a.b: x# }",
      "property-maps: { a.b: x# }",
      "durations: { api.example.com: 1#s, local: 1s } => durations: { '[api.example.com]': 1#s, local: 1s }",
      "sizes: { a.b: 1#MB } => sizes: { '[a.b]': 1#MB }",
      "uris: { a.b: /v# } => uris: { '[a.b]': /v# }",
      "objects: { eu.example: { pool.max-size: # } } => objects: { '[eu.example]': { pool.max-size: # } }",
      "objects: { eu.example: { pools: { a.idle: 1#s } } } => objects: { '[eu.example]': { pools: { a.idle: 1#s } } }",
      "maps: { a.b: { c.d: x# } } => maps: { a.b.c.d: x#, '[a.b]': { c.d: x# } }",
      "strings: { a.b: { c.d: x# } }",
      "untyped: { eu.example: { pool.size: # } } => untyped: { eu.example.pool.size: #, '[eu.example]': { '[pool.size]': # } }",
      "untyped: { a.b: { c.d: [x#], e: y } } => untyped: { a.b: { c.d: [x#], e: y }, '[a.b]': { '[c.d]': [x#], e: y } }",
      "objects: { eu.example: { extras.a: x# } } => objects: { '[eu.example]': { extras.a: x# } }",
      "untyped: { a.b: x#, c.d: [y] } => untyped: { a.b: x#, '[a.b]': x#, c.d: [y], '[c.d]': [y] }");

  /** These rows need the target type, which a direct Binder does not reveal. */
  private static final List<String> ROWS_OF_BEANS =
      List.of("by-enum: { monday.max-size: # }", "by-number: { 404.max-size: #, '500': { idle: 1s } }", "list-maps: { a.b: [x#] }");

  @TestFactory
  Stream<DynamicTest> bindsAsFromAFileAtTheStartAndOnAChange() {
    return Stream.concat(ROWS.stream(), ROWS_OF_BEANS.stream()).map(row -> DynamicTest.dynamicTest(row, () -> assertAll(row, () -> {
      String[] forms = row.split(" => ");
      try (ConfigurableApplicationContext context = start(yamlOf(forms[0], 1))) {
        for (int revision = 1; revision <= 2; revision++) {
          if (revision > 1) assertEquals(null, push(context, yamlOf(forms[0], revision)));
          Targets expected = fromFile(yamlOf(forms[forms.length - 1], revision));
          assertEquals(expected, context.getBean(Lenient.class).getTargets(), "bean");
          assertEquals(expected, context.getBean(Strict.class).getTargets(), "strict bean");
          if (ROWS.contains(row)) assertEquals(expected, Binder.get(context.getEnvironment()).bind("app.targets", Targets.class).get(), "Binder");
        }
      }
    })));
  }

  @TestFactory
  Stream<DynamicTest> bindsADottedKeyWhosePathIsOverridden() {
    // Each row has the group, the variable or argument that is set to 7, and the equivalent file.
    return Stream.of(
        "objects: { google.client-id: dev# } | APP_TARGETS_OBJECTS_GOOGLE_CLIENTID | objects: { google.client-id: 7 }",
        "objects: { google.clientId: dev# } | APP_TARGETS_OBJECTS_GOOGLE_CLIENT_ID | objects: { google.client-id: 7 }",
        "objects: { eu.pool.max_size: # } | --app.targets.objects.eu.pool.max-size | objects: { eu.pool.max-size: 7 }",
        "labels: { en.text: x# } | APP_TARGETS_LABELS_EN_TEXT | labels: { en.text: 7 }",
        "strings: { a.b: x# } | APP_TARGETS_STRINGS_A_B | strings: { a.b: 7 }",
        "maps: { a.b: x# } | APP_TARGETS_MAPS_A_B | maps: { a.b: 7 }",
        "durations: { a.b: 1#s } | --app.targets.durations[a.b] | durations: { '[a.b]': 7 }",
        "durations: { a.b: 1#s } | --app.targets.durations.a.b | durations: { '[a.b]': 1#s }"
    ).map(row -> DynamicTest.dynamicTest(row, () -> assertAll(row, () -> {
      String[] parts = row.split(" \\| ");
      try (ConfigurableApplicationContext context = start(yamlOf(parts[0], 1), overriding(parts[1]))) {
        for (int revision = 1; revision <= 2; revision++) {
          if (revision > 1) assertEquals(null, push(context, yamlOf(parts[0], revision)));
          Targets expected = fromFile(yamlOf(parts[2], revision));
          assertEquals(expected, context.getBean(Lenient.class).getTargets(), "bean");
          assertEquals(expected, Binder.get(context.getEnvironment()).bind("app.targets", Targets.class).get(), "Binder");
        }
      }
    })));
  }

  @Test
  void dottedEntriesKeepTheirWrittenOrder() {
    String row = "untyped: { a.b: x, c.d: { e: y }, f.g: z }, duration-maps: { a.b: { c.d: 1s, e: 2s } }";
    try (ConfigurableApplicationContext context = start(yamlOf(row, 1))) {
      Targets direct = Binder.get(context.getEnvironment()).bind("app.targets", Targets.class).get();
      for (Targets targets : List.of(context.getBean(Lenient.class).getTargets(), direct)) assertAll(
          () -> assertEquals(List.of("a", "c", "f", "a.b", "c.d", "f.g"), List.copyOf(targets.untyped().keySet())),
          () -> assertEquals(List.of("c.d", "e"), List.copyOf(targets.durationMaps().get("a.b").keySet())));
    }
  }

  @Test
  void rejectsInvalidValuesInEitherSpelling() {
    try (ConfigurableApplicationContext context = start("{}")) {
      for (String row : List.of("durations: { a.b: soon }", "durations: { a.b: true }", "objects: { eu.pool.max-size: many }",
          "objects: { eu.example: { pool.max-size: many } }", "objects: { '[a.b]': text }", "by-enum: { someday.max-size: 1 }",
          "objects: { eu.pool.max-size: 10 }", "objects: { eu.example: { pool.max-size: 10 } }", "by-enum: { monday.max-size: 10 }"))
        assertNotNull(push(context, "app: { targets: { " + row + " } }"), row);
    }
  }

  @Test
  void onlyAStrictBeanRejectsAnUnknownField() {
    try (ConfigurableApplicationContext context = start("{}")) {
      String value = ": { targets: { objects: { eu.client-id: x, eu.typo: y } } }";
      assertEquals(null, push(context, "app" + value));
      assertNotNull(push(context, "strict" + value));
    }
  }

  @Test
  void aMapWithoutASetterKeepsItsDefaults() {
    try (ConfigurableApplicationContext context = start("app: { days: { monday.max-size: 1 } }")) {
      assertEquals(Map.of(DayOfWeek.MONDAY, new Pool(1, null), DayOfWeek.SUNDAY, new Pool(9, null)), context.getBean(Lenient.class).getDays());
    }
  }

  private static String yamlOf(String row, int revision) {
    return "{ app: { targets: { %1$s } }, strict: { targets: { %1$s } } }".formatted(row.replace("#", String.valueOf(revision)));
  }

  private static Targets fromFile(String yaml) throws IOException {
    ByteArrayResource file = new ByteArrayResource(yaml.getBytes(StandardCharsets.UTF_8));
    return new Binder(ConfigurationPropertySources.from(new YamlPropertySourceLoader().load("file", file))).bind("app.targets", Targets.class).get();
  }

  /** Returns the reason for a rejection, or null. */
  private static String push(ConfigurableApplicationContext context, String yaml) {
    return context.getBean(TestKonor.class).push(new Yaml().<Map<String, Object>>load(yaml)).reason();
  }

  private static StandardEnvironment overriding(String name) {
    StandardEnvironment environment = new StandardEnvironment();
    environment.getPropertySources().addFirst(name.startsWith("--")
        ? new SimpleCommandLinePropertySource(name + "=7")
        : new SystemEnvironmentPropertySource(StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME, Map.of(name, "7")));
    return environment;
  }

  private static ConfigurableApplicationContext start(String yaml) {
    return start(yaml, null);
  }

  private static ConfigurableApplicationContext start(String yaml, StandardEnvironment environment) {
    return new SpringApplicationBuilder(Application.class).web(WebApplicationType.NONE).environment(environment)
        .initializers(context -> ((GroupPropertySource) context.getEnvironment().getPropertySources().get(GroupPropertySource.NAME))
            .replace(FlatProperties.of(new Yaml().load(yaml), "")))
        .run("--konorkestra.test=true", "--konorkestra.analyze-code=false", "--spring.main.banner-mode=off", "--logging.level.root=off");
  }
}
