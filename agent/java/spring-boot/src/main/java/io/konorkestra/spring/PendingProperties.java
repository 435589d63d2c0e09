package io.konorkestra.spring;

import io.konorkestra.Change;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;

/**
 * Tracks the properties whose new values are not in use, and names their keys. One key can hold a map, of which only some
 * properties need a restart.
 */
final class PendingProperties {
  private static final System.Logger LOG = System.getLogger("io.konorkestra.spring");
  /** These are read before the group's values arrive. */
  private static final List<ConfigurationPropertyName> READ_EARLIER = Stream.of("spring.profiles", "spring.config", "konorkestra.group",
      "konorkestra.process", "konorkestra.socket", "konorkestra.require", "konorkestra.connect-timeout").map(ConfigurationPropertyName::of).toList();

  /** The earlier value of a property, and the keys that have changed it. */
  private record Pending(Object value, Set<String> keys) {}

  private final String prefix;
  private final Map<ConfigurationPropertyName, Pending> copied = new HashMap<>();
  private final Map<String, Pending> hidden = new HashMap<>();
  private final Map<String, Object> first;
  private Map<String, Object> latest;
  private Set<String> named = Set.of();
  /** The named keys with a property that a restart would apply. */
  private Set<String> restartable = Set.of();
  /** The key of each property in the Environment. */
  private Map<String, String> keys;

  PendingProperties(String prefix, Map<String, Object> values) {
    this.prefix = prefix;
    first = values;
    latest = values;
    keys = keysOf(values);
  }

  /** @param readOnce the changed properties that the application will not read again */
  void update(Change change, RevisionEnvironment now, RevisionEnvironment next, Set<ConfigurationPropertyName> readOnce) {
    Map<String, String> allKeys = new HashMap<>(keys);
    keys = keysOf(change.next().values());
    allKeys.putAll(keys);
    Map<ConfigurationPropertyName, String> changedKeys = new HashMap<>();
    allKeys.forEach((property, key) -> {
      Object before = now.groupProperties().get(property);
      Object after = next.groupProperties().get(property);
      if (Objects.equals(before, after)) return;
      ConfigurationPropertyName name = ConfigurationPropertyName.adapt(property, '.');
      changedKeys.put(name, key);
      Pending first = hidden.computeIfAbsent(property, absent -> new Pending(before, Set.of(key)));
      if (after == null || after.equals(first.value()) || !next.hides(name, after)) hidden.remove(property);
      else LOG.log(System.Logger.Level.WARNING, property + " is overridden by a variable, a system property or an argument");
    });
    for (ConfigurationPropertyName name : readOnce) {
      Pending pending = copied.computeIfAbsent(name, absent -> new Pending(now.valueOf(name), new HashSet<>()));
      Stream.concat(now.inputsOf(name).stream(), next.inputsOf(name).stream())
          .map(changedKeys::get).filter(Objects::nonNull).forEach(pending.keys()::add);
    }
    copied.entrySet().removeIf(entry -> Objects.equals(entry.getValue().value(), next.valueOf(entry.getKey())));
    latest = change.next().values();
    restartable = copied.entrySet().stream().filter(entry -> isReadFromGroup(entry.getKey(), next))
        .flatMap(entry -> entry.getValue().keys().stream()).collect(Collectors.toSet());
  }

  private static boolean isReadFromGroup(ConfigurationPropertyName name, RevisionEnvironment next) {
    return !next.hidesListOf(name) && READ_EARLIER.stream().noneMatch(early -> early.equals(name) || early.isAncestorOf(name));
  }

  /** A key that only the application's own listener has named also counts. */
  boolean isAppliedByRestart(String key) {
    boolean isAsAtStart = first.containsKey(key) == latest.containsKey(key) && Objects.equals(first.get(key), latest.get(key));
    return !isAsAtStart && (restartable.contains(key) || !named.contains(key));
  }

  /** Records that a setter has received the property's current value. */
  void forget(ConfigurationPropertyName name) {
    copied.remove(name);
  }

  void report(Change change) {
    Set<String> current = Stream.concat(copied.values().stream(), hidden.values().stream())
        .flatMap(pending -> pending.keys().stream()).collect(Collectors.toSet());
    change.markInUse(named.toArray(String[]::new));
    change.requireRestart(current);
    named = current;
  }

  private Map<String, String> keysOf(Map<String, Object> values) {
    Map<String, String> byProperty = new HashMap<>();
    values.forEach((key, value) -> {
      for (String property : FlatProperties.of(Collections.singletonMap(key, value), prefix).keySet()) byProperty.put(property, key);
    });
    return byProperty;
  }
}
