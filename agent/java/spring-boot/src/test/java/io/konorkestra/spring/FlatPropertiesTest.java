package io.konorkestra.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.env.YamlPropertySourceLoader;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.PropertySource;
import org.springframework.core.io.ByteArrayResource;
import org.yaml.snakeyaml.Yaml;

/** Spring's own YAML loader is the oracle. */
class FlatPropertiesTest {
  private static final List<String> KEYS = List.of("a", "rate_limit", "max-size", "camelCase", "x.y", "404", "[/api/**]", "[p.q]", "m[k]");
  private static final List<Object> LEAVES = List.of(7, true, 1.5, "text", "", List.of(), Map.of());

  record Host(int maxSize) {}

  private static Object valueOf(Random random, int depth, List<String> keys) {
    int kind = depth == 0 ? 0 : random.nextInt(4);
    if (kind == 0) return random.nextInt(8) == 0 ? null : LEAVES.get(random.nextInt(LEAVES.size()));
    if (kind == 1) return Stream.generate(() -> valueOf(random, depth - 1, keys)).limit(1 + random.nextInt(2)).toList();
    Map<String, Object> map = new LinkedHashMap<>();
    for (int left = 3; left > 0; left--) map.put(keys.get(random.nextInt(keys.size())), valueOf(random, depth - 1, keys));
    return map;
  }

  private static EnumerablePropertySource<?> ofSpring(String yaml) throws IOException {
    return (EnumerablePropertySource<?>) new YamlPropertySourceLoader().load("yaml", new ByteArrayResource(yaml.getBytes(StandardCharsets.UTF_8))).get(0);
  }

  private static GroupPropertySource ofGroup(String yaml) {
    return new GroupPropertySource("g", FlatProperties.of(new Yaml().load(yaml), ""));
  }

  private static <T> Map<String, T> bind(PropertySource<?> source, Class<T> type) {
    return new Binder(ConfigurationPropertySources.from(source)).bind("app", Bindable.mapOf(String.class, type)).orElse(Map.of());
  }

  private static String yamlOf(int seed, List<String> keys) {
    Map<String, Object> app = new HashMap<>(Map.of("seed", seed));
    app.put("tree", valueOf(new Random(seed * 7919L), 3, keys));
    return new Yaml().dump(Map.of("app", app));
  }

  @Test
  void bindsRandomTreesAsSpringDoes() throws IOException {
    for (int seed = 0; seed < 300; seed++) {
      String yaml = yamlOf(seed, KEYS);
      EnumerablePropertySource<?> spring = ofSpring(yaml);
      GroupPropertySource group = ofGroup(yaml);
      List<String> names = List.of(group.getPropertyNames());
      assertEquals(List.of(spring.getPropertyNames()), names.stream().filter(name -> !name.contains("[x.y]")).toList(), yaml);
      assertEquals(bind(spring, String.class), bind(group, String.class), yaml);
      if (!names.toString().contains("[x.y]")) assertEquals(bind(spring, Object.class), bind(group, Object.class), yaml);
    }
  }

  @Test
  void resolvesEachNameOfSpringWhateverItsCharacters() throws IOException {
    for (int seed = 0; seed < 100; seed++) {
      String yaml = yamlOf(seed, List.of("a", "x.y", "/api/**", "two words", "[open"));
      EnumerablePropertySource<?> spring = ofSpring(yaml);
      GroupPropertySource group = ofGroup(yaml);
      for (String name : spring.getPropertyNames()) assertEquals(spring.getProperty(name), group.getProperty(name), yaml);
    }
  }

  @Test
  void keepsMapKeysThatTheBinderWouldLose() {
    assertEquals(Map.of("/api/**", "open", "a.b", "c"), bind(ofGroup("app: { /api/**: open, a.b: c }"), String.class));
    assertEquals(Map.of("eu.example", new Host(3)), bind(ofGroup("app: { eu.example: { max_size: 3 } }"), Host.class));
  }

  @Test
  void keepsMapKeysWithDotsWhateverTheValueType() {
    assertEquals(
        Map.of("api.example.com", Duration.ofSeconds(5), "local", Duration.ofSeconds(1)),
        bind(ofGroup("app: { api.example.com: 5s, local: 1s }"), Duration.class));
    assertEquals(Map.of("eu.example", URI.create("/eu")), bind(ofGroup("app: { eu.example: /eu }"), URI.class));
    assertEquals(
        Map.of("bootstrap.servers", "k", "bootstrap", Map.of("servers", "k")), bind(ofGroup("app: { bootstrap.servers: k }"), Object.class));
  }

  @Test
  void anEmptyMapBindsNothing() throws IOException {
    assertEquals(bind(ofSpring("{ app: {}, a: 1 }"), Host.class), bind(ofGroup("app: {}"), Host.class));
  }
}
