package io.konorkestra;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Converts a value to the type of its default. */
final class Typed {
  private static final System.Logger LOG = System.getLogger("io.konorkestra");
  /** The keys that already caused a warning. Each is logged once. */
  private static final Set<String> WARNED = ConcurrentHashMap.newKeySet();
  private static final int WARNED_MAX = 1_000;

  private Typed() {}

  /** A null or empty default has no type to check against, so the cast is unchecked. */
  @SuppressWarnings("unchecked")
  static <T> T valueOf(Snapshot snapshot, String key, T fallback) {
    Object value = snapshot.values().get(key);
    if (fallback == null) return (T) value;
    if (value == null) return fallback;
    if (value.getClass() == fallback.getClass()) return (T) value;
    try {
      return (T) converted(value, fallback, key);
    } catch (MisfitException misfit) {
      String text = snapshot.group() + ": " + misfit.getMessage() + ": using the default";
      if (WARNED.size() < WARNED_MAX && WARNED.add(text)) LOG.log(System.Logger.Level.WARNING, text);
      return fallback;
    }
  }

  private static Object converted(Object value, Object fallback, String key) {
    if (fallback instanceof List<?> list) return listLike(value, list, key);
    if (fallback instanceof java.util.Map<?, ?>) return Binder.bind(value, java.util.Map.class, key);
    Class<?> type = fallback instanceof Enum<?> one ? one.getDeclaringClass() : fallback.getClass();
    return Binder.bind(value, type, key);
  }

  /** The elements of the default determine the element type. */
  private static List<?> listLike(Object value, List<?> fallback, String key) {
    if (!(value instanceof List<?> list)) throw Binder.misfit(value, "a list", key);
    if (fallback.isEmpty() || fallback.get(0) == null) return list;
    List<Object> members = new ArrayList<>();
    for (Object member : list) members.add(converted(member, fallback.get(0), key + "[" + members.size() + "]"));
    return Collections.unmodifiableList(members);
  }
}
