package io.konorkestra;

/**
 * What the process made of one activation.
 *
 * @param phase {@code prepare} or {@code applied}
 * @param reason why it was turned down; null when it was not
 */
record Outcome(long activation, String phase, String reason) {
  static final String PREPARE = "prepare";
  static final String APPLIED = "applied";
  /** Longest reason that is sent. */
  static final int REASON_LENGTH_MAX = 1024;

  /** Converts the arguments of {@link Konor#reportHealth} to a reason, or to null for a healthy process. */
  static String unhealthyReason(boolean healthy, String reason) {
    if (healthy) return null;
    return reason == null || reason.isEmpty() ? "no reason given" : reason;
  }

  static String reasonOf(Throwable thrown) {
    String message = thrown.getMessage();
    String text = message == null || message.isBlank() ? thrown.getClass().getSimpleName() : message;
    return text.length() <= REASON_LENGTH_MAX ? text : text.substring(0, REASON_LENGTH_MAX);
  }
}
