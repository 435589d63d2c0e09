package io.konorkestra.spring;

import io.konorkestra.Konor;
import io.konorkestra.KonorOptions;
import io.konorkestra.TestKonor;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MutablePropertySources;
import org.springframework.core.env.StandardEnvironment;

/**
 * Connects to the group in {@code konorkestra.group} before any bean is created. Spring Boot discovers this class
 * automatically.
 */
public final class KonorInitializer implements ApplicationContextInitializer<ConfigurableApplicationContext> {
  /** Called by Spring Boot. */
  public KonorInitializer() {}

  @Override
  public void initialize(ConfigurableApplicationContext application) {
    ConfigurableEnvironment environment = application.getEnvironment();
    MutablePropertySources sources = environment.getPropertySources();
    KonorProperties settings = KonorProperties.of(environment);
    // A child context inherits the values of a connected parent.
    if (sources.contains(GroupPropertySource.NAME) || (settings.group().isEmpty() && !settings.test())) {
      StartupReads.removeUnused(sources);
      return;
    }

    CompletableFuture<Void> started = new CompletableFuture<>();
    Konor konor = settings.test()
        ? new TestKonor(Map.of())
        : Konor.connect(options(settings, environment).withStarted(started));
    String prefix = settings.prefix();
    Map<String, Object> first = konor.snapshot().values();
    GroupPropertySource values =
        new GroupPropertySource(konor.snapshot().group(), FlatProperties.of(first, prefix));
    // Environment variables override the group. The group overrides the application's files.
    String machine = StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME;
    if (sources.contains(machine)) sources.addAfter(machine, values);
    else sources.addFirst(values);

    CurrentRecords records = new CurrentRecords();
    StartupReads reads = StartupReads.install(sources);
    reads.watch(application);
    LogLevels logLevels = new LogLevels(environment, values);
    application.addBeanFactoryPostProcessor(logLevels);
    Rebinder rebinder =
        new Rebinder(application, values, prefix, records, started, reads, logLevels, new PendingProperties(prefix, first));
    // Register these first, so that the application's listeners see updated beans.
    konor.onPrepare(rebinder::prepare);
    konor.onChange(rebinder::apply);
    application.addBeanFactoryPostProcessor(records);
    application.addApplicationListener(new Lifetime(application, konor, records, values, started));
    register((BeanDefinitionRegistry) application.getBeanFactory(), konor);
  }

  private static KonorOptions options(KonorProperties settings, ConfigurableEnvironment environment) {
    String process = settings.process().isEmpty() ? environment.getProperty("spring.application.name", "") : settings.process();
    if (process.isEmpty())
      throw new IllegalStateException("konorkestra.group requires a process name: set spring.application.name");
    KonorOptions options = KonorOptions.of(settings.group(), process)
        .withRequire(settings.require()).withConnectTimeout(settings.connectTimeout());
    return settings.socket().isEmpty() ? options : options.withSocket(Path.of(settings.socket()));
  }

  private static void register(BeanDefinitionRegistry beans, Konor konor) {
    RootBeanDefinition definition = new RootBeanDefinition();
    definition.setBeanClass(konor instanceof TestKonor ? TestKonor.class : Konor.class);
    definition.setInstanceSupplier(() -> konor);
    // Otherwise Spring closes the client after a failed start, which the agent treats as a graceful shutdown.
    definition.setDestroyMethodName("");
    beans.registerBeanDefinition("konor", definition);
  }
}
