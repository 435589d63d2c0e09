package io.konorkestra.spring;

import io.konorkestra.Change;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.properties.ConfigurationPropertiesBean;
import org.springframework.boot.context.properties.bind.BindMethod;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.logging.LogLevel;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.PropertySource;
import org.springframework.scheduling.support.CronExpression;
import org.springframework.util.ClassUtils;

/**
 * Applies a change to the Environment, then to the {@code @ConfigurationProperties} beans. It first binds copies of the
 * beans. If that fails, it rejects the revision and changes nothing.
 */
final class Rebinder {
  /** The pending update of one bean. {@code fresh} is null if the bean cannot be copied. {@code statics} are the static fields after its binding. */
  private record Bound(ConfigurationPropertiesBean bean, Object fresh, Set<ConfigurationPropertyName> changed, List<StaticState> statics) {}

  private final ConfigurableApplicationContext application;
  private final GroupPropertySource group;
  private final KonorProperties settings;
  private final CurrentRecords records;
  private final CompletableFuture<Void> started;
  private final StartupReads reads;
  private final LogLevels logLevels;
  private final PendingProperties pending;
  /** The inputs of triggers outside of a registrar whose tasks may have ended. */
  private final Set<ConfigurationPropertyName> stopped = new HashSet<>();
  /** Null until the first change. */
  private ValueInjections injections;
  private StartupCode code;

  /** @param started delays changes until the start is complete, so that no bean mixes two revisions */
  Rebinder(ConfigurableApplicationContext application, GroupPropertySource group, KonorProperties settings, CurrentRecords records,
      CompletableFuture<Void> started, StartupReads reads, LogLevels logLevels, PendingProperties pending) {
    this.application = application;
    this.group = group;
    this.settings = settings;
    this.records = records;
    this.started = started;
    this.reads = reads;
    this.logLevels = logLevels;
    this.pending = pending;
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
    RevisionEnvironment rawNow = new RevisionEnvironment(application.getEnvironment(), group.properties());
    RevisionEnvironment rawNext =
        new RevisionEnvironment(application.getEnvironment(), FlatProperties.of(change.next().values(), settings.prefix()));
    Set<ConfigurationPropertyName> changed = ChangedNames.between(rawNow, rawNext);
    if (changed.isEmpty()) return;
    RevisionEnvironment now = asInstalled(rawNow);
    RevisionEnvironment next = asInstalled(rawNext);
    try (TrialContext trial = new TrialContext(application, next)) {
      List<Bound> bound = bind(trial, changed, beans());
      if (injections == null) injections = new ValueInjections(application.getBeanFactory());
      checkInjections(now, next, changed, bound);
      if (changed.stream().anyMatch(reads::includes))
        for (TypedRead read : code().typedReads())
          if (changed.contains(read.name()) && reads.includes(read.name())) read.check(now, next, application.getClassLoader());
      Map<String, LogLevel> levels = logLevels.read(next);
      if (!isActive) return;
      StartupCode code = code();
      code.inspection().ifPresent(Inspection::allowWaiting);
      Set<ConfigurationPropertyName> readOnce = readOnce(changed, bound, next, code);
      // A wrapper's own value may be a new decryption, or an old one from its cache.
      if (next != rawNext) ChangedNames.between(rawNext, next).stream().filter(changed::contains).forEach(readOnce::add);
      TriggerTasks triggers = new TriggerTasks(application.getBeanFactory(), code,
          origins -> code.kept().isIncomplete() ? readOnce : namesIn(origins, changed, bound));
      List<Bound> former = triggers.canReject() ? bindCopies(now, changed, bound) : List.of();
      triggers.check(trialObjects(now, former), trialObjects(next, bound));
      Runnable recheck = injections.checkLater(now, next, changesOf(bound, one -> one.fresh() == null));
      group.replace(rawNext.groupProperties());
      bindInPlace(bound, trial, rawNow, () -> {
        recheck.run();
        try {
          for (Bound one : bound) if (one.fresh() != null) readOnce.addAll(takeEffect(one));
          // A copy does not see the new values if the trigger reads them through a static field or a proxy.
          triggers.check(TriggerTasks.LIVE, TriggerTasks.LIVE);
        } catch (RuntimeException rejection) {
          former.forEach(this::takeEffect);
          throw rejection;
        }
      });
      // An earlier value does not revive a task, so its key starts over.
      Set<ConfigurationPropertyName> ended = triggers.inputsOfEnded();
      stopped.addAll(triggers.stopped);
      triggers.unchecked.stream().filter(name -> !CronExpression.isValidExpression(next.valueOf(name))).forEach(stopped::add);
      changed.stream().filter(stopped::contains).forEach(ended::add);
      changed.stream().filter(name -> !readOnce.contains(name) || ended.contains(name)).forEach(pending::forget);
      readOnce.addAll(ended);
      pending.update(change, rawNow, rawNext, readOnce);
      pending.report(change);
      logLevels.apply(levels);
    } catch (RuntimeException misfit) {
      // Omit the cause. Its message contains the value, which may be a secret.
      throw new IllegalStateException(Misfit.reasonOf(misfit, next.groupProperties()));
    }
  }

