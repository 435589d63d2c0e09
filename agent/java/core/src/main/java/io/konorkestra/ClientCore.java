package io.konorkestra;

import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/**
 * The client logic that the socket client and the test client share. It holds the snapshot, schedules listeners and
 * reports the outcome of each activation. Updates take short locks, and reads take none.
 */
final class ClientCore {
  private final Consumer<Outcome> acknowledge;
  private final Duration settle;
  private final ListenerQueue listeners;
  private final StaleListeners staleListeners;
  private final Set<Class<? extends Record>> types = new HashSet<>();
  private volatile BoundSnapshot held;
  private boolean isMet;
  /** True if the agent serves a revision that this process rejected and does not hold. */
  private boolean isBehind;
  private Outcome lastOutcome;
  /** Repeats the last applied acknowledgement without {@code passive}. Null if that was not passive. */
  private Runnable withdrawal;
  private Runnable cancelSettle = () -> {};
  private boolean isStarted;
  /** The activation to acknowledge once the program has started, or 0. */
  private long owedAtStart;
  private boolean isClosed;
  private volatile Instant staleSince;
  private volatile Tally tally = new Tally(0, 0, null);

  /** Change counters for health checks and metrics. */
  record Tally(long applied, long rejected, Instant changedAt) {}

  ClientCore(String group, Duration settle, CompletionStage<?> started, Consumer<Outcome> acknowledge) {
    this.acknowledge = acknowledge;
    this.settle = settle;
    this.held = new BoundSnapshot(Snapshot.empty(group), Map.of());
    this.listeners = new ListenerQueue(held.snapshot(), this::conclude, this::acknowledgeAgain);
    this.staleListeners = new StaleListeners(() -> snapshot().stale(), task -> listeners.after(Duration.ZERO, task));
    started.whenComplete((nothing, failure) -> start(failure));
  }

  Snapshot snapshot() {
    return held.snapshot();
  }

  /** Returns null if the values are fresh or none have arrived. */
  Instant staleSince() {
    return staleSince;
  }

  Tally tally() {
    return tally;
  }

  ListenerQueue listeners() {
    return listeners;
  }

  <R extends Record> R as(Class<R> type) {
    Record known = held.records().get(type);
    if (known != null) return type.cast(known);
    synchronized (this) {
      types.add(type);
      try {
        R made = held.snapshot().as(type);
        held = held.with(type, made);
        return made;
      } catch (RuntimeException misfit) {
        refuse(misfit);
        throw misfit;
      } finally {
        withdrawPassive();
      }
    }
  }

  synchronized Runnable onPrepare(Listener listener) {
    Runnable remove = listeners.onPrepare(listener);
    withdrawPassive();
    return remove;
  }

  /** Returns true if the process has no validator. Adding one then runs {@code withdraw}. */
  synchronized boolean declarePassive(Runnable withdraw) {
    withdrawal = looksAhead() ? null : withdraw;
    return withdrawal != null;
  }

  private void withdrawPassive() {
    if (withdrawal != null && !isClosed) withdrawal.run();
    withdrawal = null;
  }

  /** Handles the response to hello. {@code first} is true until {@code connect} returns. */
  synchronized void meet(Snapshot state, boolean owed, boolean first) {
    long activation = snapshot().activation();
    boolean isOther = !state.digest().equals(snapshot().digest());
    if (state.activation() < activation || (state.activation() == activation && activation > 0 && isOther)) {
      countAnew(state, owed);
    } else if (state.activation() == activation) {
      setStale(state.stale());
      if (owed || !listeners.restartRequired().isEmpty()) owe(activation);
    } else if (first && !isMet) {
      isMet = true;
      hold(new BoundSnapshot(state, Map.of()));
      listeners.begin(state);
      if (owed) owe(state.activation());
    } else change(state, owed);
  }

  /**
   * Handles activation numbers that restarted because the agent's directory was restored or recreated. Earlier outcomes
   * are discarded, because a new activation may reuse their number. A rejection is kept only if the agent serves the
   * same values again.
   */
  private void countAnew(Snapshot state, boolean owed) {
    Outcome last = lastOutcome;
    boolean isRefused = last != null && last.reason() != null && last.activation() == snapshot().activation();
    lastOutcome = null;
    owedAtStart = 0;
    cancelSettle.run();
    held = new BoundSnapshot(snapshot().withActivation(0), held.records());
    listeners.countAnew(snapshot());
    // Keep the current values if the node has none yet.
    if (state.activation() == 0) {
      setStale(true);
    } else if (!state.digest().equals(snapshot().digest())) {
      change(state, true);
    } else {
      hold(new BoundSnapshot(state, held.records()));
      listeners.countAnew(state);
      if (isRefused) lastOutcome = new Outcome(state.activation(), last.phase(), last.reason());
      if (owed) owe(state.activation());
    }
  }

