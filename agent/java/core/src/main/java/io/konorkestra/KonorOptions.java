package io.konorkestra;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * What to connect to, and how. Begin with {@link #of}.
 *
 * @param group the group
 * @param process what this program is called; all its copies share the name
 * @param socket the agent's socket
 * @param require whether to fail with {@code KONOR_SOCKET_UNREACHABLE} instead of going on without an agent
 * @param connectTimeout how long to wait for the agent
 * @param settle how long the process lives with the first values it meets until they count as applied
 * @param started when the process begins to live with them; if it fails, they are refused for that reason
 * @param secretResolver resolves {@code $secret} references; null leaves them unchanged
 */
public record KonorOptions(
    String group, String process, Path socket, boolean require, Duration connectTimeout, Duration settle,
    CompletionStage<?> started, SecretResolver secretResolver) {

  /**
   * Options without a secret resolver.
   *
   * @param group the group
   * @param process the program's name
   * @param socket the agent's socket
   * @param require whether the agent must be there
   * @param connectTimeout how long to wait for the agent
   * @param settle how long to live with the first values
   * @param started completes when the program runs
   */
  public KonorOptions(
      String group, String process, Path socket, boolean require, Duration connectTimeout, Duration settle,
      CompletionStage<?> started) {
    this(group, process, socket, require, connectTimeout, settle, started, null);
  }

  /** Refuses null, except for the resolver. */
  public KonorOptions {
    Objects.requireNonNull(group, "group");
    Objects.requireNonNull(process, "process");
    Objects.requireNonNull(socket, "socket");
    Objects.requireNonNull(connectTimeout, "connectTimeout");
    Objects.requireNonNull(settle, "settle");
    Objects.requireNonNull(started, "started");
  }

  /**
   * The usual: the socket that {@code KONOR_SOCKET} names or where an agent of this user puts it, two seconds of
   * patience, one to settle.
   *
   * @param group the group
   * @param process the program's name
   * @return options
   */
  public static KonorOptions of(String group, String process) {
    return new KonorOptions(
        group, process, SocketPath.chosen(), false, Duration.ofSeconds(2), Duration.ofSeconds(1),
        CompletableFuture.completedStage(null));
  }

  /**
   * With another socket.
   *
   * @param socket the agent's socket
   * @return options
   */
  public KonorOptions withSocket(Path socket) {
    return new KonorOptions(group, process, socket, require, connectTimeout, settle, started, secretResolver);
  }

  /**
   * For a program that cannot work with defaults.
   *
   * @param require whether the agent must be there
   * @return options
   */
  public KonorOptions withRequire(boolean require) {
    return new KonorOptions(group, process, socket, require, connectTimeout, settle, started, secretResolver);
  }

  /**
   * With more or less patience.
   *
   * @param connectTimeout how long to wait for the agent
   * @return options
   */
  public KonorOptions withConnectTimeout(Duration connectTimeout) {
    return new KonorOptions(group, process, socket, require, connectTimeout, settle, started, secretResolver);
  }

  /**
   * With another time to settle.
   *
   * @param settle how long to live with the first values
   * @return options
   */
  public KonorOptions withSettle(Duration settle) {
    return new KonorOptions(group, process, socket, require, connectTimeout, settle, started, secretResolver);
  }

  /**
   * For a program whose start takes a while and may fail because of the first values.
   *
   * @param started completes when the program runs, or with what it failed of
   * @return options
   */
  public KonorOptions withStarted(CompletionStage<?> started) {
    return new KonorOptions(group, process, socket, require, connectTimeout, settle, started, secretResolver);
  }

  /**
   * With a resolver for {@code $secret} references. A failure rejects the revision, and fails {@code connect} if that
   * revision is the first.
   *
   * @param secretResolver returns the value of a reference
   * @return options
   */
  public KonorOptions withSecretResolver(SecretResolver secretResolver) {
    return new KonorOptions(group, process, socket, require, connectTimeout, settle, started, secretResolver);
  }
}
