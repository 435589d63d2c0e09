package io.konorkestra.spring;

import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.MutablePropertySources;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.PropertySourcesPropertyResolver;

/** Finds the application properties that a revision changes. */
final class ChangedNames {
  private ChangedNames() {}

  /** Includes properties that refer to a changed key, such as {@code billing.limit=${rate-limit}}. */
  static Set<ConfigurationPropertyName> between(MutablePropertySources now, MutablePropertySources next) {
    Set<ConfigurationPropertyName> changed = new HashSet<>();
    Map<String, Object> before = valuesOf(now);
    Map<String, Object> after = valuesOf(next);
    Set<String> names = new HashSet<>(before.keySet());
    names.addAll(after.keySet());
    for (String name : names)
      if (!Objects.equals(before.get(name), after.get(name))) changed.add(ConfigurationPropertyName.adapt(name, '.'));
    PropertySourcesPropertyResolver asNow = new PropertySourcesPropertyResolver(now);
    PropertySourcesPropertyResolver asNext = new PropertySourcesPropertyResolver(next);
    for (PropertySource<?> source : now) {
      if (!(source instanceof EnumerablePropertySource<?> listed)) continue;
      for (String name : listed.getPropertyNames()) {
        if (!(listed.getProperty(name) instanceof String text) || !text.contains("${")) continue;
        if (!asNow.resolvePlaceholders(text).equals(asNext.resolvePlaceholders(text)))
          changed.add(ConfigurationPropertyName.adapt(name, '.'));
      }
    }
    return changed;
  }

  private static Map<String, Object> valuesOf(MutablePropertySources sources) {
    return ((GroupPropertySource) sources.get(GroupPropertySource.NAME)).properties();
  }
}
