package io.konorkestra;

import java.util.Map;

/**
 * An immutable view of a group's values. Read related values from the same snapshot.
 *
 * @param group the group's name
 * @param revision the group's revision; 0 before the first
 * @param digest the bundle's SHA-256, as 64 hexadecimal digits
 * @param activation increases whenever this node activates values, including rollbacks and local fallbacks
 * @param stale true while the agent is unreachable or serves values other than the committed ones
 * @param values immutable values by key: {@code String}, {@code Boolean}, {@code Integer}, {@code Long},
 *     {@code Double}, null, {@code List} or {@code Map}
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
   * Returns a key's value, converted to the type of the default. Returns the default if the key is missing or the
   * conversion fails.
   *
   * @param <T> the type of the default
   * @param key the key
   * @param fallback the default; null disables the conversion
   * @return the value, or the default
   */
  public <T> T get(String key, T fallback) {
    return Typed.valueOf(this, key, fallback);
  }

  /**
   * Binds the values to a record. See {@link Konor#as}.
   *
   * @param <R> the record type
   * @param type the record's class
   * @return an instance
   * @throws MisfitException if a value cannot be bound
   */
  public <R extends Record> R as(Class<R> type) {
    return Binder.bind(values, type);
  }

  /** Omits the values, so the result is safe to log. */
  @Override
  public String toString() {
    return "Snapshot[" + group + " revision " + revision + (stale ? ", stale]" : "]");
  }
}
