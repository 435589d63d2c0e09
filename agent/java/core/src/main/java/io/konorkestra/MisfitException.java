package io.konorkestra;

/** Thrown if a value cannot be converted to the requested type. */
public final class MisfitException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  MisfitException(String message, Throwable cause) {
    super(message, cause);
  }

  MisfitException(String message) {
    this(message, null);
  }
}
