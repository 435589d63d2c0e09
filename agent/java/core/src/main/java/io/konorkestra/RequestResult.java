package io.konorkestra;

import java.time.Duration;

/** How a request ended, from best to worst. */
enum RequestResult {
  SUCCEEDED, REFUSED, FAILED;

  /** Only a success is timed, and only by a valid duration. */
  boolean isTimedBy(Duration duration) {
    return this == SUCCEEDED && duration != null && !duration.isNegative();
  }

  static RequestResult of(boolean ok) {
    return ok ? SUCCEEDED : FAILED;
  }

  static RequestResult ofHttp(int status) {
    if (status < 100 || status >= 500) return FAILED;
    return status < 300 || status == 304 ? SUCCEEDED : REFUSED;
  }

  static RequestResult ofGrpc(int code) {
    return switch (code) {
      case 0 -> SUCCEEDED;
      case 1, 3, 5, 6, 7, 8, 9, 10, 11, 16 -> REFUSED;
      // UNKNOWN, DEADLINE_EXCEEDED, UNIMPLEMENTED, INTERNAL, UNAVAILABLE, DATA_LOSS, or no valid code.
      default -> FAILED;
    };
  }
}
