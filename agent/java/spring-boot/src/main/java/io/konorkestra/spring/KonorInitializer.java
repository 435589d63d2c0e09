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
 * Connects an application that names its group in {@code konorkestra.group} before any of its beans is made. Spring Boot finds
 * this class by itself.
 */
public final class KonorInitializer implements ApplicationContextInitializer<ConfigurableApplicationContext> {
  /** Made by Spring Boot. */
  public KonorInitializer() {}

  @Override
  public void initialize(ConfigurableApplicationContext application) {
    ConfigurableEnvironment environment = application.getEnvironment();
    MutablePropertySources sources = environment.getPropertySources();
    KonorProperties settings = KonorProperties.of(environment);
    // A child of an application that is connected has its parent's values already.
    if (sources.contains(GroupPropertySource.NAME) || (settings.group().isEmpty() && !settings.test())) return;

    CompletableFuture<Void> started = new CompletableFuture<>();
    Konor konor = settings.test()
        ? new TestKonor(Map.of())
        : Konor.connect(options(settings, environment).withStarted(started));
    String prefix = settings.prefix();
    GroupPropertySource values =
        new GroupPropertySource(konor.snapshot().group(), FlatProperties.of(konor.snapshot().values(), prefix));
    // What the machine says to this process stands above the group; the application's own files stand below it.
    String machine = StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME;
    if (sources.contains(machine)) sources.addAfter(machine, values);
    else sources.addFirst(values);

    CurrentRecords records = new CurrentRecords();
    Rebinder rebinder = new Rebinder(application, values, prefix, records, started);
    // The first listeners of this client: those of the application find everything in place.
    konor.onPrepare(rebinder::prepare);
    konor.onChange(rebinder::apply);
    application.addBeanFactoryPostProcessor(records);
    application.addApplicationListener(new Lifetime(application, konor, records, started));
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
    // Spring would close it when a start fails, and the agent would take that for an end in good order.
    definition.setDestroyMethodName("");
    beans.registerBeanDefinition("konor", definition);
  }
}
