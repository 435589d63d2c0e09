package io.konorkestra.spring;

import java.util.ArrayList;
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

  /** A bound map has the order of the names. Spellings in one inner list take turns, so their entries keep the written order. */
  private static final List<List<Spelling>> SPELLINGS = List.of(
      List.of(new Spelling(true, (key, value) -> !INTACT.matcher(key).matches())),
      // A key such as eu.example may name one map entry. The binder finds entries only among the listed names.
      // The entry's object may contain paths, as in eu.example: { pool.size: 3 }.
      List.of(
          new Spelling(true, (key, value) -> !INTACT.matcher(key).matches() || (isDotted(key) && value instanceof Map)),
          new Spelling(true, (key, value) -> !INTACT.matcher(key).matches() || isDotted(key))),
      List.of(new Spelling(false, (key, value) -> false)));

  private record Leaf(String name, Object value) {}

  private FlatProperties() {}

  /** @param prefix prepended to each key; may be empty */
  static Map<String, Object> of(Map<String, Object> values, String prefix) {
    Map<String, Object> all = new LinkedHashMap<>();
    for (List<Spelling> spellings : SPELLINGS) {
      List<List<Leaf>> spelled = spellings.stream().map(spelling -> leavesOf(values, prefix, spelling)).toList();
      Map<String, Object> flat = new LinkedHashMap<>();
      for (int index = 0; index < spelled.get(0).size(); index++) {
        // Of two values with one name, the first spelling has the one that the user wrote in brackets.
        flat.put(spelled.get(0).get(index).name(), spelled.get(0).get(index).value());
        for (List<Leaf> leaves : spelled) flat.putIfAbsent(leaves.get(index).name(), leaves.get(index).value());
      }
      flat.forEach(all::putIfAbsent);
    }
    return all;
  }

  private static List<Leaf> leavesOf(Map<String, Object> values, String prefix, Spelling spelling) {
    List<Leaf> leaves = new ArrayList<>();
    values.forEach((key, value) -> add(leaves, spelling, prefix.isEmpty() ? key : prefix + "." + key, value));
    return leaves;
  }

  private static void add(List<Leaf> leaves, Spelling spelling, String name, Object value) {
    if (value instanceof Map<?, ?> map) {
      map.forEach((key, one) -> add(leaves, spelling, name + step(spelling, String.valueOf(key), one), one));
    } else if (value instanceof List<?> list && !list.isEmpty()) {
      for (int index = 0; index < list.size(); index++) add(leaves, spelling, name + "[" + index + "]", list.get(index));
    } else {
      // Spring has an empty string for null and for an empty list.
      Object scalar = value == null || value instanceof List ? "" : value;
      leaves.add(new Leaf(name, spelling.isListed() ? scalar : new Alias(scalar)));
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
