package io.konorkestra;

import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;

/** Runs the connection thread. It connects, passes events to the client core in order, and reconnects. */
final class GroupFeed {
  private static final System.Logger LOG = System.getLogger("io.konorkestra");
  private static final long PAUSE_MIN_MS = 100;
  private static final long PAUSE_MAX_MS = 5_000;
  /** The limit while connect waits, so that it does not miss an agent that starts in time. */
  private static final long AWAITED_PAUSE_MAX_MS = 500;
  /** A connection that lasts this long resets the backoff. */
  private static final long STEADY_NANOS = TimeUnit.SECONDS.toNanos(10);
  /** The idle time after which the client pings the agent. */
  private static final long SILENCE_NANOS = TimeUnit.SECONDS.toNanos(20);
  /** The interval of the thread's heartbeat. */
  private static final long PULSE_NANOS = TimeUnit.SECONDS.toNanos(5);
  /** The values count as stale if the thread has not run for this long. */
  private static final long ASLEEP_NANOS = TimeUnit.SECONDS.toNanos(15);
  private static final long FLUSH_MS = 1_000;
  /** How long close waits for the agent to receive bye. */
  private static final long CLOSE_MS = 5_000;

  final RequestCounts requests = new RequestCounts();
  private final KonorOptions options;
  private final ClientCore core;
  private final Measurements measurements;
  private final Bundles bundles;
  /** Null without a resolver. */
  private final Secrets secrets;
  private volatile boolean isResolving;
  private volatile boolean hasNoRevision;
  private volatile String instance = UUID.randomUUID().toString();
  private final CompletableFuture<Void> met = new CompletableFuture<>();
  private final Thread thread;
  private volatile Conversation current;
  private volatile boolean isEnded;
  private volatile boolean isAwaited = true;
  private volatile KonorException refusal;
  private volatile long ranNanos = System.nanoTime();
  /** Why the process is unhealthy, or null. Guarded by this feed, which also keeps the requests in order. */
  private String unhealthy;

  GroupFeed(KonorOptions options, ClientCore core, Measurements measurements, Secrets secrets) {
    this.secrets = secrets;
    this.options = options;
    this.core = core;
    this.measurements = measurements;
    bundles = new Bundles(options.group(), core);
    thread = Daemon.of("konor-socket-" + options.group(), this::run);
  }

  void start() {
    thread.start();
  }

  /** Completes with the first values, or after the first handshake if they are not required. */
  CompletableFuture<Void> met() {
    return met;
  }

  /** Marks that {@code connect} has returned. Later values reach the program as changes. */
  void handOver() {
    isAwaited = false;
  }

  /** Returns the error of the last connection attempt, or null. */
  KonorException refusal() {
    return refusal;
  }

  /** Whether the agent has sent values that go through the resolver. */
  boolean isResolving() {
    return isResolving;
  }

  /** Whether the agent's last state had no revision. */
  boolean hasNoRevision() {
    return hasNoRevision;
  }

  void acknowledge(Outcome outcome) {
    String reason = outcome.reason();
    if (secrets != null) {
      Snapshot held = core.snapshot();
      if (outcome.phase().equals(Outcome.APPLIED) && outcome.activation() == held.activation())
        secrets.noteOutcome(held.digest(), reason == null);
      if (reason != null) reason = secrets.mask(reason, List.of());
    }
    Conversation conversation = current;
    if (conversation == null) return;
    Map<String, Object> fields = new HashMap<>();
    fields.put("group", options.group());
    fields.put("activation", outcome.activation());
    fields.put("phase", outcome.phase());
    fields.put("outcome", reason == null ? "ok" : "rejected");
    if (reason != null) fields.put("reason", reason);
    List<String> restartRequired = core.listeners().restartRequired();
    if (reason == null && outcome.phase().equals(Outcome.APPLIED) && !restartRequired.isEmpty()) {
      fields.put("restartRequired", restartRequired);
      if (core.listeners().restarts.isOffered(outcome.activation())) fields.put("restart", true);
    }
    // Without a resolver, only the core calls this method. Its lock keeps a withdrawal behind the declaration.
    if (secrets == null && outcome.phase().equals(Outcome.APPLIED)) {
      Map<String, Object> plain = Map.copyOf(fields);
      Runnable withdraw = () -> {
        if (conversation == current) conversation.tell("ack", plain);
      };
      if (core.declarePassive(withdraw)) fields.put("passive", true);
    }
    conversation.tell("ack", fields);
  }

  synchronized String unhealthy() {
    return unhealthy;
  }

  synchronized void reportHealth(String reason) {
    if (Objects.equals(reason, unhealthy)) return;
    unhealthy = reason;
    sendHealth();
  }

