package io.konorkestra;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Runs a program's listeners sequentially on a dedicated thread, one change at a time. */
final class ListenerQueue {
  private static final System.Logger LOG = System.getLogger("io.konorkestra");
  /** The maximum number of queued changes and candidates. Beyond it, queued changes are merged. */
  static final int WAITING_MAX = 16;
  /** How long close waits before it interrupts a running listener. */
  private static final int CLOSE_SECONDS = 5;

  /** During this startup period, each new listener receives all changes since connect. */
  private static final long STARTING_NANOS = TimeUnit.SECONDS.toNanos(60);

  /** @param late the listener that missed this change; null if the job is for all listeners */
  private record Job(String phase, Snapshot previous, Snapshot next, boolean owed, Listener late) {
    boolean isChange() {
      return phase.equals(Outcome.APPLIED) && late == null;
    }

    Job unowed() {
      return new Job(phase, previous, next, false, late);
    }
  }

  final Restarts restarts = new Restarts(this::after);
  private final List<Listener> prepareListeners = new CopyOnWriteArrayList<>();
  private final List<Listener> changeListeners = new CopyOnWriteArrayList<>();
  private final RestartKeys restartKeys = new RestartKeys();
  private final List<Job> jobs = new ArrayList<>();
  private final Consumer<Outcome> conclude;
  /** Receives the activation if the keys that need a restart change while no acknowledgement is due. */
  private final Consumer<Long> onRestartKeys;
  private final ScheduledThreadPoolExecutor executor;
  private volatile Thread thread;
  private final long startedNanos = System.nanoTime();
  private Job running;
  /** The baseline for a listener that is added later. */
  private Snapshot known;
  private Snapshot current;

  ListenerQueue(Snapshot empty, Consumer<Outcome> conclude, Consumer<Long> onRestartKeys) {
    this.onRestartKeys = onRestartKeys;
    this.conclude = conclude;
    known = empty;
    current = empty;
    executor = new ScheduledThreadPoolExecutor(1, task -> {
      thread = Daemon.of("konor-listeners-" + empty.group(), task);
      return thread;
    });
    executor.setRemoveOnCancelPolicy(true);
    executor.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
  }

  Runnable onPrepare(Listener listener) {
    // The wrapper lets two registrations of one listener be removed separately.
    Listener own = listener::accept;
    prepareListeners.add(own);
    return () -> prepareListeners.remove(own);
  }

  /** Records the initial values without notifying listeners. */
  synchronized void begin(Snapshot first) {
    known = first;
    current = first;
  }

  /** Resets the queue's state after the agent's activation numbers restarted. */
  synchronized void countAnew(Snapshot now) {
    jobs.replaceAll(Job::unowed);
    if (running != null) running = running.unowed();
    known = known.withActivation(0);
    current = now;
  }

  /** A listener that is added late first receives the missed changes as one change. */
  synchronized Runnable onChange(Listener listener) {
    Listener own = listener::accept;
    changeListeners.add(own);
    // Queued changes will reach all listeners, including this one.
    Snapshot next = jobs.stream().filter(Job::isChange).findFirst().map(Job::previous).orElse(current);
    Snapshot previous = known;
    forgetStart();
    if (previous.activation() < next.activation() && !executor.isShutdown()) {
      jobs.add(0, new Job(Outcome.APPLIED, previous, next, false, own));
      executor.execute(this::runNext);
    }
    return () -> changeListeners.remove(own);
  }

  List<String> restartRequired() {
    return restartKeys.keys();
  }

  boolean isPreparing() {
    return !prepareListeners.isEmpty();
  }

  void prepare(Snapshot previous, Snapshot candidate) {
    enqueue(new Job(Outcome.PREPARE, previous, candidate, true, null));
  }

  synchronized void change(Snapshot previous, Snapshot next, boolean owed) {
    current = next;
    forgetStart();
    enqueue(new Job(Outcome.APPLIED, previous, next, owed, null));
  }

  /** Returns whether this activation is running or queued. */
  synchronized boolean holds(long activation) {
    if (running != null && isOfChange(running, activation)) return true;
    return jobs.stream().anyMatch(job -> isOfChange(job, activation));
  }

