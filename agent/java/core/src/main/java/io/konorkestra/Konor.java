package io.konorkestra;

import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * A process's view of one group. Reads come from memory and never block.
 * While the agent is unreachable, they return the last good values.
 *
 * <pre>{@code
 * try (Konor konor = Konor.connect("payments-prod", "billing")) {
 *   int limit = konor.get("rate-limit", 100);
 *   konor.onChange(change -> pool.resize(change.next().get("pool", 10)));
 * }
 * }</pre>
 */
public interface Konor extends AutoCloseable {
  /**
   * Connects to a group through the agent on this node. Waits up to ten seconds for the group's values.
   *
   * @param group the group
   * @param process the program's name, shared by all its instances
   * @return a client
   * @throws KonorException if the agent rejects the connection, or the values do not arrive and {@code KONOR_REQUIRE}
   *     is not {@code false}
   */
  static Konor connect(String group, String process) {
    return connect(KonorOptions.of(group, process));
  }

  /**
   * Connects like {@link #connect(String, String)}, with options.
   *
   * @param options the connection options
   * @return a client
   * @throws KonorException if the agent rejects the connection, or the values do not arrive and
   *     {@link KonorOptions#require} is set
   */
  static Konor connect(KonorOptions options) {
    return SocketKonor.connect(options);
  }

  /**
   * Returns the current values as one immutable snapshot.
   *
   * @return the snapshot
   */
  Snapshot snapshot();

  /**
   * Returns a key's value, converted to the type of the default. Returns the default if the key is missing or the
   * conversion fails. A failed conversion is logged once. Never blocks or throws.
   *
   * @param <T> the type of the default
   * @param key the key
   * @param fallback the default; null disables the conversion
   * @return the value, or the default
   */
  default <T> T get(String key, T fallback) {
    return snapshot().get(key, fallback);
  }

  /**
   * Binds the values to a record. For example, the component {@code rateLimit} reads the key {@code rate-limit}. After
   * the first call, the client rejects any revision that cannot be bound and keeps its current values. A missing key
   * takes its value from the record's no-argument constructor, if there is one.
   *
   * @param <R> the record type
   * @param type the record's class
   * @return the same instance until the values change
   * @throws MisfitException if the current values cannot be bound
   */
  <R extends Record> R as(Class<R> type);

  /**
   * Adds a listener that validates each candidate before activation. It rejects a candidate by throwing.
   *
   * @param listener validates {@link Change#next}
   * @return a function that removes the listener
   */
  Runnable onPrepare(Listener listener);

  /**
   * Adds a listener that runs after each change of the snapshot. Listeners run one at a time on the client's thread.
   * The change counts as applied if all of them return, and as rejected if one throws. A listener that is added late,
   * for example after a slow start, first receives the missed changes as one change.
   *
   * @param listener applies the change
   * @return a function that removes the listener
   */
  Runnable onChange(Listener listener);

  /**
   * Adds a listener that runs when staleness changes, on the same thread as the other listeners. A stale client keeps
   * the last good values.
   *
   * @param listener receives true when the values become stale, and false when they become fresh
   * @return a function that removes the listener
   */
  Runnable onStale(Consumer<Boolean> listener);

  /**
   * Lets the process restart for the keys of {@link Change#requireRestart}. In a rollout with a bake, the wave waits for
   * the new process. After a rollback, an undo or an urgent change, the restart begins at a random moment. Other
   * revisions restart nothing, and neither does the test client. Call it once, before adding change listeners.
   *
   * @param spread the longest random delay, from zero to one day
   * @param helps returns whether a restart would apply a named key; it must not call this client
   * @param restart closes this client and exits; runs at most once, on a thread of its own
   */
  default void onRestart(Duration spread, Predicate<String> helps, Runnable restart) {}

  /**
   * Returns the client's status, for health checks and metrics. Stale values are no reason to restart a program.
   *
   * @return the current status
   */
  default Health health() {
    Snapshot now = snapshot();
    return new Health(!now.stale(), now.stale(), null, now.revision(), null, 0, 0, null);
  }

  /**
   * Reports a measurement for a policy's checks, as in {@code report("errorRate", 0.002)}. The client sends the mean of
   * each second. It drops measurements while the agent is unreachable. Never blocks or throws.
   *
   * @param metric a name that starts with a letter, followed by letters, digits, dots, underscores or hyphens
   * @param value a finite number
   */
  void report(String metric, double value);

  /**
   * Reports whether the process works, as in {@code reportHealth(false, "no database")}. A process is healthy until it
   * reports otherwise. While it is unhealthy, no change counts as applied and no bake advances. Never waits or throws.
   * The client sends only a changed result, and sends it again after a reconnect.
   *
   * @param healthy whether the process works
   * @param reason why it does not; may be null
   */
  default void reportHealth(boolean healthy, String reason) {}

