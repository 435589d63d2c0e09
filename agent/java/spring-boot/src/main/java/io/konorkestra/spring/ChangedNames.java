package io.konorkestra.spring;

import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.PropertySource;

/** Finds the application properties that a revision changes. */
final class ChangedNames {
  private ChangedNames() {}

  /** Includes properties that refer to a changed key, such as {@code billing.limit=${rate-limit}}. */
  static Set<ConfigurationPropertyName> between(RevisionEnvironment now, RevisionEnvironment next) {
    Set<ConfigurationPropertyName> changed = new HashSet<>();
    Map<String, Object> before = now.groupProperties();
    Map<String, Object> after = next.groupProperties();
    Set<String> names = new HashSet<>(before.keySet());
    names.addAll(after.keySet());
    for (String name : names)
      if (!Objects.equals(before.get(name), after.get(name))) changed.add(ConfigurationPropertyName.adapt(name, '.'));
    for (PropertySource<?> source : now.getPropertySources()) {
      if (!(source instanceof EnumerablePropertySource<?> listed)) continue;
      for (String name : listed instanceof GroupPropertySource ? before.keySet() : Arrays.asList(listed.getPropertyNames())) {
        if (!(listed.getProperty(name) instanceof String text) || !text.contains("${")) continue;
        if (!Collections.disjoint(now.placeholdersOf(text), changed))
          changed.add(ConfigurationPropertyName.adapt(name, '.'));
      }
    }
    return changed;
  }
}