  private static boolean isOfChange(Job job, long activation) {
    return job.isChange() && job.owed && job.next.activation() == activation;
  }

  /** Schedules a task on the listener thread. Returns a function that cancels it. */
  synchronized Runnable after(Duration delay, Runnable task) {
    if (executor.isShutdown()) return () -> {};
    ScheduledFuture<?> later = executor.schedule(task, delay.toNanos(), TimeUnit.NANOSECONDS);
    return () -> later.cancel(false);
  }

  void close() {
    synchronized (this) {
      jobs.clear();
      executor.shutdown();
    }
    // A listener that closes its own client must not wait for itself.
    if (Thread.currentThread() == thread) return;
    try {
      if (!executor.awaitTermination(CLOSE_SECONDS, TimeUnit.SECONDS)) executor.shutdownNow();
    } catch (InterruptedException hurry) {
      executor.shutdownNow();
      Thread.currentThread().interrupt();
    }
  }

  /** Releases the initial values after startup, if the program has a listener. */
  private void forgetStart() {
    boolean isStarting = System.nanoTime() - startedNanos < STARTING_NANOS;
    if (!isStarting && !changeListeners.isEmpty()) known = current;
  }

  private void enqueue(Job job) {
    String crowded = WAITING_MAX + " changes are already queued for the listeners of this process";
    synchronized (this) {
      if (executor.isShutdown()) return;
      int last = lastChange();
      if (jobs.size() < WAITING_MAX || (job.isChange() && last < 0)) {
        jobs.add(job);
        executor.execute(this::runNext);
        return;
      }
      // The queue is full. Merge the queued changes into one.
      if (job.isChange()) {
        jobs.set(last, new Job(job.phase, jobs.get(last).previous, job.next, job.owed, null));
        return;
      }
    }
    conclude.accept(new Outcome(job.next.activation(), job.phase, crowded));
  }

  private int lastChange() {
    for (int at = jobs.size() - 1; at >= 0; at--) if (jobs.get(at).isChange()) return at;
    return -1;
  }

  private void runNext() {
    Job job;
    List<Listener> listeners;
    synchronized (this) {
      if (jobs.isEmpty()) return;
      job = jobs.remove(0);
      running = job;
      // A listener that is added after this point treats the change as missed.
      if (job.late != null) listeners = List.of(job.late);
      else listeners = List.copyOf(job.isChange() ? changeListeners : prepareListeners);
    }
    List<String> named = restartRequired();
    String reason = reasonAgainst(job, listeners);
    // Report first, so that another thread always sees either the running job or its outcome.
    if (isOwed() || (reason != null && isServedLate(job)))
      conclude.accept(new Outcome(job.next.activation(), job.phase, reason));
    else if (!named.equals(restartRequired())) onRestartKeys.accept(job.next.activation());
    synchronized (this) {
      running = null;
    }
  }

  private synchronized boolean isOwed() {
    return running.owed;
  }

  /** A late listener can also reject the current values. */
  private synchronized boolean isServedLate(Job job) {
    return job.late != null && job.next.activation() == current.activation();
  }

  /** Runs every listener, even after a failure. Returns the first rejection reason. */
  private String reasonAgainst(Job job, List<Listener> listeners) {
    if (listeners.isEmpty() && restartRequired().isEmpty()) return null;
    Change change = Change.between(job.previous, job.next);
    boolean isPrepare = job.phase.equals(Outcome.PREPARE);
    if (!isPrepare) restartKeys.begin(change);
    String reason = null;
    for (Listener listener : listeners) {
      try {
        listener.accept(change);
      } catch (Throwable thrown) {
        LOG.log(isPrepare ? System.Logger.Level.DEBUG : System.Logger.Level.WARNING, job.next + " was rejected", thrown);
        if (reason == null) reason = Outcome.reasonOf(thrown);
      }
    }
    if (isPrepare) return reason;
    restartKeys.finish(change, reason == null, job.late != null);
    restarts.follow(change, reason == null, restartKeys::includes);
    return reason;
  }
}
