package io.konorkestra;

/**
 * The change of one key.
 *
 * @param key the key
 * @param kind whether the key was added, changed or removed
 * @param previous the old value; null for an added key
 * @param next the new value; null for a removed key
 */
public record KeyChange(String key, Kind kind, Object previous, Object next) {
  /** The type of a change. */
  public enum Kind {
    /** The key was added. */
    ADDED,
    /** The value changed. */
    CHANGED,
    /** The key was removed. */
    REMOVED
  }

  /** Omits the values, so the result is safe to log. */
  @Override
  public String toString() {
    return key + " " + kind.name().toLowerCase(java.util.Locale.ROOT);
  }
}
