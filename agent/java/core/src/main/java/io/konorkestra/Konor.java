package io.konorkestra;

import java.util.function.Consumer;

/**
 * A process's view of one group. The values are in memory: reading them never waits, and goes on with the last good
 * ones while the agent is away.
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
   * Connects to a group through the agent on this node. Waits for the agent for two seconds at most, then goes on
   * without: the snapshot is empty and stale until the agent is there.
   *
   * @param group the group
   * @param process what this program is called; all its copies share the name
   * @return a client
   * @throws KonorException when the agent is there and refuses
   */
  static Konor connect(String group, String process) {
    return connect(KonorOptions.of(group, process));
  }

  /**
   * As {@link #connect(String, String)}, with more to choose.
   *
   * @param options what to connect to, and how
   * @return a client
   * @throws KonorException when the agent refuses, or is not there and {@link KonorOptions#require} is set
   */
  static Konor connect(KonorOptions options) {
    return SocketKonor.connect(options);
  }

  /**
   * Everything at this moment, in one immutable piece.
   *
   * @return the snapshot
   */
  Snapshot snapshot();

  /**
   * The value of a key as the type of the default, or the default: when the key is missing, when nothing ever arrived,
   * and when the value does not fit (logged once). With a default of null it is given as it is. Never waits, never
   * throws.
   *
   * @param <T> the type of the default
   * @param key the key
   * @param fallback the default
   * @return the value, or the default
   */
  default <T> T get(String key, T fallback) {
    return snapshot().get(key, fallback);
  }

  /**
   * The values as a record; the component {@code rateLimit} is the key {@code rate-limit}. From the first call on, a
   * revision that does not fit the record is refused and the program keeps what it has. A key that is missing takes its
   * value from the record's constructor without arguments, if there is one.
   *
   * @param <R> the record
   * @param type the record's class
   * @return the same instance until the values change
   * @throws MisfitException when what is there now does not fit
   */
  <R extends Record> R as(Class<R> type);

  /**
   * Asks {@code listener} before each activation, when nothing has changed yet. Throwing refuses it.
   *
   * @param listener looks at {@link Change#next}
   * @return ends it
   */
  Runnable onPrepare(Listener listener);

  /**
   * Tells {@code listener} of each change after the snapshot was swapped, one at a time, on a thread of this client.
   * When it returns, the change is applied; when it throws, it is rejected. A listener that comes late, as after a
   * long start, first hears in one change what it missed.
   *
   * @param listener puts the change into effect
   * @return ends it
   */
  Runnable onChange(Listener listener);

  /**
   * Tells {@code listener} when the values grow stale (true) and when they are fresh again (false), on the thread of the
   * other listeners. A stale program works: it has the last good values.
   *
   * @param listener hears of each turn
   * @return ends it
   */
  Runnable onStale(Consumer<Boolean> listener);

  /**
   * How this client does, for a health page and for figures. A stale program works: do not restart it.
   *
   * @return the state of now
   */
  default Health health() {
    Snapshot now = snapshot();
    return new Health(!now.stale(), now.stale(), null, now.revision(), null, 0, 0, null);
  }

  /**
   * Tells what the process measured, as in {@code report("errorRate", 0.002)}, for the checks of a policy. Each
   * second's mean goes out. Never waits, never throws; what is measured while the agent is away is lost.
   *
   * @param metric a letter, then letters, digits, dots, underscores and hyphens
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

  /** Tells the agent that the process ends in good order, and lets go of threads and socket. Values stay readable. */
  @Override
  void close();
}
