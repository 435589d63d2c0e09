package io.konorkestra;

/**
 * The process's result for one activation.
 *
 * @param phase {@code prepare} or {@code applied}
 * @param reason the rejection reason; null if the activation was accepted
 */
record Outcome(long activation, String phase, String reason) {
  static final String PREPARE = "prepare";
  static final String APPLIED = "applied";
  /** Longer reasons are truncated. */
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