  /** Handles an activation. Swaps the snapshot immediately, then notifies the listeners. */
  synchronized void change(Snapshot next, boolean owed) {
    Snapshot previous = snapshot();
    long activation = next.activation();
    if (activation < previous.activation()) {
      String reason = "activation " + activation + " is out of order: this process already has activation "
          + previous.activation();
      conclude(new Outcome(activation, Outcome.APPLIED, reason));
      return;
    }
    if (activation == previous.activation()) {
      if (owed) owe(activation);
      return;
    }
    isMet = true;
    try {
      hold(BoundSnapshot.of(next, types));
    } catch (RuntimeException misfit) {
      isBehind = true;
      setStale(true);
      if (owed) conclude(new Outcome(activation, Outcome.APPLIED, Outcome.reasonOf(misfit)));
      return;
    }
    listeners.change(previous, next, owed);
  }

  /** Returns whether the process validates candidates. */
  synchronized boolean looksAhead() {
    return !types.isEmpty() || listeners.isPreparing();
  }

  /** Accepts a candidate without validating it. */
  void letPass(long activation) {
    conclude(new Outcome(activation, Outcome.PREPARE, null));
  }

  /** Validates a candidate. */
  synchronized void prepare(Snapshot candidate) {
    try {
      BoundSnapshot.of(candidate, types);
    } catch (RuntimeException misfit) {
      conclude(new Outcome(candidate.activation(), Outcome.PREPARE, Outcome.reasonOf(misfit)));
      return;
    }
    listeners.prepare(snapshot(), candidate);
  }

  synchronized void setStale(boolean stale) {
    boolean isStale = stale || isBehind;
    if (isStale && !snapshot().stale()) staleSince = Instant.now();
    if (!isStale) staleSince = null;
    held = held.withStale(isStale);
    staleListeners.look();
  }

  Runnable onStale(Consumer<Boolean> listener) {
    return staleListeners.add(listener);
  }

  /** Stops listener calls and acknowledgements. Waits a limited time for a running listener. */
  void close() {
    synchronized (this) {
      isClosed = true;
      cancelSettle.run();
    }
    listeners.close();
  }

  private void hold(BoundSnapshot next) {
    cancelSettle.run();
    isBehind = false;
    held = next;
    staleSince = next.snapshot().stale() ? Instant.now() : null;
    staleListeners.look();
  }

  /** Records whether the program started with its initial values. */
  private synchronized void start(Throwable failure) {
    isStarted = true;
    if (failure != null) refuse(failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure);
    else if (owedAtStart > 0 && owedAtStart == snapshot().activation()) owe(owedAtStart);
  }

  /**
   * Rejects the current values immediately, because the program may exit. This does not depend on a pending
   * acknowledgement. If listeners are processing these values, their result takes precedence.
   */
  private void refuse(Throwable objection) {
    long activation = snapshot().activation();
    boolean isSaid = lastOutcome != null && lastOutcome.activation() == activation && lastOutcome.reason() != null;
    if (activation == 0 || isSaid || listeners.holds(activation)) return;
    cancelSettle.run();
    conclude(new Outcome(activation, Outcome.APPLIED, Outcome.reasonOf(objection)));
  }

  /** Sends the first acknowledgement of the current values, or repeats a lost one. */
  private void owe(long activation) {
    if (lastOutcome != null && lastOutcome.activation() == activation) {
      conclude(lastOutcome);
      return;
    }
    if (isClosed || listeners.holds(activation)) return;
    if (!isStarted) {
      owedAtStart = activation;
      return;
    }
    cancelSettle.run();
    cancelSettle = listeners.after(settle, () -> settled(activation));
  }

  private synchronized void acknowledgeAgain(long activation) {
    if (snapshot().activation() == activation) owe(activation);
  }

  private synchronized void settled(long activation) {
    if (snapshot().activation() != activation) return;
    String reason = null;
    try {
      BoundSnapshot.of(snapshot(), types);
    } catch (RuntimeException misfit) {
      reason = Outcome.reasonOf(misfit);
    }
    conclude(new Outcome(activation, Outcome.APPLIED, reason));
  }

  private synchronized void conclude(Outcome outcome) {
    if (isClosed) return;
    if (outcome.phase().equals(Outcome.APPLIED)) {
      if (!outcome.equals(lastOutcome)) count(outcome.reason() == null);
      lastOutcome = outcome;
    }
    acknowledge.accept(outcome);
  }

  private void count(boolean isApplied) {
    long applied = tally.applied + (isApplied ? 1 : 0);
    long rejected = tally.rejected + (isApplied ? 0 : 1);
    tally = new Tally(applied, rejected, Instant.now());
  }
}
