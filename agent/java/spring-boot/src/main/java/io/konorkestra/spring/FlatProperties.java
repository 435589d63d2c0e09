package io.konorkestra.spring;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/** Flattens values to Spring property names: {@code routes.api.weight} for maps, {@code hosts[0]} for lists. */
final class FlatProperties {
  /** Other map keys need brackets, so that Spring preserves their characters. */
  private static final Pattern PLAIN = Pattern.compile("[A-Za-z0-9-]+");

  private FlatProperties() {}

  /** @param prefix prepended to each key; may be empty */
  static Map<String, Object> of(Map<String, Object> values, String prefix) {
    Map<String, Object> flat = new LinkedHashMap<>();
    values.forEach((key, value) -> put(flat, prefix.isEmpty() ? key : prefix + "." + key, value));
    return flat;
  }

  private static void put(Map<String, Object> flat, String name, Object value) {
    if (value instanceof Map<?, ?> map && !map.isEmpty()) {
      map.forEach((key, one) -> put(flat, name + step(String.valueOf(key)), one));
    } else if (value instanceof List<?> list && !list.isEmpty()) {
      for (int index = 0; index < list.size(); index++) put(flat, name + "[" + index + "]", list.get(index));
    } else {
      // Spring binds an empty string as an empty list or map. It has no null properties.
      flat.put(name, value == null || value instanceof Map || value instanceof List ? "" : value);
    }
  }

  private static String step(String key) {
    return PLAIN.matcher(key).matches() ? "." + key : "[" + key + "]";
  }
}
