package io.konorkestra;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/** A snapshot and the records bound from it. They are swapped together, so they always agree. */
record BoundSnapshot(Snapshot snapshot, Map<Class<? extends Record>, Record> records) {

  /** Throws if a value cannot be bound. */
  static BoundSnapshot of(Snapshot snapshot, Set<Class<? extends Record>> types) {
    Map<Class<? extends Record>, Record> records = new HashMap<>();
    for (Class<? extends Record> type : types) records.put(type, snapshot.as(type));
    return new BoundSnapshot(snapshot, Map.copyOf(records));
  }

  BoundSnapshot withStale(boolean stale) {
    return stale == snapshot.stale() ? this : new BoundSnapshot(snapshot.withStale(stale), records);
  }

  BoundSnapshot with(Class<? extends Record> type, Record made) {
    Map<Class<? extends Record>, Record> more = new HashMap<>(records);
    more.put(type, made);
    return new BoundSnapshot(snapshot, Map.copyOf(more));
  }
}
