package io.konorkestra.spring;

import java.util.Map;
import org.springframework.core.env.EnumerablePropertySource;

/** Exposes the group's values in the Environment. Each revision replaces them atomically. */
final class GroupPropertySource extends EnumerablePropertySource<String> {
  static final String NAME = "konorkestra";

  private volatile Map<String, Object> properties;

  GroupPropertySource(String group, Map<String, Object> properties) {
    super(NAME, group);
    this.properties = properties;
  }

  Map<String, Object> properties() {
    return properties;
  }

  void replace(Map<String, Object> next) {
    properties = next;
  }

  @Override
  public String[] getPropertyNames() {
    return properties.keySet().toArray(new String[0]);
  }

  @Override
  public Object getProperty(String name) {
    return properties.get(name);
  }
}
