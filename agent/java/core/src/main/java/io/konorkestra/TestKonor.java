package io.konorkestra;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;

/** An in-memory client for tests. It needs no agent, and {@link #push} simulates a rollout. */
public final class TestKonor extends CoreKonor {
  private static final String GROUP = "test";

  /**
   * The response of the program under test.
   *
   * @param reason the rejection reason; null if the program accepted the values
   */
  public record Answer(String reason) {
    /**
     * Returns whether the program accepted the values.
     *
     * @return false after a rejection
     */
    public boolean ok() {
      return reason == null;
    }
  }

  /**
   * One call of {@link Konor#report}.
   *
   * @param metric the name
   * @param value the number
   */
  public record Measurement(String metric, double value) {}

  private final Map<String, CompletableFuture<Answer>> awaited = new ConcurrentHashMap<>();
  private volatile boolean isClosed;
  private volatile String unhealthy;
  private final List<Measurement> reported = new CopyOnWriteArrayList<>();
  private final List<RequestResult> requests = Collections.synchronizedList(new ArrayList<>());
  private final List<Duration> durations = Collections.synchronizedList(new ArrayList<>());
  /** Every access synchronizes on this map. */
  private final Map<String, List<Boolean>> routes = new HashMap<>();
  private final ClientCore core =
      new ClientCore(GROUP, Duration.ZERO, CompletableFuture.completedStage(null), this::answer);

  /**
   * Creates a client with initial values.
   *
   * @param values strings, numbers, booleans, lists or maps by key
   */
  public TestKonor(Map<String, ?> values) {
    core.meet(snapshotOf(values), false, true);
  }

  /**
   * Replaces all values as an agent does: it validates them with {@link #prepare}, and activates them only if they pass.
   *
   * @param values the new values by key
   * @return the rejection of the validation, or else the result of the change listeners
   */
  public Answer push(Map<String, ?> values) {
    Answer validated = prepare(values);
    if (!validated.ok()) return validated;
    Snapshot next = snapshotOf(values);
    return ask(Outcome.APPLIED, next, () -> core.change(next, true));
  }

  /**
   * Returns the keys that the program will use only after a restart.
   *
   * @return the sorted keys, as an agent would receive them
   */
  public List<String> restartRequired() {
    return core.listeners().restartRequired();
  }

  /**
   * Offers a candidate without activating it.
   *
   * @param values the candidate's values by key
   * @return the program's response
   */
  public Answer prepare(Map<String, ?> values) {
    Snapshot candidate = snapshotOf(values);
    return ask(Outcome.PREPARE, candidate, () -> core.prepare(candidate));
  }

  /**
   * Marks the snapshot as stale or fresh, to simulate a disconnect or reconnect.
   *
   * @param stale whether the snapshot is stale
   */
  public void setStale(boolean stale) {
    core.setStale(stale);
  }

  /**
   * Returns the valid measurements that the program reported, oldest first.
   *
   * @return the measurements
   */
  public List<Measurement> reported() {
    return List.copyOf(reported);
  }

  @Override
  public void report(String metric, double value) {
    if (Measurements.isMeasurable(metric, value)) reported.add(new Measurement(metric, value));
  }

  /**
   * The reason of the last {@link Konor#reportHealth}.
   *
   * @return the reason; null while the program is healthy
   */
  public String unhealthy() {
    return unhealthy;
  }

  @Override
  public void reportHealth(boolean healthy, String reason) {
    unhealthy = Outcome.unhealthyReason(healthy, reason);
  }

  /**
   * The counted requests, oldest first.
   *
   * @return false for each failed request, and true for a success or a refusal
   */
  public List<Boolean> requests() {
    return List.copyOf(requests).stream().map(result -> result != RequestResult.FAILED).toList();
  }

  /**
   * The refusals among {@link #requests}.
   *
   * @return their number
   */
  public int refusedRequests() {
    return Collections.frequency(List.copyOf(requests), RequestResult.REFUSED);
  }

  /**
   * The durations of the timed successes among {@link #requests}.
   *
   * @return a copy, oldest first
   */
  public List<Duration> durations() {
    return List.copyOf(durations);
  }

  /**
   * The outcomes by route, in the form of {@link #requests}.
   *
   * @return a copy. Its keys are names from {@link #countRequest(boolean, String)}, or such as {@code GET /carts/{id}}.
   */
  public Map<String, List<Boolean>> routes() {
    Map<String, List<Boolean>> copy = new HashMap<>();
    synchronized (routes) {
      routes.forEach((name, outcomes) -> copy.put(name, List.copyOf(outcomes)));
    }
    return copy;
  }

  @Override
  void countRoute(long revision, Supplier<RouteName> name, RequestResult result) {
    synchronized (routes) {
      routes.computeIfAbsent(name.get().text(), text -> new ArrayList<>()).add(result != RequestResult.FAILED);
    }
  }

  @Override
  void count(long revision, RequestCounts.Origin origin, RequestResult result, Duration duration) {
    if (result.isTimedBy(duration)) durations.add(duration);
    requests.add(result);
  }

  @Override
  public void close() {
    isClosed = true;
    core.close();
    awaited.values().forEach(answer -> answer.completeExceptionally(new IllegalStateException("closed")));
  }

  @Override
  ClientCore core() {
    return core;
  }

  private Answer ask(String phase, Snapshot next, Runnable tell) {
    CompletableFuture<Answer> answer = new CompletableFuture<>();
    awaited.put(phase + next.activation(), answer);
    // Check after adding the entry, so that a concurrent close cannot be missed.
    if (isClosed) throw new IllegalStateException("this client is closed");
    tell.run();
    return answer.join();
  }

  private void answer(Outcome outcome) {
    CompletableFuture<Answer> waiting = awaited.remove(outcome.phase() + outcome.activation());
    if (waiting != null) waiting.complete(new Answer(outcome.reason()));
  }

  /** Encodes and decodes the values, so that a test sees the same types as in production. */
  private Snapshot snapshotOf(Map<String, ?> values) {
    byte[] bundle = CborWriter.write(values);
    long activation = snapshot().activation() + 1;
    return new Snapshot(GROUP, activation, Digest.of(bundle), activation, false, CborReader.readMap(bundle));
  }
}
