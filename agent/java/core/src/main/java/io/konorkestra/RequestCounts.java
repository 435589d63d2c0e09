package io.konorkestra;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToLongFunction;

/** The requests of each revision since the agent last asked. Thread-safe. */
final class RequestCounts {
  private static final int REVISIONS_MAX = 8;
  private static final long TOTAL_MAX = 0xffff_ffffL;
  private static final int BUCKETS_PER_DOUBLING = 4;
  private static final int DURATION_BUCKETS = 72;
  // A crawler's paths must leave room for templates, and its refusals for the paths of real routes.
  private static final int ROUTES_MAX = 256;
  private static final int PATHS_MAX = 192;
  private static final int REFUSED_PATHS_MAX = 64;

  enum Origin { HTTP, GRPC, MANUAL }

  private static final class Count {
    long revision;
    /** The number of requests with each result or a worse one, by origin. */
    final long[][] atLeast = new long[RequestResult.values().length][Origin.values().length];
    /** The same by route. */
    final Map<RouteName, long[]> routes = new HashMap<>();
    /** The number of timed successes in each bucket, by origin. */
    final long[][] durations = new long[Origin.values().length][DURATION_BUCKETS];

    /**
     * A program may call {@code countRequest} for its gRPC calls, or for other work. The larger of the two counts neither
     * doubles a call nor hides the errors of either.
     */
    long merged(RequestResult result) {
      long[] counts = atLeast[result.ordinal()];
      long calls = Math.max(counts[Origin.GRPC.ordinal()], counts[Origin.MANUAL.ordinal()]);
      return Math.min(counts[Origin.HTTP.ordinal()] + calls, TOTAL_MAX);
    }

    /** Like {@link #merged}, this must not double a call that the program also timed. Omits trailing zeros. */
    List<Long> mergedDurations() {
      long[] grpc = durations[Origin.GRPC.ordinal()];
      long[] manual = durations[Origin.MANUAL.ordinal()];
      long[] calls = Arrays.stream(manual).sum() > Arrays.stream(grpc).sum() ? manual : grpc;
      List<Long> merged = new ArrayList<>();
      int length = 0;
      for (int bucket = 0; bucket < DURATION_BUCKETS; bucket++) {
        merged.add(Math.min(durations[Origin.HTTP.ordinal()][bucket] + calls[bucket], TOTAL_MAX));
        if (merged.get(bucket) > 0) length = bucket + 1;
      }
      return merged.subList(0, length);
    }

    Map<String, Object> fields() {
      Map<String, Object> fields = fieldsOf("revision", revision, this::merged);
      List<Map<String, Object>> items = new ArrayList<>();
      routes.forEach((name, counts) -> items.add(
          fieldsOf(name.isPath() ? "path" : "route", name.text(), result -> Math.min(counts[result.ordinal()], TOTAL_MAX))));
      if (!items.isEmpty()) fields.put("routes", items);
      List<Long> buckets = mergedDurations();
      if (!buckets.isEmpty()) fields.put("durations", buckets);
      return fields;
    }

    private static Map<String, Object> fieldsOf(String key, Object value, ToLongFunction<RequestResult> atLeast) {
      long failed = atLeast.applyAsLong(RequestResult.FAILED);
      long refused = atLeast.applyAsLong(RequestResult.REFUSED) - failed;
      Map<String, Object> fields =
          new HashMap<>(Map.of(key, value, "total", atLeast.applyAsLong(RequestResult.SUCCEEDED), "failed", failed));
      if (refused > 0) fields.put("refused", refused);
      return fields;
    }
  }

  private final List<Count> counts = new ArrayList<>();
  private volatile boolean isCounting;
  private volatile boolean isCountingRoutes;
  private volatile boolean isTiming;

  void add(long revision, Origin origin, RequestResult result) {
    if (!isCounting || !isRevision(revision)) return;
    synchronized (this) {
      if (!isCounting) return;
      Count count = countOf(revision);
      for (int level = 0; level <= result.ordinal(); level++) count.atLeast[level][origin.ordinal()]++;
    }
  }

  /** Times a success that {@link #add} has counted. */
  void addDuration(long revision, Origin origin, Duration duration) {
    if (!isTiming || !isRevision(revision)) return;
    int bucket = bucketOf(duration);
    synchronized (this) {
      if (isTiming) countOf(revision).durations[origin.ordinal()][bucket]++;
    }
  }

  /** Lasts until counting stops. */
  void startTiming() {
    isTiming = true;
  }

  /** Lasts until counting stops. */
  void startRoutes() {
    isCountingRoutes = true;
  }

  boolean isCountingRoutes() {
    return isCountingRoutes;
  }

  /** Does not add the request to the process's total. */
  synchronized void addRoute(long revision, RouteName name, RequestResult result) {
    if (!isCountingRoutes || !isRevision(revision)) return;
    Map<RouteName, long[]> routes = countOf(revision).routes;
    int room = !name.isPath() ? ROUTES_MAX : result == RequestResult.REFUSED ? REFUSED_PATHS_MAX : PATHS_MAX;
    if (routes.size() >= room && !routes.containsKey(name)) return;
    long[] atLeast = routes.computeIfAbsent(name, added -> new long[RequestResult.values().length]);
    for (int level = 0; level <= result.ordinal(); level++) atLeast[level]++;
  }

  /** Returns the counts in the protocol's format, and resets them. */
  synchronized List<Map<String, Object>> take(boolean keepCounting) {
    isCounting = keepCounting;
    if (!keepCounting) isCountingRoutes = isTiming = false;
    List<Map<String, Object>> taken = new ArrayList<>();
    for (Count count : counts) taken.add(count.fields());
    counts.clear();
    return taken;
  }

  private static int bucketOf(Duration duration) {
    double ms = Math.max(1, duration.getSeconds() * 1e3 + duration.getNano() / 1e6);
    return (int) Math.min(DURATION_BUCKETS - 1, Math.ceil(BUCKETS_PER_DOUBLING * Math.log(ms) / Math.log(2)));
  }

  private static boolean isRevision(long number) {
    return number >= 0 && number <= CborWriter.SAFE_MAX;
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