  /**
   * Counts one request of the current revision, for a policy that watches requests. Never throws, and never waits for the
   * agent.
   *
   * @param ok whether the request succeeded
   */
  default void countRequest(boolean ok) {
    countRequest(ok, snapshot().revision());
  }

  /**
   * Counts a request that may have started before the last change.
   *
   * @param ok whether the request succeeded
   * @param revision the {@link Snapshot#revision} at the start of the request
   */
  default void countRequest(boolean ok, long revision) {}

  /**
   * Counts a request, and reports how long it took, for the policy option {@code onSlow}.
   *
   * @param ok whether the request succeeded
   * @param revision the {@link Snapshot#revision} at the start of the request
   * @param duration the time until the end of the response. It is ignored if it is null or negative, or unless the request
   *     succeeded.
   */
  default void countRequest(boolean ok, long revision, Duration duration) {
    countRequest(ok, revision);
  }

  /**
   * Counts work such as an outgoing call as a route of its own, and not in the process's total.
   *
   * @param ok whether the work succeeded
   * @param route a name such as {@code mail}. Central sees it, so it must contain no ID. If it is null or empty, the work
   *     counts as a request.
   */
  default void countRequest(boolean ok, String route) {
    if (route == null || route.isEmpty()) countRequest(ok);
  }

  /**
   * Counts an HTTP request by its status. 500 or more fails, and 3xx or 4xx is a refusal, except 304.
   *
   * @param status the HTTP status, or 500 for a request without a complete response
   * @param revision the {@link Snapshot#revision} at the start of the request
   */
  default void countResponse(int status, long revision) {
    countRequest(RequestResult.ofHttp(status) != RequestResult.FAILED, revision);
  }

  /**
   * Like {@link #countResponse(int, long)}, with a duration.
   *
   * @param status the HTTP status
   * @param revision the {@link Snapshot#revision} at the start of the request
   * @param duration as in {@link #countRequest(boolean, long, Duration)}
   */
  default void countResponse(int status, long revision, Duration duration) {
    countResponse(status, revision);
  }

  /**
   * Counts an HTTP request by its status, and also under its route.
   *
   * @param status the HTTP status, or 500 for a request without a complete response
   * @param revision the {@link Snapshot#revision} at the start of the request
   * @param method the HTTP method
   * @param path the request's path, with or without a query. It names the route if the template is null or a catch-all
   *     such as {@code /**}. Central sees only a hash of it.
   * @param template the router's template, such as {@code /carts/{id}}, or null. Central sees it, so it must contain no ID.
   */
  default void countResponse(int status, long revision, String method, String path, String template) {
    countResponse(status, revision);
  }

  /**
   * Like {@link #countResponse(int, long, String, String, String)}, with a duration.
   *
   * @param status the HTTP status
   * @param revision the {@link Snapshot#revision} at the start of the request
   * @param method the HTTP method
   * @param path the request's path
   * @param template the router's template, or null
   * @param duration as in {@link #countRequest(boolean, long, Duration)}
   */
  default void countResponse(int status, long revision, String method, String path, String template, Duration duration) {
    countResponse(status, revision, method, path, template);
  }

  /**
   * Counts a gRPC call by its status. {@code UNKNOWN}, {@code DEADLINE_EXCEEDED}, {@code UNIMPLEMENTED}, {@code INTERNAL},
   * {@code UNAVAILABLE} and {@code DATA_LOSS} fail, and other errors are refusals. The Spring Boot starter calls this for
   * the calls that a servlet serves.
   *
   * @param code the number of the status code
   * @param revision the {@link Snapshot#revision} at the start of the call
   */
  default void countGrpcCall(int code, long revision) {
    countRequest(RequestResult.ofGrpc(code) != RequestResult.FAILED, revision);
  }

  /**
   * Counts a gRPC call by its status, and also under its method.
   *
   * @param code the number of the status code
   * @param revision the {@link Snapshot#revision} at the start of the call
   * @param method the full name, such as {@code shop.Cart/Add}
   */
  default void countGrpcCall(int code, long revision, String method) {
    countGrpcCall(code, revision);
  }

  /**
   * Like {@link #countGrpcCall(int, long, String)}, with a duration.
   *
   * @param code the number of the status code
   * @param revision the {@link Snapshot#revision} at the start of the call
   * @param method the full name
   * @param duration as in {@link #countRequest(boolean, long, Duration)}
   */
  default void countGrpcCall(int code, long revision, String method, Duration duration) {
    countGrpcCall(code, revision, method);
  }

  /** Notifies the agent of a graceful shutdown, and releases the threads and the socket. Values stay readable. */
  @Override
  void close();
}
