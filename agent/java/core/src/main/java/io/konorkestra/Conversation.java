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
 * One connection of the socket protocol, seen from the process. One thread asks and takes what the agent pushes; any
 * other may {@link #tell} it something.
 */
final class Conversation implements Closeable {
  /** How long an answer may take. */
  private static final long ANSWER_NANOS = TimeUnit.SECONDS.toNanos(10);
  /** How long a process that ends waits to be heard. */
  private static final long FAREWELL_NANOS = TimeUnit.SECONDS.toNanos(3);
  /** Pushes that may wait while a bundle is fetched. */
  private static final int PUSHES_WAITING_MAX = 256;
  /** What needs no answer: an acknowledgement that is no longer awaited, and measurements that are not taken. */
  private static final Set<String> HARMLESS = Set.of(
      "KONOR_SOCKET_STALE_ACK", "KONOR_SOCKET_REPORT_REFUSED", "KONOR_SOCKET_REPORTS_FAST",
      "KONOR_SOCKET_OP_UNKNOWN");

  /** The program closed its client: what is asked now interests nobody. */
  static final class EndedException extends IOException {
    private static final long serialVersionUID = 1L;
  }

  private record Told(String op, Map<String, Object> fields, CompletableFuture<Void> answered) {}

  private record Awaited(long untilNanos, CompletableFuture<Void> answered) {}

  private final AgentSocket socket;
  private final BooleanSupplier isEnded;
  private final Queue<Told> outbox = new ConcurrentLinkedQueue<>();
  private final Queue<Map<String, Object>> pushes = new ArrayDeque<>();
  /** The answers to what was told, oldest first: the agent answers in order. */
  private final Map<Long, Awaited> awaited = new LinkedHashMap<>();
  private long nextId = 1;
  private long heardNanos = System.nanoTime();

  Conversation(Path path, BooleanSupplier isEnded) throws IOException {
    this.socket = new AgentSocket(path);
    this.isEnded = isEnded;
  }

  /** When anything was last received. */
  long heardNanos() {
    return heardNanos;
  }

  /**
   * Sends something soon whose answer matters only if it is a refusal; that breaks the connection off.
   *
   * @return done when the agent has heard it; never when the connection breaks before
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
    // After a farewell the agent takes nothing more.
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

  /** The next push; null when the time is over, and whenever there may be something else to do. */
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
      // An error that answers no request is the agent's last word on this connection.
      throw errorOf(frame);
    }
  }

  private static KonorException errorOf(Map<String, Object> frame) {
    Map<?, ?> error = frame.get("error") instanceof Map<?, ?> map ? map : Map.of();
    String code = error.get("code") instanceof String text ? text : "KONOR_SOCKET_INTERNAL";
    return new KonorException(code, error.get("message") instanceof String text ? text : "the agent rejected the request");
  }
}
