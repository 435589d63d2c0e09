package io.konorkestra;

import java.util.Map;

/**
 * Everything a group holds at one moment. Never modified: a change makes a new one. Read values that belong together
 * from one snapshot.
 *
 * @param group the group's name
 * @param revision the group's revision; 0 before the first
 * @param digest SHA-256 of the bundle, 64 hexadecimal digits
 * @param activation rises with everything this node serves for the group, a rollback or a local fallback too
 * @param stale true while the agent is away, or while it serves something else than what the group committed
 * @param values key to value: text, {@code Boolean}, {@code Integer}, {@code Long}, {@code Double}, null,
 *     {@code List} and {@code Map}, all of them immutable
 */
public record Snapshot(
    String group, long revision, String digest, long activation, boolean stale, Map<String, Object> values) {

  static Snapshot empty(String group) {
    return new Snapshot(group, 0, Digest.of(CborWriter.write(Map.of())), 0, true, Map.of());
  }

  Snapshot withStale(boolean stale) {
    return new Snapshot(group, revision, digest, activation, stale, values);
  }

  Snapshot withValues(Map<String, Object> values) {
    return new Snapshot(group, revision, digest, activation, stale, values);
  }

  Snapshot withActivation(long activation) {
    return new Snapshot(group, revision, digest, activation, stale, values);
  }

  /**
   * The value of a key as the type of the default, or the default: when the key is missing and when its value does not
   * fit that type. With a default of null it is given as it is.
   *
   * @param <T> the type of the default
   * @param key the key
   * @param fallback the default
   * @return the value, or the default
   */
  public <T> T get(String key, T fallback) {
    return Typed.valueOf(this, key, fallback);
  }

  /**
   * The values as a record; see {@link Konor#as}.
   *
   * @param <R> the record
   * @param type the record's class
   * @return an instance
   * @throws MisfitException when a value does not fit
   */
  public <R extends Record> R as(Class<R> type) {
    return Binder.bind(values, type);
  }

  /** Without the values: this is what ends up in logs. */
  @Override
  public String toString() {
    return "Snapshot[" + group + " revision " + revision + (stale ? ", stale]" : "]");
  }
}
