package io.konorkestra;

import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/** Decides when a process restarts for the keys that it has named. See {@link Konor#onRestart}. */
final class Restarts {
  private static final String TRIAL = "trial";
  private static final String IMMEDIATE = "immediate";
  private static final int KINDS_MAX = 4 * ListenerQueue.WAITING_MAX;
  private static final Duration RETRY = Duration.ofSeconds(1);

  record Handler(Duration spread, Predicate<String> helps, Runnable restart, BooleanSupplier isConnected) {}

  private final BiFunction<Duration, Runnable, Runnable> timer;
  /** The kinds of the latest activations. The listeners may be several activations behind. */
  private final Map<Long, Object> kinds = new LinkedHashMap<>();
  /** The keys that a trial or an immediate revision has changed, and that are not in use. */
  private final Set<String> due = new HashSet<>();
  /** Null before the registration, and after the restart has begun. */
  private Handler handler;
  private Runnable cancelTimer;

  /** @param timer schedules a task on the listener thread, and returns a function that cancels it */
  Restarts(BiFunction<Duration, Runnable, Runnable> timer) {
    this.timer = timer;
  }

  synchronized void register(Handler next) {
    handler = next;
  }

  synchronized void recordKind(long activation, Object kind) {
    kinds.put(activation, kind);
    if (kinds.size() > KINDS_MAX) kinds.remove(kinds.keySet().iterator().next());
  }

  /** Runs after the listeners of each change. */
  synchronized void follow(Change change, boolean isAccepted, Predicate<String> isNamed) {
    if (handler == null) return;
    Object kind = kinds.get(change.next().activation());
    // A process that always gets its first values too late would restart forever.
    boolean isImmediate = IMMEDIATE.equals(kind) && change.previous().revision() > 0;
    for (KeyChange one : change.changes()) {
      if (isImmediate || TRIAL.equals(kind)) due.add(one.key());
      else if (cancelTimer == null) due.remove(one.key());
    }
    if (isAccepted) due.removeIf(isNamed.and(handler.helps()).negate());
    if (!isAccepted || due.isEmpty() || TRIAL.equals(kind)) {
      if (cancelTimer != null) cancelTimer.run();
      cancelTimer = null;
    } else if (isImmediate && cancelTimer == null) {
      long delayMs = ThreadLocalRandom.current().nextLong(handler.spread().toMillis() + 1);
      cancelTimer = timer.apply(Duration.ofMillis(delayMs), this::restartIfConnected);
    }
  }

  /** Returns whether the acknowledgement asks the agent for a turn. */
  synchronized boolean isOffered(long activation) {
    return !due.isEmpty() && TRIAL.equals(kinds.get(activation));
  }

  /** The agent now waits for a new instance. */
  void takeTurn() {
    timer.apply(Duration.ZERO, this::restartIfConnected);
  }

  /** Without the agent, the next instance would start with none of the group's values. */
  private synchronized void restartIfConnected() {
    if (handler == null || due.isEmpty()) return;
    if (!handler.isConnected().getAsBoolean()) {
      cancelTimer = timer.apply(RETRY, this::restartIfConnected);
      return;
    }
    Thread thread = new Thread(handler.restart(), "konor-restart");
    // Otherwise the JVM could end with code 0 as soon as the program has stopped its own threads.
    thread.setDaemon(false);
    handler = null;
    thread.start();
  }
}
