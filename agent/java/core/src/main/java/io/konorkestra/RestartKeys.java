package io.konorkestra;

import java.util.Collection;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;

/** Tracks the keys whose current value the process will use only after a restart. */
final class RestartKeys {
  /** The limit of one acknowledgement. */
  static final int KEYS_MAX = 100;
  private static final Object ABSENT = new Object();
  /** The marks of each change whose listeners are running. {@link Change} is a public record, so it cannot hold them. */
  private static final Map<Change, Map<String, Boolean>> MARKS = Collections.synchronizedMap(new IdentityHashMap<>());

  private final Map<String, Object> inUse = new TreeMap<>();
  /** The last accepted values while the current ones are rejected, and otherwise null. */
  private Snapshot beforeRejection;
  private volatile List<String> keys = List.of();

  static void mark(Change change, Collection<String> keys, boolean needsRestart) {
    Map<String, Boolean> marks = MARKS.get(change);
    if (marks != null) keys.forEach(key -> marks.put(key, needsRestart));
  }

  List<String> keys() {
    return keys;
  }

  /** Unlike {@link #keys}, it has no limit. Only the listener thread may call it. */
  boolean includes(String key) {
    return inUse.containsKey(key);
  }

  /** Starts to collect marks. The listener thread calls this method and then {@link #finish}. */
  void begin(Change change) {
    MARKS.put(change, new ConcurrentHashMap<>());
  }

  /** @param isReplay whether only a late listener received the change */
  void finish(Change change, boolean isAccepted, boolean isReplay) {
    Snapshot used = beforeRejection == null || isReplay ? change.previous() : beforeRejection;
    MARKS.remove(change).forEach((key, needsRestart) -> {
      if (!needsRestart) inUse.remove(key);
      else if (!inUse.containsKey(key)) inUse.put(key, valueOf(used, key));
    });
    if (!isAccepted) {
      beforeRejection = used;
      return;
    }
    if (!isReplay) beforeRejection = null;
    inUse.entrySet().removeIf(entry -> Change.isSame(entry.getValue(), valueOf(change.next(), entry.getKey())));
    keys = inUse.keySet().stream().limit(KEYS_MAX).toList();
  }

  private static Object valueOf(Snapshot snapshot, String key) {
    return snapshot.values().getOrDefault(key, ABSENT);
  }
}
