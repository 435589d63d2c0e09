package io.konorkestra;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToLongFunction;

/** The requests of each revision since the agent last asked. Thread-safe. */
final class RequestCounts {
  private static final int REVISIONS_MAX = 8;
  private static final long TOTAL_MAX = 0xffff_ffffL;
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

    /**
     * A program may call {@code countRequest} for its gRPC calls, or for other work. The larger of the two counts neither
     * doubles a call nor hides the errors of either.
     */
    long merged(RequestResult result) {
      long[] counts = atLeast[result.ordinal()];
      long calls = Math.max(counts[Origin.GRPC.ordinal()], counts[Origin.MANUAL.ordinal()]);
      return Math.min(counts[Origin.HTTP.ordinal()] + calls, TOTAL_MAX);
    }

    Map<String, Object> fields() {
      Map<String, Object> fields = fieldsOf("revision", revision, this::merged);
      List<Map<String, Object>> items = new ArrayList<>();
      routes.forEach((name, counts) -> items.add(
          fieldsOf(name.isPath() ? "path" : "route", name.text(), result -> Math.min(counts[result.ordinal()], TOTAL_MAX))));
      if (!items.isEmpty()) fields.put("routes", items);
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

  void add(long revision, Origin origin, RequestResult result) {
    if (!isCounting || !isRevision(revision)) return;
    synchronized (this) {
      if (!isCounting) return;
      Count count = countOf(revision);
      for (int level = 0; level <= result.ordinal(); level++) count.atLeast[level][origin.ordinal()]++;
    }
  }

  /** Lasts until counting stops. An older agent never asks for routes. */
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
    if (!keepCounting) isCountingRoutes = false;
    List<Map<String, Object>> taken = new ArrayList<>();
    for (Count count : counts) taken.add(count.fields());
    counts.clear();
    return taken;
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
