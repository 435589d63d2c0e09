package io.konorkestra;

import java.util.ArrayList;
import java.util.Collection;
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

  /**
   * Names keys whose new values this process will use only after a restart. The job and the node list each key until its
   * value returns to the one in use. The call has an effect only while the change listeners run.
   *
   * @param keys the keys; those that did not change are ignored
   */
  public void requireRestart(Collection<String> keys) {
    RestartKeys.mark(this, keys, true);
  }

  /**
   * Names keys that need a restart, like {@link #requireRestart(Collection)}.
   *
   * @param keys the keys
   */
  public void requireRestart(String... keys) {
    requireRestart(List.of(keys));
  }

  /**
   * Withdraws {@link #requireRestart(Collection)} for keys whose new values are in use. For example, call it if your listener
   * applies a key that Spring injected with {@code @Value}.
   *
   * @param keys the keys
   */
  public void markInUse(String... keys) {
    RestartKeys.mark(this, List.of(keys), false);
  }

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
  static boolean isSame(Object old, Object now) {
    return old == now || (old != null && old.equals(now) && old.toString().equals(now.toString()));
  }
}
