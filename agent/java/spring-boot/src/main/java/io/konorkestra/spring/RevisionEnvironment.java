package io.konorkestra.spring;

import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.core.env.AbstractEnvironment;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MutablePropertySources;
import org.springframework.core.env.PropertySource;

/** The application's Environment with one revision of the group. Its lookups do not count as reads of the application. */
final class RevisionEnvironment extends AbstractEnvironment {
  private final Map<String, Object> groupProperties;
  private final MutablePropertySources overrides = new MutablePropertySources();
  private Set<ConfigurationPropertyName> traced;

  RevisionEnvironment(ConfigurableEnvironment application, Map<String, Object> groupProperties) {
    this.groupProperties = groupProperties;
    setConversionService(application.getConversionService());
    MutablePropertySources sources = getPropertySources();
    for (PropertySource<?> source : application.getPropertySources()) {
      if (source.getName().equals(StartupReads.NAME) || ConfigurationPropertySources.isAttachedConfigurationPropertySource(source)) continue;
      boolean isGroup = source.getName().equals(GroupPropertySource.NAME);
      sources.addLast(isGroup ? new GroupPropertySource(source.getName(), groupProperties) : source);
      if (!sources.contains(GroupPropertySource.NAME)) overrides.addLast(source);
    }
    sources.addFirst(new LookupObserver("trace") {
      @Override
      void observe(String property) {
        if (traced != null) traced.add(ConfigurationPropertyName.adapt(property, '.'));
      }
    });
    ConfigurationPropertySources.attach(this);
  }

  Map<String, Object> groupProperties() {
    return groupProperties;
  }

  /** Returns the value with its placeholders resolved as far as possible, or null. */
  String valueOf(ConfigurationPropertyName name) {
    String text = find(ConfigurationPropertySources.get(this), name);
    return text == null ? null : resolveLeniently(text);
  }

  /** Returns the names that the property's value depends on, including its own. */
  Set<ConfigurationPropertyName> inputsOf(ConfigurationPropertyName name) {
    String text = find(ConfigurationPropertySources.get(this), name);
    Set<ConfigurationPropertyName> inputs = placeholdersOf(text == null ? "" : text);
    inputs.add(name);
    return inputs;
  }

  /** Returns the names that the text refers to, directly or through other placeholders. */
  Set<ConfigurationPropertyName> placeholdersOf(String text) {
    Set<ConfigurationPropertyName> names = new HashSet<>();
    traced = names;
    resolveLeniently(text);
    traced = null;
    return names;
  }

  /** Returns whether a source above the group replaces this value by a different one. */
  boolean hides(ConfigurationPropertyName name, Object value) {
    String override = find(ConfigurationPropertySources.from(overrides), name);
    return override == null ? hidesListOf(name) : !override.equals(value.toString());
  }

  /** Spring takes a whole list from one source. */
  boolean hidesListOf(ConfigurationPropertyName name) {
    Iterable<ConfigurationPropertySource> higher = ConfigurationPropertySources.from(overrides);
    for (int size = 1; size < name.getNumberOfElements(); size++) {
      ConfigurationPropertyName list = name.chop(size);
      if (name.isNumericIndex(size) && (find(higher, list) != null || find(higher, list.append("[0]")) != null)) return true;
    }
    return false;
  }

  private String resolveLeniently(String text) {
    try {
      return resolvePlaceholders(text);
    } catch (IllegalArgumentException circular) {
      // The binding or the @Value that uses this text reports the error.
      return text;
    }
  }

  private static String find(Iterable<ConfigurationPropertySource> sources, ConfigurationPropertyName name) {
    for (ConfigurationPropertySource source : sources) {
      ConfigurationProperty property = source.getConfigurationProperty(name);
      if (property != null) return property.getValue().toString();
    }
    return null;
  }
}
