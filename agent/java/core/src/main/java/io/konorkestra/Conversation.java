package io.konorkestra;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * The client side of one socket connection. One thread makes blocking requests and receives events. Any thread may
 * queue a request with {@link #tell}.
 */
final class Conversation implements Closeable {
  /** The response timeout. */
  private static final long ANSWER_NANOS = TimeUnit.SECONDS.toNanos(10);
  /** The response timeout during shutdown. */
  private static final long FAREWELL_NANOS = TimeUnit.SECONDS.toNanos(3);
  /** Pushes that may wait while a bundle is fetched. */
  private static final int PUSHES_WAITING_MAX = 256;
  /** Errors to ignore: an outdated acknowledgement and rejected measurements. */
  private static final Set<String> HARMLESS = Set.of(
      "KONOR_SOCKET_STALE_ACK", "KONOR_SOCKET_REPORT_REFUSED", "KONOR_SOCKET_REPORTS_FAST",
      "KONOR_SOCKET_OP_UNKNOWN");

  /** Aborts a request because the program closed its client. */
  static final class EndedException extends IOException {
    private static final long serialVersionUID = 1L;
  }

  private record Told(String op, Map<String, Object> fields, CompletableFuture<Void> answered) {}

  private record Awaited(long untilNanos, CompletableFuture<Void> answered) {}

  private final AgentSocket socket;
  private final BooleanSupplier isEnded;
  private final Queue<Told> outbox = new ConcurrentLinkedQueue<>();
  private final Queue<Map<String, Object>> pushes = new ArrayDeque<>();
  /** Pending responses, oldest first. The agent responds in order. */
  private final Map<Long, Awaited> awaited = new LinkedHashMap<>();
  private long nextId = 1;
  private long heardNanos = System.nanoTime();

  Conversation(Path path, BooleanSupplier isEnded) throws IOException {
    this.socket = new AgentSocket(path);
    this.isEnded = isEnded;
  }

  /** Returns the time of the last received frame. */
  long heardNanos() {
    return heardNanos;
  }

  /**
   * Queues a request. An error response closes the connection.
   *
   * @return completes when the agent responds; never completes if the connection closes first
   */
  CompletableFuture<Void> tell(String op, Map<String, Object> fields) {
    Told told = new Told(op, fields, new CompletableFuture<>());
    outbox.add(told);
    socket.wake();
    return told.answered;
  }

  void wake() {
    socket.wake();
  }

  /** Sends a request and waits for its answer. */
  Map<String, Object> ask(String op, Map<String, Object> fields) throws IOException {
    boolean isFarewell = op.equals("bye");
    long until = System.nanoTime() + (isFarewell ? FAREWELL_NANOS : ANSWER_NANOS);
    // The agent accepts no requests after bye.
    if (isFarewell) sendTold();
    long id = send(op, fields);
    while (until - System.nanoTime() > 0) {
      if (isEnded.getAsBoolean() && !isFarewell) throw new EndedException();
      sendTold();
      Map<String, Object> frame = receive(until);
      if (frame == null) continue;
      if (frame.get("id") instanceof Number answered && answered.longValue() == id) {
        if (Boolean.TRUE.equals(frame.get("ok"))) return frame;
        throw errorOf(frame);
      }
      sort(frame);
    }
    throw new KonorException("KONOR_SOCKET_REQUEST_TIMEOUT", "no response to " + op + " in time");
  }

  /** Returns the next event, or null after the deadline or when other work may be pending. */
  Map<String, Object> nextPush(long untilNanos) throws IOException {
    sendTold();
    if (!pushes.isEmpty()) return pushes.remove();
    long until = untilNanos;
    if (!awaited.isEmpty()) {
      long due = awaited.values().iterator().next().untilNanos;
      if (due - System.nanoTime() <= 0)
        throw new KonorException("KONOR_SOCKET_REQUEST_TIMEOUT", "the agent is not responding");
      if (due - until < 0) until = due;
    }
    Map<String, Object> frame = receive(until);
    if (frame != null) sort(frame);
    return pushes.poll();
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }

  /** Sends a request without expecting a response. Only the thread that asks may call it. */
  long send(String op, Map<String, Object> fields) throws IOException {
    long id = nextId++;
    Map<String, Object> request = new HashMap<>(fields);
    request.put("id", id);
    request.put("op", op);
    socket.send(CborWriter.write(request));
    return id;
  }

  private void sendTold() throws IOException {
    for (Told told = outbox.poll(); told != null; told = outbox.poll())
      awaited.put(send(told.op, told.fields), new Awaited(System.nanoTime() + ANSWER_NANOS, told.answered));
  }

  private Map<String, Object> receive(long untilNanos) throws IOException {
    byte[] body = socket.receive(untilNanos);
    if (body == null) return null;
    heardNanos = System.nanoTime();
    return CborReader.readMap(body);
  }

  private void sort(Map<String, Object> frame) throws IOException {
    if (frame.get("event") instanceof String) {
      if (pushes.size() >= PUSHES_WAITING_MAX) throw new IOException("too many events are waiting for a bundle");
      pushes.add(frame);
    } else if (frame.get("id") instanceof Number id) {
      Awaited told = awaited.remove(id.longValue());
      if (told != null) told.answered.complete(null);
      if (Boolean.TRUE.equals(frame.get("ok"))) return;
      KonorException refusal = errorOf(frame);
      if (!HARMLESS.contains(refusal.code())) throw refusal;
    } else {
      // The agent closes the connection after an error that belongs to no request.
      throw errorOf(frame);
    }
  }

  private static KonorException errorOf(Map<String, Object> frame) {
    Map<?, ?> error = frame.get("error") instanceof Map<?, ?> map ? map : Map.of();
    String code = error.get("code") instanceof String text ? text : "KONOR_SOCKET_INTERNAL";
    return new KonorException(code, error.get("message") instanceof String text ? text : "the agent rejected the request");
  }
}
