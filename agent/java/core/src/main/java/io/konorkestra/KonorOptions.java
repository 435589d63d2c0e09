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
 * @param require whether {@code connect} fails without the group's values
 * @param connectTimeout how long to wait for the values
 * @param settle how long the process must run before its initial values count as applied
 * @param started starts the settle time when it completes; a failure rejects the initial values
 * @param secretResolver resolves {@code $secret} references; null leaves them unchanged
 */
public record KonorOptions(
    String group, String process, Path socket, boolean require, Duration connectTimeout, Duration settle,
    CompletionStage<?> started, SecretResolver secretResolver) {

  private static final Duration REQUIRED_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration OPTIONAL_TIMEOUT = Duration.ofSeconds(2);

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
   * Returns the default options. The socket is {@code KONOR_SOCKET}, or the current user's default socket. The values
   * are required, unless {@code KONOR_REQUIRE} is {@code false}. The settle time is one second.
   *
   * @param group the group
   * @param process the program's name
   * @return the options
   */
  public static KonorOptions of(String group, String process) {
    return new KonorOptions(
        group, process, SocketPath.chosen(), true, REQUIRED_TIMEOUT, Duration.ofSeconds(1),
        CompletableFuture.completedStage(null), null).withRequire(!"false".equals(System.getenv("KONOR_REQUIRE")));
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
   * Sets whether {@code connect} fails without the group's values. With false, it returns a client whose snapshot is
   * empty and stale until they arrive.
   *
   * @param require whether the program needs the group's values to start
   * @return a modified copy
   */
  public KonorOptions withRequire(boolean require) {
    // Compare identities, because a caller may have chosen an equal duration.
    boolean isDefault = connectTimeout == REQUIRED_TIMEOUT || connectTimeout == OPTIONAL_TIMEOUT;
    Duration timeout = !isDefault ? connectTimeout : require ? REQUIRED_TIMEOUT : OPTIONAL_TIMEOUT;
    return new KonorOptions(group, process, socket, require, timeout, settle, started, secretResolver);
  }

  /**
   * Sets the connect timeout. The default is ten seconds, or two if the values are not required.
   *
   * @param connectTimeout how long to wait for the values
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
