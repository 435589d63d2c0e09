package io.konorkestra;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Restores the original key order of a bundle's maps. The canonical encoding sorts keys and stores their order in
 * {@code $order}. Order matters in a routing table, for example.
 */
final class WrittenOrder {
  static final String ORDER_KEY = "$order";

  private WrittenOrder() {}

  static Map<String, Object> of(Map<String, Object> entries) {
    if (!(entries.get(ORDER_KEY) instanceof Map<?, ?> orders)) return entries;
    Map<String, Object> written = new LinkedHashMap<>();
    entries.forEach((key, value) -> {
      if (!key.equals(ORDER_KEY)) written.put(key, ordered(value, orders.get(key)));
    });
    return Collections.unmodifiableMap(written);
  }

  /** Returns the value unchanged if the order does not match its shape. */
  private static Object ordered(Object value, Object order) {
    if (!(order instanceof List<?> parts) || parts.isEmpty()) return value;
    Map<Object, Object> inner = new HashMap<>();
    for (int at = 1; at + 1 < parts.size(); at += 2) inner.put(parts.get(at), parts.get(at + 1));
    if (value instanceof List<?> list) {
      List<Object> members = new ArrayList<>();
      for (Object member : list) members.add(ordered(member, inner.get(members.size())));
      return Collections.unmodifiableList(members);
    }
    if (!(value instanceof Map<?, ?> map)) return value;
    List<String> keys = sortedKeys(map);
    Map<String, Object> written = new LinkedHashMap<>();
    for (int place : placesOf(parts.get(0), keys.size())) {
      String key = keys.get(place);
      written.put(key, ordered(map.get(key), inner.get(place)));
    }
    return Collections.unmodifiableMap(written);
  }

  /** Sorts keys in canonical order: by length, then by bytes. */
  static List<String> sortedKeys(Map<?, ?> map) {
    List<byte[]> keys = new ArrayList<>();
    for (Object key : map.keySet()) keys.add(((String) key).getBytes(StandardCharsets.UTF_8));
    keys.sort((one, other) ->
        one.length == other.length ? Arrays.compareUnsigned(one, other) : one.length - other.length);
    return keys.stream().map(key -> new String(key, StandardCharsets.UTF_8)).toList();
  }

  /** Returns the given positions if they are a permutation, and otherwise the canonical order. */
  private static List<Integer> placesOf(Object told, int size) {
    List<Integer> places = new ArrayList<>();
    boolean[] seen = new boolean[size];
    if (told instanceof List<?> list && list.size() == size) {
      for (Object place : list) {
        if (!(place instanceof Integer index) || index < 0 || index >= size || seen[index]) break;
        seen[index] = true;
        places.add(index);
      }
    }
    if (places.size() == size) return places;
    places.clear();
    for (int place = 0; place < size; place++) places.add(place);
    return places;
  }
}
