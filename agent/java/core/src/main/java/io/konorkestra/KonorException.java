package io.konorkestra;

/** Thrown if the agent rejects a request or is unreachable. */
public final class KonorException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /** A stable error code, such as {@code KONOR_SOCKET_GROUP_UNKNOWN}. */
  private final String code;

  KonorException(String code, String message, Throwable cause) {
    super(message, cause);
    this.code = code;
  }

  KonorException(String code, String message) {
    this(code, message, null);
  }

  /**
   * Returns the code from the error reference. Codes are stable, but messages may change.
   *
   * @return the code, such as {@code KONOR_SOCKET_UNREACHABLE}
   */
  public String code() {
    return code;
  }
}
