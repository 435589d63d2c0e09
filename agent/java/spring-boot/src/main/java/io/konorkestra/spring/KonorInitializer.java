package io.konorkestra.spring;

import io.konorkestra.Konor;
import io.konorkestra.TestKonor;
import java.util.Map;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.context.properties.ConfigurationPropertiesBindHandlerAdvisor;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MutablePropertySources;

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
    Connection early = EarlyConnector.take(application, settings);
    // A child context inherits the values of a connected parent.
    if (early == null && (sources.contains(GroupPropertySource.NAME) || (settings.group().isEmpty() && !settings.test()))) {
      StartupReads.removeUnused(sources);
      return;
    }

    Connection connection = early == null ? Connection.open(settings, environment) : early;
    Konor konor = connection.konor();
    String prefix = settings.prefix();
    GroupPropertySource values = connection.values();
    LogLevels logLevels = new LogLevels(environment, values, early == null ? Map.of() : values.properties());
    values.replace(FlatProperties.of(connection.first(), prefix));

    CurrentRecords records = new CurrentRecords();
    StartupReads reads = StartupReads.install(sources);
    reads.watch(application);
    application.addBeanFactoryPostProcessor(logLevels);
    PendingProperties pending = new PendingProperties(prefix, connection.first());
    Rebinder rebinder = new Rebinder(application, values, settings, records, connection.started(), reads, logLevels, pending);
    Lifetime lifetime = new Lifetime(application, connection, records);
    if (settings.restart() == KonorProperties.Restart.EXIT) konor.onRestart(settings.restartSpread(), pending::isAppliedByRestart, lifetime::exit);
    // Register these first, so that the application's listeners see updated beans.
    konor.onPrepare(rebinder::prepare);
    konor.onChange(rebinder::apply);
    application.addBeanFactoryPostProcessor(records);
    application.addApplicationListener(lifetime);
    register((BeanDefinitionRegistry) application.getBeanFactory(), konor);
  }

  private static void register(BeanDefinitionRegistry beans, Konor konor) {
    RootBeanDefinition definition = new RootBeanDefinition();
    definition.setBeanClass(konor instanceof TestKonor ? TestKonor.class : Konor.class);
    definition.setInstanceSupplier(() -> konor);
    // Otherwise Spring closes the client after a failed start, which the agent treats as a graceful shutdown.
    definition.setDestroyMethodName("");
    beans.registerBeanDefinition("konor", definition);

    RootBeanDefinition advisor = new RootBeanDefinition(ConfigurationPropertiesBindHandlerAdvisor.class, () -> DottedKeyHandler::new);
    advisor.setAutowireCandidate(false);
    advisor.setRole(RootBeanDefinition.ROLE_INFRASTRUCTURE);
    beans.registerBeanDefinition("konorkestraDottedKeys", advisor);
  }
}