  private synchronized void sendHealth() {
    Map<String, Object> fields = new HashMap<>(Map.of("state", "running"));
    if (unhealthy != null) {
      String reason = secrets == null ? unhealthy : secrets.mask(unhealthy, List.of());
      fields.put("unhealthy", reason.substring(0, Math.min(reason.length(), Outcome.REASON_LENGTH_MAX)));
    }
    tell("status", fields);
  }

  boolean isConnected() {
    return current != null && refusal == null;
  }

  /** Returns how long the connection thread has been stalled, or zero if it runs normally. */
  Duration asleep() {
    long nanos = System.nanoTime() - ranNanos;
    return nanos < ASLEEP_NANOS ? Duration.ZERO : Duration.ofNanos(nanos);
  }

  /** Sends a request if connected. After a reconnect, the agent asks for missing acknowledgements. */
  void tell(String op, Map<String, Object> fields) {
    Conversation conversation = current;
    if (conversation == null) return;
    Map<String, Object> told = new HashMap<>(fields);
    told.put("group", options.group());
    conversation.tell(op, told);
  }

  /** Waits briefly for the agent to receive all queued requests, because the program may exit. */
  void flush() {
    Conversation conversation = current;
    if (conversation == null || Thread.currentThread() == thread) return;
    try {
      conversation.tell("ping", Map.of()).get(FLUSH_MS, TimeUnit.MILLISECONDS);
    } catch (InterruptedException hurry) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException | TimeoutException away) {
      // The next handshake recovers a missing acknowledgement.
    }
  }

  /** Wakes the thread to schedule pending measurements. */
  void wake() {
    Conversation conversation = current;
    if (conversation != null) conversation.wake();
  }

  /** Sends {@code bye} if connected, and stops the thread. */
  void close() {
    isEnded = true;
    wake();
    LockSupport.unpark(thread);
    try {
      thread.join(CLOSE_MS);
    } catch (InterruptedException hurry) {
      Thread.currentThread().interrupt();
    }
  }

  private void run() {
    int attempts = 0;
    while (!isEnded) {
      long beganNanos = System.nanoTime();
      KonorException reason = attend();
      core.setStale(true);
      if (isEnded) return;
      if (refusal == null || !refusal.code().equals(reason.code()))
        LOG.log(System.Logger.Level.WARNING, options.group() + ": " + reason.getMessage());
      refusal = reason;
      if (isFinal(reason)) met.completeExceptionally(reason);
      // Another process has the same instance ID, for example after a restore from a checkpoint.
      if (reason.code().equals("KONOR_SOCKET_SUPERSEDED")) instance = UUID.randomUUID().toString();
      attempts = System.nanoTime() - beganNanos > STEADY_NANOS ? 1 : attempts + 1;
      pause(attempts);
    }
  }

  /** Runs one connection and returns the error that ended it. */
  private KonorException attend() {
    Conversation conversation;
    try {
      conversation = new Conversation(options.socket(), () -> isEnded);
    } catch (IOException | RuntimeException nobody) {
      if (Files.exists(options.socket()) && !Files.isWritable(options.socket()))
        return new KonorException("KONOR_SOCKET_DENIED", "this user cannot access " + options.socket()
            + ": add it to the file's group, or start the agent with --socket-group", nobody);
      String message = "no agent is listening at " + options.socket()
          + ": start \"konor agent\", or set KONOR_SOCKET to its socket";
      return new KonorException("KONOR_SOCKET_UNREACHABLE", message, nobody);
    }
    try (conversation) {
      current = conversation;
      converse(conversation);
      return new KonorException("KONOR_SOCKET_DISCONNECTED", "this client is closed");
    } catch (KonorException refused) {
      return refused;
    } catch (IOException | RuntimeException | Error broken) {
      // This includes OutOfMemoryError. If the thread died, the program would never get another update.
      String message = "lost the connection to the agent: " + broken.getMessage();
      return new KonorException("KONOR_SOCKET_DISCONNECTED", message, broken);
    } finally {
      current = null;
      requests.take(false);
    }
  }

  private void converse(Conversation conversation) throws IOException {
    try {
      hello(conversation);
      while (!isEnded) {
        measurements.flushDue();
        long silentNanos = conversation.heardNanos() + SILENCE_NANOS;
        ranNanos = System.nanoTime();
        long untilNanos = ranNanos + PULSE_NANOS - silentNanos < 0 ? ranNanos + PULSE_NANOS : silentNanos;
        Map<String, Object> push = conversation.nextPush(measurements.nextNanos(untilNanos));
        if (push != null) take(conversation, push);
        else if (silentNanos - System.nanoTime() <= 0) conversation.ask("ping", Map.of());
      }
    } catch (Conversation.EndedException closed) {
      // The client closed during a request. It must still send bye.
    }
    measurements.flush();
    List<Map<String, Object>> counts = requests.take(false);
    if (!counts.isEmpty()) conversation.send("requests", Map.of("group", options.group(), "counts", counts));
    conversation.ask("bye", Map.of());
  }

  private void hello(Conversation conversation) throws IOException {
    long activation = core.snapshot().activation();
    Map<String, Object> group = new HashMap<>(Map.of("group", options.group()));
    if (activation > 0) group.put("activation", activation);
    Map<String, Object> answer = conversation.ask("hello", Map.of(
        "protocol", List.of(1, 1), "process", options.process(), "instance", instance,
        "pid", ProcessHandle.current().pid(), "prepare", true, "deltas", true, "requests", true, "groups", List.of(group)));
    if (!(answer.get("groups") instanceof Map<?, ?> groups)) throw new IOException("the hello response has no groups");
    if (unhealthy() != null) sendHealth();
    meet(conversation, groups.get(options.group()), false);
  }

  /** Skips a generation that was replaced during the fetch. An event for its successor follows. */
  private void meet(Conversation conversation, Object state, boolean isChange) throws IOException {
    Bundles.State next = resolved(bundles.read(conversation, state, true), Outcome.APPLIED);
    if (next == null) return;
    core.meet(next.snapshot(), isChange || next.owed(), isAwaited);
    refusal = null;
    hasNoRevision = next.snapshot().activation() == 0;
    if (!hasNoRevision || !options.require()) met.complete(null);
  }

  private void take(Conversation conversation, Map<String, Object> push) throws IOException {
    String event = (String) push.get("event");
    if (event.equals("ping")) {
      conversation.tell("ping", Map.of());
      return;
    }
    if (!options.group().equals(push.get("group"))) return;
    switch (event) {
      case "stale", "fresh" -> core.setStale(event.equals("stale"));
      case "restart" -> core.listeners().restarts.takeTurn();
      case "count" -> {
        if (Boolean.TRUE.equals(push.get("routes"))) requests.startRoutes();
        if (Boolean.TRUE.equals(push.get("durations"))) requests.startTiming();
        if (Boolean.TRUE.equals(push.get("stop"))) requests.take(false);
        else conversation.send("requests", Map.of("group", options.group(), "counts", requests.take(true)));
      }
      case "change" -> {
        // The state from hello was replaced before the fetch, so this event has the initial values.
        if (isAwaited) meet(conversation, push, true);
        else {
          Bundles.State next = resolved(bundles.read(conversation, push, true), Outcome.APPLIED);
          if (next != null) core.change(next.snapshot(), true);
        }
      }
      case "prepare" -> {
        // Decide once. Otherwise a listener added during the read would receive an empty candidate.
        boolean isLookedAt = core.looksAhead();
        Bundles.State next = resolved(bundles.read(conversation, push, isLookedAt || secrets != null), Outcome.PREPARE);
        if (next == null) return;
        if (isLookedAt) core.prepare(next.snapshot());
        else core.letPass(next.snapshot().activation());
      }
      default -> { /* A newer agent may say more than this client knows. */ }
    }
  }

  /** Returns the state with its secrets, or rejects it and returns null. */
  private Bundles.State resolved(Bundles.State state, String phase) {
    if (state == null || secrets == null || state.snapshot().activation() == 0) return state;
    Snapshot next = state.snapshot();
    Snapshot held = core.snapshot();
    if (next.activation() == held.activation() && next.digest().equals(held.digest()))
      return new Bundles.State(next.withValues(held.values()), state.owed());
    isResolving = true;
    try {
      return new Bundles.State(secrets.resolve(next, phase.equals(Outcome.APPLIED)), state.owed());
    } catch (KonorException failure) {
      acknowledge(new Outcome(next.activation(), phase, failure.getMessage()));
      LOG.log(System.Logger.Level.WARNING, "rejected revision " + next.revision() + ": " + failure.getMessage());
      refusal = null;
      met.completeExceptionally(failure);
      return null;
    }
  }

  /** Returns true if a retry cannot succeed, because the client is misconfigured or too old. */
  private static boolean isFinal(KonorException reason) {
    return reason.code().equals("KONOR_SOCKET_MALFORMED")
        || reason.code().equals("KONOR_SOCKET_PROTOCOL_UNSUPPORTED");
  }

  /** Backs off exponentially with jitter, so that clients do not all reconnect at once. */
  private void pause(int attempts) {
    long longestMs = Math.min(isAwaited ? AWAITED_PAUSE_MAX_MS : PAUSE_MAX_MS, PAUSE_MIN_MS << Math.min(attempts - 1, 10));
    double part = 0.1 + 0.9 * ThreadLocalRandom.current().nextDouble();
    long until = System.nanoTime() + (long) (longestMs * part * 1_000_000);
    for (long left = until - System.nanoTime(); left > 0 && !isEnded; left = until - System.nanoTime())
      LockSupport.parkNanos(this, left);
  }
}
