package io.konorkestra;

/** Resolves a {@code $secret} reference. */
@FunctionalInterface
public interface SecretResolver {
  /**
   * Returns the value of one reference. All references of a revision must resolve within 10 seconds.
   *
   * @param reference the reference, such as {@code vault://kv/db#password}
   * @return the value
   * @throws Exception to reject the revision
   */
  String resolve(String reference) throws Exception;
}
