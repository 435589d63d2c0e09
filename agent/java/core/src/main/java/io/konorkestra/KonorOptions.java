package io.konorkestra;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Connection options. Create them with {@link #of}.
 *
 * @param group the group
 * @param process the program's name, shared by all its instances
 * @param socket the agent's socket
 * @param require whether {@code connect} fails with {@code KONOR_SOCKET_UNREACHABLE} without an agent
 * @param connectTimeout how long to wait for the agent
 * @param settle how long the process must run before its initial values count as applied
 * @param started starts the settle time when it completes; a failure rejects the initial values
 * @param secretResolver resolves {@code $secret} references; null leaves them unchanged
 */
public record KonorOptions(
    String group, String process, Path socket, boolean require, Duration connectTimeout, Duration settle,
    CompletionStage<?> started, SecretResolver secretResolver) {

  /** Rejects null arguments, except for the resolver. */
  public KonorOptions {
    Objects.requireNonNull(group, "group");
    Objects.requireNonNull(process, "process");
    Objects.requireNonNull(socket, "socket");
    Objects.requireNonNull(connectTimeout, "connectTimeout");
    Objects.requireNonNull(settle, "settle");
    Objects.requireNonNull(started, "started");
  }

  /**
   * Returns the default options. The socket is {@code KONOR_SOCKET}, or the current user's default socket. The connect
   * timeout is two seconds, and the settle time is one second.
   *
   * @param group the group
   * @param process the program's name
   * @return the options
   */
  public static KonorOptions of(String group, String process) {
    return new KonorOptions(
        group, process, SocketPath.chosen(), false, Duration.ofSeconds(2), Duration.ofSeconds(1),
        CompletableFuture.completedStage(null), null);
  }

  /**
   * Sets the socket path.
   *
   * @param socket the agent's socket
   * @return a modified copy
   */
  public KonorOptions withSocket(Path socket) {
    return new KonorOptions(group, process, socket, require, connectTimeout, settle, started, secretResolver);
  }

  /**
   * Makes {@code connect} fail without an agent. Use it if the program cannot run on default values.
   *
   * @param require whether the agent must be reachable
   * @return a modified copy
   */
  public KonorOptions withRequire(boolean require) {
    return new KonorOptions(group, process, socket, require, connectTimeout, settle, started, secretResolver);
  }

  /**
   * Sets the connect timeout.
   *
   * @param connectTimeout how long to wait for the agent
   * @return a modified copy
   */
  public KonorOptions withConnectTimeout(Duration connectTimeout) {
    return new KonorOptions(group, process, socket, require, connectTimeout, settle, started, secretResolver);
  }

  /**
   * Sets the settle time.
   *
   * @param settle how long the process must run before its initial values count as applied
   * @return a modified copy
   */
  public KonorOptions withSettle(Duration settle) {
    return new KonorOptions(group, process, socket, require, connectTimeout, settle, started, secretResolver);
  }

  /**
   * Delays the acknowledgement of the initial values until the program has started.
   *
   * @param started completes when the program has started; a failure rejects the initial values
   * @return a modified copy
   */
  public KonorOptions withStarted(CompletionStage<?> started) {
    return new KonorOptions(group, process, socket, require, connectTimeout, settle, started, secretResolver);
  }

  /**
   * Sets the resolver for {@code $secret} references. A failure rejects the revision, and fails {@code connect} if that
   * revision is the first.
   *
   * @param secretResolver returns the value of a reference
   * @return a modified copy
   */
  public KonorOptions withSecretResolver(SecretResolver secretResolver) {
    return new KonorOptions(group, process, socket, require, connectTimeout, settle, started, secretResolver);
  }
}
