package io.konorkestra;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.regex.Pattern;

/** Buffers measurements and sends the mean of each second to the agent. */
final class Measurements {
  private static final System.Logger LOG = System.getLogger("io.konorkestra");
  private static final Pattern NAME = Pattern.compile("[A-Za-z][A-Za-z0-9._-]{0,63}");
  private static final long SUM_NANOS = TimeUnit.SECONDS.toNanos(1);
  /** The maximum number of metrics in one report. */
  private static final int NAMES_MAX = 64;

  private record Sum(long count, double sum) {}

  private final BiConsumer<Long, Map<String, Object>> send;
  private final Map<String, Sum> sums = new HashMap<>();
  private long revision;
  private long dueNanos;
  private boolean isWarned;

  /** @param send receives the measured revision and the means by name */
  Measurements(BiConsumer<Long, Map<String, Object>> send) {
    this.send = send;
  }

  static boolean isMeasurable(String metric, double value) {
    return metric != null && NAME.matcher(metric).matches() && Math.abs(value) <= CborWriter.SAFE_MAX;
  }

  /** Returns true for the first measurement of an interval. The caller must then schedule a flush. */
  synchronized boolean add(long revision, String metric, double value) {
    // Measurements of different revisions must not share a mean.
    if (revision != this.revision) flush();
    this.revision = revision;
    if (!isMeasurable(metric, value) || (sums.size() >= NAMES_MAX && !sums.containsKey(metric))) {
      warnOnce(metric, value);
      return false;
    }
    boolean isFirst = sums.isEmpty();
    if (isFirst) dueNanos = System.nanoTime() + SUM_NANOS;
    sums.merge(metric, new Sum(1, value), (one, other) -> new Sum(one.count + 1, one.sum + other.sum));
    return isFirst;
  }

  /** Returns the time of the next flush, or {@code untilNanos} if that is earlier. */
  synchronized long nextNanos(long untilNanos) {
    return !sums.isEmpty() && dueNanos - untilNanos < 0 ? dueNanos : untilNanos;
  }

  synchronized void flushDue() {
    if (!sums.isEmpty() && dueNanos - System.nanoTime() <= 0) flush();
  }

  synchronized void flush() {
    if (sums.isEmpty()) return;
    Map<String, Object> means = new HashMap<>();
    sums.forEach((metric, sum) -> means.put(metric, sum.sum / sum.count));
    sums.clear();
    send.accept(revision, means);
  }

  private void warnOnce(String metric, double value) {
    if (isWarned) return;
    isWarned = true;
    LOG.log(System.Logger.Level.WARNING, "dropped measurement " + metric + " = " + value
        + " (expected a name such as errorRate, a finite number up to 2^53, at most " + NAMES_MAX + " names)");
  }
}