  /** A library may have wrapped the group's property source, for example to decrypt values. */
  private RevisionEnvironment asInstalled(RevisionEnvironment raw) {
    PropertySource<?> installed = application.getEnvironment().getPropertySources().get(GroupPropertySource.NAME);
    if (installed == group || installed == null) return raw;
    return new RevisionEnvironment(application.getEnvironment(), group.readThrough(installed, raw.groupProperties()));
  }

  private TrialObjects trialObjects(RevisionEnvironment revision, List<Bound> copies) {
    return new TrialObjects(code, live -> live == application.getEnvironment() ? revision
        : copies.stream().filter(one -> one.fresh() != null && one.bean().getInstance() == live).map(Bound::fresh).findFirst().orElse(live));
  }

  private StartupCode code() {
    Set<String> callers = reads.late().callers();
    if (code != null && code.isCurrent(callers)) return code;
    if (code != null) code.inspection().ifPresent(Inspection::cancel);
    code = new StartupCode(application.getBeanFactory(), callers, settings.analyzeCode());
    return code;
  }

  /** A copy shares static fields with the live bean. Its writes are undone here, and repeated when the change takes effect. */
  private List<Bound> bind(TrialContext trial, Set<ConfigurationPropertyName> changed, List<ConfigurationPropertiesBean> beans) {
    List<Bound> bound = new ArrayList<>();
    List<StaticState> undo = new ArrayList<>();
    try {
      for (ConfigurationPropertiesBean bean : beans) {
        ConfigurationPropertyName at = ConfigurationPropertyName.of(bean.getAnnotation().prefix());
        Set<ConfigurationPropertyName> below = changed.stream().filter(at::isAncestorOf).collect(Collectors.toSet());
        if (below.isEmpty()) continue;
        List<Field> fields = code().staticsOf(ClassUtils.getUserClass(bean.getInstance()));
        undo.addAll(0, StaticState.of(fields));
        bound.add(new Bound(bean, trial.make(bean), below, StaticState.of(fields)));
      }
    } finally {
      undo.forEach(StaticState::restore);
    }
    return bound;
  }

  /** Expressions such as {@code #{@report.cron}} see the copies of the beans. */
  private void checkInjections(
      RevisionEnvironment now, RevisionEnvironment next, Set<ConfigurationPropertyName> changed, List<Bound> bound) {
    Map<String, Bound> copies = bound.stream().filter(one -> one.fresh() != null)
        .collect(Collectors.toMap(one -> one.bean().getName(), one -> one));
    // A copy lacks the state that startup code adds. Compare it with another copy, so that this difference rejects nothing.
    ValueInjections.Inputs before = new ValueInjections.Inputs(
        now, name -> copies.containsKey(name) ? bindCopies(now, changed, List.of(copies.get(name))).get(0).fresh() : null);
    ValueInjections.Inputs after = new ValueInjections.Inputs(next, name -> copies.containsKey(name) ? copies.get(name).fresh() : null);
    injections.check(before, after, changed, changesOf(bound, one -> one.fresh() != null));
  }

