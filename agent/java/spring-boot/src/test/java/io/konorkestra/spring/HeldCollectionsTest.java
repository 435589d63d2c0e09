package io.konorkestra.spring;

import static io.konorkestra.spring.TestApplication.push;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.scheduling.concurrent.ThreadPoolTaskExecutor;

/** Compares each result with the values that the beans really see. */
class HeldCollectionsTest {
  @ConfigurationProperties("app")
  public static class Tables {
    private final Map<String, Integer> held = new HashMap<>();
    private final Map<String, Integer> passed = new HashMap<>();
    private final List<String> hosts = new ArrayList<>();
    private final Map<String, Integer> copied = new HashMap<>();
    private final Map<String, Integer> cached = new HashMap<>();
    private final Map<String, Integer> early = new HashMap<>();
    private final Map<String, Integer> sized = new HashMap<>();
    private final Map<String, Integer> serialized = new HashMap<>();
    private final Map<String, Integer> merged = new HashMap<>();
    private Map<String, Integer> replaced = new HashMap<>();

    public Map<String, Integer> getHeld() { return held; }
    public Map<String, Integer> getPassed() { return passed; }
    public List<String> getHosts() { return hosts; }
    public Map<String, Integer> getCopied() { return copied; }
    public Map<String, Integer> getCached() { return cached; }
    public Map<String, Integer> getEarly() { return early; }
    public Map<String, Integer> getSized() { return sized; }
    public Map<String, Integer> getSerialized() { return serialized; }
    public Map<String, Integer> getMerged() { return merged; }
    public void setMerged(Map<String, Integer> more) { merged.putAll(more); }
    public Map<String, Integer> getReplaced() { return replaced; }
    public void setReplaced(Map<String, Integer> replaced) { this.replaced = replaced; }
  }

  @ConfigurationProperties("bound")
  public static class Bound {
    private final Map<String, Integer> table = new HashMap<>();

    Bound(Map<String, Integer> table) {
      if (table != null) this.table.putAll(table);
    }

    public Map<String, Integer> getTable() { return table; }
  }

  static class Holder implements InitializingBean {
    final Map<String, Integer> reference;
    final List<String> hosts;
    final Map<String, Integer> copied;
    final Map<String, Integer> cached;
    final Map<String, Integer> early;
    final Map<String, Integer> replaced;
    final Map<String, Integer> bound;
    Integer first;

    Holder(Tables tables, ObjectProvider<Bound> provider) {
      reference = tables.getHeld();
      hosts = tables.getHosts();
      copied = new HashMap<>(tables.getCopied());
      cached = tables.getCached();
      early = tables.getEarly();
      replaced = tables.getReplaced();
      bound = provider.getObject().getTable();
    }

    @Override
    public void afterPropertiesSet() {
      Thread.currentThread().setPriority(early.getOrDefault("a", Thread.currentThread().getPriority()));
    }

    int first() {
      if (first == null) first = cached.getOrDefault("a", 0);
      return first;
    }
  }

  record Router(Map<String, Integer> weights, Map<String, Integer> sizes) {}

  public record Report(Map<String, Integer> rows) {}

  @EnableConfigurationProperties({Tables.class, Bound.class})
  @Import(Holder.class)
  static class Application {
    @Bean
    Router router(Tables tables) {
      Map<String, Integer> sizes = tables.getSized();
      new ThreadPoolTaskExecutor().setCorePoolSize(sizes.getOrDefault("a", 1));
      return new Router(tables.getPassed(), sizes);
    }

    @Bean
    Report report(Tables tables) {
      return new Report(tables.getSerialized());
    }

    @Bean
    String json(Report report) throws Exception {
      return new ObjectMapper().writeValueAsString(report);
    }
  }

  private ConfigurableApplicationContext context;
  private Holder holder;

  @BeforeEach
  void start() {
    context = TestApplication.start(Application.class);
    holder = context.getBean(Holder.class);
  }

  @AfterEach
  void stop() {
    context.close();
  }

  @Test
  void aReferenceSeesAddedChangedAndRemovedEntries() {
    for (Map<String, Integer> entries : List.of(Map.of("a", 1, "b", 2), Map.of("a", 3), Map.<String, Integer>of())) {
      List<String> hosts = List.copyOf(entries.keySet());
      List<String> named = push(context, entries.isEmpty() ? Map.of() : Map.of("app.held", entries, "app.passed", entries, "app.hosts", hosts));
      assertEquals(entries, holder.reference);
      assertEquals(entries, context.getBean(Router.class).weights());
      assertEquals(hosts, holder.hosts);
      assertEquals(List.of(), named);
    }
  }

  @Test
  void namesAMapThatIsReplacedOrWhoseEntriesAreKept() {
    holder.first();
    List<String> keys = List.of("app.cached.a", "app.copied.a", "app.early.a", "app.replaced.a", "app.serialized.a", "app.sized.a", "bound.table.a");
    assertEquals(keys, push(context, keys.stream().collect(Collectors.toMap(key -> key, key -> 7))));
    assertEquals(0, holder.first());
    for (Map<String, Integer> stale : List.of(holder.copied, holder.replaced, holder.bound)) assertEquals(Map.of(), stale);
  }

  @Test
  void namesARemovedEntryThatASetterLeaves() {
    assertEquals(List.of(), push(context, Map.of("app.merged.a", 1, "app.merged.b", 2)));
    List<String> named = push(context, Map.of("app.merged.a", 1));
    assertEquals(Map.of("a", 1, "b", 2), context.getBean(Tables.class).getMerged());
    assertEquals(List.of("app.merged.b"), named);
  }
}
