package io.konorkestra.spring;

import io.konorkestra.Change;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.Collectors;
import org.springframework.boot.context.properties.ConfigurationPropertiesBean;
import org.springframework.boot.context.properties.bind.BindMethod;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.MutablePropertySources;
import org.springframework.core.env.PropertySource;

/**
 * Applies a change to the Environment, then to the {@code @ConfigurationProperties} beans. It first binds copies of the
 * beans. If that fails, it rejects the revision and changes nothing.
 */
final class Rebinder {
  private static final System.Logger LOG = System.getLogger("io.konorkestra.spring");

  /** The pending update of one bean. {@code fresh} is null if the bean cannot be copied. */
  private record Bound(ConfigurationPropertiesBean bean, Object fresh, Set<ConfigurationPropertyName> changed) {}

  private final ConfigurableApplicationContext application;
  private final GroupPropertySource group;
  private final String prefix;
  private final CurrentRecords records;
  private final CompletableFuture<Void> started;
  /** The properties of a partly applied change. The next change applies them again. */
  private Set<ConfigurationPropertyName> unsettled = Set.of();
  /** The beans that already caused a log message. */
  private final Set<String> holders = new HashSet<>();

  /** @param started delays changes until the start is complete, so that no bean mixes two revisions */
  Rebinder(ConfigurableApplicationContext application, GroupPropertySource group, String prefix, CurrentRecords records,
      CompletableFuture<Void> started) {
    this.application = application;
    this.group = group;
    this.prefix = prefix;
    this.records = records;
    this.started = started;
  }

  /** Throws if the candidate cannot be bound. Changes nothing. */
  void prepare(Change change) {
    rebind(change, false);
  }

  void apply(Change change) {
    rebind(change, true);
  }

  private void awaitStart() {
    try {
      started.join();
    } catch (CompletionException failed) {
      throw new IllegalStateException(failed.getCause().getMessage());
    }
  }

  private void rebind(Change change, boolean isActive) {
    awaitStart();
    GroupPropertySource next =
        new GroupPropertySource(group.getSource(), FlatProperties.of(change.next().values(), prefix));
    MutablePropertySources sources = sourcesWith(next);
    Set<ConfigurationPropertyName> changed = ChangedNames.between(sourcesWith(group), sources);
    changed.addAll(unsettled);
    if (changed.isEmpty()) return;
    try (TrialContext trial = new TrialContext(application, sources)) {
      List<Bound> bound = bind(trial, changed);
      if (!isActive) return;
      group.replace(next.properties());
      unsettled = changed;
      for (Bound one : bound) takeEffect(one, trial);
      unsettled = Set.of();
    } catch (RuntimeException misfit) {
      // Omit the cause. Its message contains the value, which may be a secret.
      throw new IllegalStateException(Misfit.reasonOf(misfit));
    }
  }

  private List<Bound> bind(TrialContext trial, Set<ConfigurationPropertyName> changed) {
    List<Bound> bound = new ArrayList<>();
    for (ConfigurationPropertiesBean bean : beans()) {
      ConfigurationPropertyName at = ConfigurationPropertyName.of(bean.getAnnotation().prefix());
      Set<ConfigurationPropertyName> below = changed.stream().filter(at::isAncestorOf)
          .map(name -> name.subName(at.getNumberOfElements())).collect(Collectors.toSet());
      if (!below.isEmpty()) bound.add(new Bound(bean, trial.make(bean), below));
    }
    return bound;
  }

  private MutablePropertySources sourcesWith(GroupPropertySource values) {
    MutablePropertySources sources = new MutablePropertySources();
    for (PropertySource<?> source : application.getEnvironment().getPropertySources()) {
      // Spring Boot's attached source is only a view of the other sources.
      if (ConfigurationPropertySources.isAttachedConfigurationPropertySource(source)) continue;
      sources.addLast(source == group ? values : source);
    }
    return sources;
  }

  /** Returns only existing beans. A bean that is created later gets the current values. */
  private List<ConfigurationPropertiesBean> beans() {
    ConfigurableListableBeanFactory factory = application.getBeanFactory();
    List<ConfigurationPropertiesBean> beans = new ArrayList<>();
    for (String name : factory.getBeanDefinitionNames()) {
      Object instance = records.find(name);
      if (instance == null && factory.containsSingleton(name)) instance = factory.getSingleton(name);
      if (instance == null) continue;
      ConfigurationPropertiesBean bean = ConfigurationPropertiesBean.get(application, instance, name);
      if (bean != null) beans.add(bean);
    }
    return beans;
  }

  private void takeEffect(Bound bound, TrialContext trial) {
    ConfigurationPropertiesBean bean = bound.bean();
    if (bound.fresh() == null) trial.bind(bean.getInstance(), bean.getName());
    else if (bean.asBindTarget().getBindMethod() != BindMethod.VALUE_OBJECT)
      BeanUpdate.carry(bound.fresh(), bean.getInstance(), bound.changed());
    else replace(bean, bound.fresh());
  }

  private void replace(ConfigurationPropertiesBean bean, Object fresh) {
    records.replace(bean.getName(), fresh);
    String type = bean.getInstance().getClass().getSimpleName();
    for (String holder : application.getBeanFactory().getDependentBeans(bean.getName()))
      if (holders.add(holder))
        LOG.log(System.Logger.Level.WARNING, "bean " + holder + " still uses the " + type
            + " that it was created with: inject an ObjectProvider<" + type + "> to receive changes");
  }
}