  /** Binds the beans that can be copied to another revision. */
  private List<Bound> bindCopies(RevisionEnvironment revision, Set<ConfigurationPropertyName> changed, List<Bound> bound) {
    try (TrialContext trial = new TrialContext(application, revision)) {
      return bind(trial, changed, bound.stream().filter(one -> one.fresh() != null).map(Bound::bean).toList());
    }
  }

  private static Map<String, Set<ConfigurationPropertyName>> changesOf(List<Bound> bound, Predicate<Bound> filter) {
    return bound.stream().filter(filter).collect(Collectors.toMap(one -> one.bean().getName(), Bound::changed));
  }

  /** Returns the changed properties of which the application keeps an old value. */
  private Set<ConfigurationPropertyName> readOnce(
      Set<ConfigurationPropertyName> changed, List<Bound> bound, RevisionEnvironment next, StartupCode code) {
    Set<ConfigurationPropertyName> names = changed.stream().filter(reads::includes).collect(Collectors.toCollection(HashSet::new));
    names.addAll(reads.late().keptOf(changed, code));
    CopiedProperties copied = new CopiedProperties(application.getBeanFactory(), injections, code);
    for (Bound one : bound) {
      ConfigurationPropertyName at = ConfigurationPropertyName.of(one.bean().getAnnotation().prefix());
      for (ConfigurationPropertyName name : changed) {
        if (!at.isAncestorOf(name)) continue;
        // Without a fresh instance, the default of a removed property is unknown.
        boolean keepsRemoved = one.fresh() == null && next.valueOf(name) == null;
        if (keepsRemoved || copied.includes(one.bean(), name.subName(at.getNumberOfElements()))) names.add(name);
      }
    }
    return names;
  }

  /** Returns the changed properties that a value with these origins contains. */
  private Set<ConfigurationPropertyName> namesIn(Set<Origin> origins, Set<ConfigurationPropertyName> changed, List<Bound> bound) {
    Set<ConfigurationPropertyName> names = reads.late().readBy(origins, changed);
    for (Origin origin : origins) if (origin.kind() == Origin.Kind.KEY) names.add(ConfigurationPropertyName.adapt(origin.name(), '.'));
    names.retainAll(changed);
    for (Bound one : bound) {
      int depth = ConfigurationPropertyName.of(one.bean().getAnnotation().prefix()).getNumberOfElements();
      one.changed().stream().filter(name -> CopiedProperties.isAmong(code, origins, one.bean(), name.subName(depth))).forEach(names::add);
    }
    return names;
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

  /** Binds the beans that cannot be copied. They can still reject the revision, so they precede the {@code rest} of the change. */
  private void bindInPlace(List<Bound> bound, TrialContext trial, RevisionEnvironment now, Runnable rest) {
    List<ConfigurationPropertiesBean> touched = new ArrayList<>();
    try {
      for (Bound one : bound) {
        if (one.fresh() != null) continue;
        touched.add(one.bean());
        trial.bind(one.bean().getInstance(), one.bean().getName());
      }
      rest.run();
    } catch (RuntimeException rejection) {
      group.replace(now.groupProperties());
      try (TrialContext undo = new TrialContext(application, asInstalled(now))) {
        for (ConfigurationPropertiesBean bean : touched) undo.bind(bean.getInstance(), bean.getName());
      } catch (RuntimeException sealed) {
        rejection.addSuppressed(sealed);
      }
      throw rejection;
    }
  }

  /** Returns the names that the live bean did not accept. */
  private Set<ConfigurationPropertyName> takeEffect(Bound bound) {
    ConfigurationPropertiesBean bean = bound.bean();
    if (bean.asBindTarget().getBindMethod() == BindMethod.VALUE_OBJECT) {
      bound.statics().forEach(StaticState::restore);
      records.replace(bean.getName(), bound.fresh());
      return Set.of();
    }
    // After `instance = this`, the field must still refer to the live bean.
    bound.statics().stream().filter(one -> one.value() != bound.fresh()).forEach(StaticState::restore);
    int depth = ConfigurationPropertyName.of(bean.getAnnotation().prefix()).getNumberOfElements();
    return BeanUpdate.carry(bound.fresh(), bean.getInstance(), bound.changed(), depth);
  }
}
