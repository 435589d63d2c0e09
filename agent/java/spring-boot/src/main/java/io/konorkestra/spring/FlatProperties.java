package io.konorkestra.spring;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiPredicate;
import java.util.regex.Pattern;

/**
 * Flattens values as Spring's YAML loader does: {@code routes.api.weight} for maps, {@code hosts[0]} for lists. It adds brackets
 * only where Spring's binder would lose a map key.
 */
final class FlatProperties {
  private static final Pattern PLAIN = Pattern.compile("[A-Za-z0-9-]+");
  /** The binder drops any other character outside brackets. */
  private static final Pattern INTACT = Pattern.compile("(?:[\\w.-]++|\\[[^\\]]*+\\])++|\\[.*\\]");

  /** The value of a name that resolves but is not listed, so that no bound map gets a second entry. */
  record Alias(Object value) {
    @Override
    public String toString() {
      return value.toString();
    }
  }

  private record Spelling(boolean isListed, BiPredicate<String, Object> needsBrackets) {}

  private static final List<Spelling> SPELLINGS = List.of(
      new Spelling(true, (key, value) -> !INTACT.matcher(key).matches()),
      // A key such as eu.example may name one map entry. The binder finds entries only among the listed names.
      // The entry's object may contain paths, as in eu.example: { pool.size: 3 }.
      new Spelling(true, (key, value) -> !INTACT.matcher(key).matches() || (isDotted(key) && value instanceof Map)),
      new Spelling(true, (key, value) -> !INTACT.matcher(key).matches() || isDotted(key)),
      new Spelling(false, (key, value) -> false),
      // The names of version 0.5.0.
      new Spelling(false, (key, value) -> !PLAIN.matcher(key).matches()));

  private FlatProperties() {}

  /** @param prefix prepended to each key; may be empty */
  static Map<String, Object> of(Map<String, Object> values, String prefix) {
    Map<String, Object> all = new LinkedHashMap<>();
    for (Spelling spelling : SPELLINGS) {
      Map<String, Object> flat = new LinkedHashMap<>();
      values.forEach((key, value) -> put(flat, spelling, prefix.isEmpty() ? key : prefix + "." + key, value));
      flat.forEach((name, value) -> all.putIfAbsent(name, spelling.isListed() ? value : new Alias(value)));
    }
    return all;
  }

  private static void put(Map<String, Object> flat, Spelling spelling, String name, Object value) {
    if (value instanceof Map<?, ?> map) {
      map.forEach((key, one) -> put(flat, spelling, name + step(spelling, String.valueOf(key), one), one));
    } else if (value instanceof List<?> list && !list.isEmpty()) {
      for (int index = 0; index < list.size(); index++) put(flat, spelling, name + "[" + index + "]", list.get(index));
    } else {
      // Spring has an empty string for null and for an empty list.
      flat.put(name, value == null || value instanceof List ? "" : value);
    }
  }

  private static boolean isDotted(String key) {
    return key.contains(".") && !key.contains("[");
  }

  private static String step(Spelling spelling, String key, Object value) {
    if (spelling.needsBrackets().test(key, value)) return "[" + key + "]";
    return key.startsWith("[") ? key : "." + key;
  }
}
