package io.konorkestra;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * The event that a listener receives.
 *
 * @param previous the snapshot before the change
 * @param next the current snapshot, or the candidate in a prepare listener
 * @param changes the keys that differ, sorted; may be empty
 */
public record Change(Snapshot previous, Snapshot next, List<KeyChange> changes) {

  static Change between(Snapshot previous, Snapshot next) {
    Map<String, Object> before = previous.values();
    Map<String, Object> after = next.values();
    Set<String> edited = after instanceof EditedValues known ? known.editedSince(before) : null;
    TreeSet<String> keys = new TreeSet<>(edited == null ? before.keySet() : edited);
    if (edited == null) keys.addAll(after.keySet());
    List<KeyChange> changes = new ArrayList<>();
    for (String key : keys) {
      Object old = before.get(key);
      Object now = after.get(key);
      if (!before.containsKey(key)) changes.add(new KeyChange(key, KeyChange.Kind.ADDED, null, now));
      else if (!after.containsKey(key)) changes.add(new KeyChange(key, KeyChange.Kind.REMOVED, old, null));
      else if (!isSame(old, now)) changes.add(new KeyChange(key, KeyChange.Kind.CHANGED, old, now));
    }
    return new Change(previous, next, List.copyOf(changes));
  }

  /** Unlike {@code equals}, this compares the order of map keys. Order matters in a routing table, for example. */
  private static boolean isSame(Object old, Object now) {
    return old == now || (old != null && old.equals(now) && old.toString().equals(now.toString()));
  }
}
