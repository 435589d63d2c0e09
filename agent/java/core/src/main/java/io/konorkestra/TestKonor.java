package io.konorkestra;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * A client without an agent, for the tests of programs. It behaves as the real one does; {@link #push} takes the place
 * of a rollout.
 */
public final class TestKonor extends CoreKonor {
  private static final String GROUP = "test";

  /**
   * What the program under test answered.
   *
   * @param reason why it turned the values down; null when it took them
   */
  public record Answer(String reason) {
    /**
     * Whether the program took the values.
     *
     * @return true when it did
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
  private final List<Boolean> requests = Collections.synchronizedList(new ArrayList<>());
  private final ClientCore core =
      new ClientCore(GROUP, Duration.ZERO, CompletableFuture.completedStage(null), this::answer);

  /**
   * A client that holds these values.
   *
   * @param values key to value: text, numbers, booleans, lists and maps
   */
  public TestKonor(Map<String, ?> values) {
    core.meet(snapshotOf(values), false, true);
  }

  /**
   * Activates these values, all of them, as the agent would, and waits for the program's listeners.
   *
   * @param values key to value
   * @return what the program made of it
   */
  public Answer push(Map<String, ?> values) {
    Snapshot next = snapshotOf(values);
    return ask(Outcome.APPLIED, next, () -> core.change(next, true));
  }

  /**
   * Offers these values without activating them.
   *
   * @param values key to value
   * @return what the program says
   */
  public Answer prepare(Map<String, ?> values) {
    Snapshot candidate = snapshotOf(values);
    return ask(Outcome.PREPARE, candidate, () -> core.prepare(candidate));
  }

  /**
   * Shows the snapshot as stale or fresh, as when the agent goes away and comes back.
   *
   * @param stale whether it is stale
   */
  public void setStale(boolean stale) {
    core.setStale(stale);
  }

  /**
   * What the program reported, oldest first, without what the agent would refuse.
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
   * The calls of {@link Konor#countRequest}, oldest first.
   *
   * @return whether each request succeeded
   */
  public List<Boolean> requests() {
    return List.copyOf(requests);
  }

  @Override
  public void countRequest(boolean ok, long revision) {
    requests.add(ok);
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
    // Looked at after the entry is there for `close` to see: one of the two notices the other.
    if (isClosed) throw new IllegalStateException("this client is closed");
    tell.run();
    return answer.join();
  }

  private void answer(Outcome outcome) {
    CompletableFuture<Answer> waiting = awaited.remove(outcome.phase() + outcome.activation());
    if (waiting != null) waiting.complete(new Answer(outcome.reason()));
  }

  /** Written and read as on the way from the agent, so that a test sees the types that the program will see. */
  private Snapshot snapshotOf(Map<String, ?> values) {
    byte[] bundle = CborWriter.write(values);
    long activation = snapshot().activation() + 1;
    return new Snapshot(GROUP, activation, Digest.of(bundle), activation, false, CborReader.readMap(bundle));
  }
}
