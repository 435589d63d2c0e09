package io.konorkestra;

/** Receives changes. An exception rejects the change, and the rollout shows its message as the reason. */
@FunctionalInterface
public interface Listener {
  /**
   * Validates a candidate or applies a change.
   *
   * @param change the change
   * @throws Exception to reject the change
   */
  void accept(Change change) throws Exception;
}
