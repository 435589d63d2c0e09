package io.konorkestra.spring;

import io.konorkestra.Konor;
import io.konorkestra.KonorOptions;
import io.konorkestra.TestKonor;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.springframework.core.SpringProperties;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MutablePropertySources;
import org.springframework.core.env.StandardEnvironment;

/**
 * A client whose values are in an Environment.
 *
 * @param first the values that the application starts with
 * @param started completes when the application has started or failed
 */
record Connection(Konor konor, Map<String, Object> first, GroupPropertySource values, CompletableFuture<Void> started) {
  /** The property source omits log levels until {@link LogLevels} has recorded those of the application itself. */
  static Connection open(KonorProperties settings, ConfigurableEnvironment environment) {
    CompletableFuture<Void> started = new CompletableFuture<>();
    Konor konor = settings.test()
        ? new TestKonor(Map.of())
        : Konor.connect(options(settings, environment).withStarted(started));
    Map<String, Object> first = konor.snapshot().values();
    GroupPropertySource values =
        new GroupPropertySource(konor.snapshot().group(), LogLevels.omit(FlatProperties.of(first, settings.prefix())));
    MutablePropertySources sources = environment.getPropertySources();
    // Environment variables override the group. The group overrides the application's files.
    String machine = StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME;
    if (sources.contains(machine)) sources.addAfter(machine, values);
    else sources.addFirst(values);
    StartupReads.install(sources).forwardTo(values);
    return new Connection(konor, first, values, started);
  }

  /** Rejects the first values, unless the application has already started. */
  void fail(Throwable failure) {
    started.completeExceptionally(new IllegalStateException(Misfit.reasonOf(failure, values.properties())));
    konor.close();
  }

  void close() {
    // Release any change that waits for the start.
    started.cancel(false);
    konor.close();
  }

  private static KonorOptions options(KonorProperties settings, ConfigurableEnvironment environment) {
    String process = settings.process().isEmpty() ? environment.getProperty("spring.application.name", "") : settings.process();
    if (process.isEmpty())
      throw new IllegalStateException("konorkestra.group requires a process name: set spring.application.name");
    KonorOptions options = KonorOptions.of(settings.group(), process);
    if (settings.require() != null) options = options.withRequire(settings.require());
    else if (isTestOrBuild(environment)) options = options.withRequire(false);
    if (settings.connectTimeout() != null) options = options.withConnectTimeout(settings.connectTimeout());
    return settings.socket().isEmpty() ? options : options.withSocket(Path.of(settings.socket()));
  }

  /**
   * Whether this start serves no users: a {@code @SpringBootTest} or a test slice, or a training run for class data sharing.
   * Spring reads {@code spring.context.exit} from system properties, and never from the Environment.
   */
  private static boolean isTestOrBuild(ConfigurableEnvironment environment) {
    return environment.getPropertySources().contains("Inlined Test Properties")
        || "onRefresh".equalsIgnoreCase(SpringProperties.getProperty("spring.context.exit"));
  }
}
