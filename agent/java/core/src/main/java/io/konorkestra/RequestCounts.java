package io.konorkestra;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The requests of each revision since the agent last asked. Thread-safe. */
final class RequestCounts {
  private static final int REVISIONS_MAX = 8;
  private static final long TOTAL_MAX = 0xffff_ffffL;

  enum Origin { HTTP, GRPC, MANUAL }

  private static final class Count {
    long revision;
    /** The number of requests with each result or a worse one, by origin. */
    final long[][] atLeast = new long[RequestResult.values().length][Origin.values().length];

    /**
     * A program may call {@code countRequest} for its gRPC calls, or for other work. The larger of the two counts neither
     * doubles a call nor hides the errors of either.
     */
    long merged(RequestResult result) {
      long[] counts = atLeast[result.ordinal()];
      long calls = Math.max(counts[Origin.GRPC.ordinal()], counts[Origin.MANUAL.ordinal()]);
      return Math.min(counts[Origin.HTTP.ordinal()] + calls, TOTAL_MAX);
    }

    Map<String, Long> fields() {
      long failed = merged(RequestResult.FAILED);
      long refused = merged(RequestResult.REFUSED) - failed;
      Map<String, Long> fields =
          new HashMap<>(Map.of("revision", revision, "total", merged(RequestResult.SUCCEEDED), "failed", failed));
      if (refused > 0) fields.put("refused", refused);
      return fields;
    }
  }

  private final List<Count> counts = new ArrayList<>();
  private volatile boolean isCounting;

  void add(long revision, Origin origin, RequestResult result) {
    if (!isCounting || revision < 0 || revision > CborWriter.SAFE_MAX) return;
    synchronized (this) {
      if (!isCounting) return;
      Count count = countOf(revision);
      for (int level = 0; level <= result.ordinal(); level++) count.atLeast[level][origin.ordinal()]++;
    }
  }

  /** Returns the counts in the protocol's format, and resets them. */
  synchronized List<Map<String, Long>> take(boolean keepCounting) {
    isCounting = keepCounting;
    List<Map<String, Long>> taken = new ArrayList<>();
    for (Count count : counts) taken.add(count.fields());
    counts.clear();
    return taken;
  }

  private Count countOf(long revision) {
    for (Count count : counts) if (count.revision == revision) return count;
    if (counts.size() == REVISIONS_MAX) counts.remove(0);
    Count count = new Count();
    count.revision = revision;
    counts.add(count);
    return count;
  }
}
