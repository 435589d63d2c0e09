package io.konorkestra;

import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** A client that receives its values from the agent on this node. */
final class SocketKonor extends CoreKonor {
  private final KonorOptions options;
  private final ClientCore core;
  private final Measurements measurements;
  /** Null without a resolver. */
  private final Secrets secrets;
  /** A strong reference, because CRaC holds only a weak one. */
  final Object checkpoints;
  private volatile GroupFeed feed;
  private volatile boolean isClosed;

  private SocketKonor(KonorOptions options) {
    this.options = options;
    core = new ClientCore(options.group(), options.settle(), options.started(), this::acknowledge);
    measurements = new Measurements(
        (revision, means) -> tell("report", Map.of("revision", revision, "metrics", means)));
    secrets = options.secretResolver() == null ? null : new Secrets(options.secretResolver());
    feed = new GroupFeed(options, core, measurements, secrets);
    checkpoints = Checkpoints.watch(this::pause, this::resume);
  }

  static Konor connect(KonorOptions options) {
    SocketKonor konor = new SocketKonor(options);
    konor.feed.start();
    KonorException refusal = konor.awaitAgent(options);
    konor.feed.handOver();
    if (refusal == null) return konor;
    konor.close();
    throw refusal;
  }

  @Override
  ClientCore core() {
    return core;
  }

  /** Also reports stale values if the connection thread is stalled. */
  @Override
  public Snapshot snapshot() {
    Snapshot held = core.snapshot();
    return held.stale() || feed.asleep().isZero() ? held : held.withStale(true);
  }

  @Override
  public <T> T get(String key, T fallback) {
    return core.snapshot().get(key, fallback);
  }

  /** Sends a binding error to the agent before throwing it, because the program may exit. */
  @Override
  public <R extends Record> R as(Class<R> type) {
    try {
      return core.as(type);
    } catch (MisfitException misfit) {
      feed.flush();
      throw misfit;
    }
  }

  @Override
  public Health health() {
    Health known = super.health();
    Instant since = known.staleSince();
    if (since == null && known.stale() && known.revision() > 0) since = Instant.now().minus(feed.asleep());
    KonorException refusal = feed.refusal();
    String problem = refusal == null ? null : refusal.getMessage();
    return new Health(feed.isConnected(), known.stale(), since, known.revision(), problem, known.applied(), known.rejected(),
        known.changedAt());
  }

  @Override
  public void onRestart(Duration spread, Predicate<String> helps, Runnable restart) {
    if (spread.isNegative() || spread.compareTo(Duration.ofDays(1)) > 0)
      throw new IllegalArgumentException("the restart spread must be between 0s and 1d");
    core.listeners().restarts.register(new Restarts.Handler(spread, helps, restart, () -> feed.isConnected()));
  }

  /** Closes the socket before a checkpoint. */
  void pause() {
    feed.close();
  }

  /** Reconnects as a new instance, because a checkpoint can be restored many times. */
  void resume() {
    if (isClosed) return;
    GroupFeed next = new GroupFeed(options, core, measurements, secrets);
    next.reportHealth(feed.unhealthy());
    feed = next;
    next.start();
    next.handOver();
  }

  @Override
  public void report(String metric, double value) {
    // A measurement before the first activation belongs to no revision.
    if (snapshot().activation() > 0 && measurements.add(snapshot().revision(), metric, value)) feed.wake();
  }

  @Override
  public void reportHealth(boolean healthy, String reason) {
    feed.reportHealth(Outcome.unhealthyReason(healthy, reason));
  }

  @Override
  void count(long revision, RequestCounts.Origin origin, RequestResult result, Duration duration) {
    feed.requests.add(revision, origin, result);
    if (result.isTimedBy(duration)) feed.requests.addDuration(revision, origin, duration);
  }

  @Override
  void countRoute(long revision, Supplier<RouteName> name, RequestResult result) {
    if (feed.requests.isCountingRoutes()) feed.requests.addRoute(revision, name.get(), result);
  }

  @Override
  public void close() {
    isClosed = true;
    core.close();
    feed.close();
  }

  /** Returns the error that {@code connect} must throw, or null. */
  private KonorException awaitAgent(KonorOptions options) {
    try {
      try {
        feed.met().get(options.connectTimeout().toNanos(), TimeUnit.NANOSECONDS);
      } catch (TimeoutException slow) {
        // If the agent has responded, the resolver gets its own time.
        feed.met().get(feed.isResolving() ? Secrets.RESOLVE_SECONDS + 1 : 0, TimeUnit.SECONDS);
      }
      return null;
    } catch (ExecutionException refused) {
      return (KonorException) refused.getCause();
    } catch (InterruptedException hurry) {
      Thread.currentThread().interrupt();
    } catch (TimeoutException away) {
      // The last connection error decides whether connect fails.
    }
    KonorException heard = feed.refusal();
    if (heard != null && heard.code().equals("KONOR_SOCKET_GROUP_UNKNOWN")) return heard;
    if (!options.require()) return null;
    KonorException reason = heard != null ? heard : feed.hasNoRevision()
        ? new KonorException("KONOR_RUN_NO_REVISION", "the group has no revision on this node yet")
        : new KonorException("KONOR_SOCKET_UNREACHABLE", "the agent did not respond in time: check that it is running");
    String message = "cannot read group " + options.group() + " from " + options.socket() + ": " + reason.getMessage()
        + ". For local development, use \"konor dev\". To start without the values, pass withRequire(false)"
        + " (konorkestra.require=false in Spring Boot) or set KONOR_REQUIRE=false";
    return new KonorException(reason.code(), message, reason.getCause());
  }

  private void acknowledge(Outcome outcome) {
    feed.acknowledge(outcome);
  }

  private void tell(String op, Map<String, Object> fields) {
    feed.tell(op, fields);
  }
}
