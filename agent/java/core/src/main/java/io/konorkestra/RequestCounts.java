package io.konorkestra;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** The requests of each revision since the agent last asked. Thread-safe. */
final class RequestCounts {
  private static final int REVISIONS_MAX = 8;
  private static final long TOTAL_MAX = 0xffff_ffffL;

  private static final class Count {
    long revision;
    long total;
    long failed;
  }

  private final List<Count> counts = new ArrayList<>();
  private volatile boolean isCounting;

  void add(long revision, boolean ok) {
    if (!isCounting || revision < 0 || revision > CborWriter.SAFE_MAX) return;
    synchronized (this) {
      if (!isCounting) return;
      Count count = countOf(revision);
      if (count.total == TOTAL_MAX) return;
      count.total++;
      if (!ok) count.failed++;
    }
  }

  /** Returns the counts in the protocol's format, and resets them. */
  synchronized List<Map<String, Long>> take(boolean keepCounting) {
    isCounting = keepCounting;
    List<Map<String, Long>> taken = new ArrayList<>();
    for (Count count : counts) taken.add(Map.of("revision", count.revision, "total", count.total, "failed", count.failed));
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
