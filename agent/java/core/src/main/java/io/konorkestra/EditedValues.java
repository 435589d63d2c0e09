package io.konorkestra;

import java.lang.ref.WeakReference;
import java.util.AbstractMap;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;

/** An immutable copy of a bundle's map with some keys replaced. It records which keys can differ from the original. */
final class EditedValues extends AbstractMap<String, Object> {
  /** Weak, so that a snapshot does not retain its predecessors. */
  private final WeakReference<Map<String, Object>> base;
  private final Set<String> edited;
  private final Map<String, Object> values;

  /** Replaces the {@code edited} keys with {@code fresh}. Keys stay in canonical order, as in a decoded bundle. */
  EditedValues(Map<String, Object> before, Set<String> edited, Map<String, Object> fresh) {
    Map<String, Object> after = new LinkedHashMap<>(before instanceof EditedValues known ? known.values : before);
    after.putAll(fresh);
    for (String key : edited) if (!fresh.containsKey(key)) after.remove(key);
    if (!before.keySet().containsAll(fresh.keySet()))
      for (String key : WrittenOrder.sortedKeys(after)) after.put(key, after.remove(key));
    this.base = new WeakReference<>(before);
    this.edited = edited;
    this.values = Collections.unmodifiableMap(after);
  }

  /** Returns the only keys that can differ from {@code before}, or null if this map is not a copy of it. */
  Set<String> editedSince(Map<String, Object> before) {
    return base.get() == before ? edited : null;
  }

  @Override
  public Object get(Object key) {
    return values.get(key);
  }

  @Override
  public boolean containsKey(Object key) {
    return values.containsKey(key);
  }

  @Override
  public Set<Entry<String, Object>> entrySet() {
    return values.entrySet();
  }
}
