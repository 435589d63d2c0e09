package io.konorkestra.spring;

import io.konorkestra.spring.FlatProperties.Alias;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.PropertySource;

/** Exposes the group's values in the Environment. Each revision replaces them atomically. */
final class GroupPropertySource extends EnumerablePropertySource<String> {
  static final String NAME = "konorkestra";

  /** The revision that one thread reads through a wrapper. */
  private final ThreadLocal<Map<String, Object>> previewed = new ThreadLocal<>();
  private volatile Map<String, Object> properties;
  private volatile DirectBindings directBindings;

  GroupPropertySource(String group, Map<String, Object> properties) {
    super(NAME, group);
    replace(properties);
  }

  Map<String, Object> properties() {
    return properties;
  }

  void replace(Map<String, Object> next) {
    directBindings = new DirectBindings(Set.of(listedNames(next)));
    properties = next;
  }

  void observe(String name) {
    directBindings.observe(name);
  }

  /** Returns the values that a wrapper of this source gives a revision. Throws if it fails on a new revision. */
  Map<String, Object> readThrough(PropertySource<?> wrapper, Map<String, Object> revision) {
    Map<String, Object> read = new LinkedHashMap<>(revision);
    // The wrapper may still serve a removed property.
    properties.forEach(read::putIfAbsent);
    previewed.set(revision);
    try {
      read.replaceAll((name, raw) -> {
        try {
          Object value = wrapper.getProperty(name);
          return raw instanceof Alias && value != null ? new Alias(value) : value;
        } catch (RuntimeException failure) {
          // An unreadable current value must not block its own fix.
          if (revision == properties) return null;
          throw new IllegalStateException(name + " cannot be read: " + failure.getClass().getSimpleName());
        }
      });
    } finally {
      previewed.remove();
    }
    read.values().removeIf(Objects::isNull);
    return read;
  }

  @Override
  public String[] getPropertyNames() {
    return listedNames(properties);
  }

  private static String[] listedNames(Map<String, Object> properties) {
    return properties.entrySet().stream().filter(one -> !(one.getValue() instanceof Alias)).map(Map.Entry::getKey).toArray(String[]::new);
  }

  @Override
  public Object getProperty(String name) {
    if (directBindings.hides(name)) return null;
    Object value = Objects.requireNonNullElse(previewed.get(), properties).get(name);
    return value instanceof Alias alias ? alias.value() : value;
  }

  @Override
  public boolean containsProperty(String name) {
    return getProperty(name) != null;
  }
}
