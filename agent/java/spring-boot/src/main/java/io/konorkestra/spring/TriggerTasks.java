package io.konorkestra.spring;

import io.konorkestra.spring.KeptValues.TriggerCode;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.scheduling.Trigger;
import org.springframework.scheduling.TriggerContext;
import org.springframework.scheduling.config.ScheduledTask;
import org.springframework.scheduling.config.ScheduledTaskHolder;
import org.springframework.scheduling.config.TriggerTask;
import org.springframework.scheduling.support.SimpleTriggerContext;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** The tasks whose custom trigger reads a changed property. Spring ends a task for good when its trigger throws or returns null. */
final class TriggerTasks {
  static final UnaryOperator<Object> LIVE = UnaryOperator.identity();

  /** Calls a trigger on the objects that the view returns for the application's own. */
  private interface Call extends Function<UnaryOperator<Object>, Object> {}

  private record Task(Call call, Set<ConfigurationPropertyName> inputs) {}

  /** The triggers that accept the current values, and that an extra call does not disturb. */
  private final List<Task> callable = new ArrayList<>();
  private final Map<ScheduledTask, Set<ConfigurationPropertyName>> registered = new HashMap<>();
  /** A TaskScheduler does not reveal its tasks. These are the inputs of the other triggers in the code that now throw or return null. */
  final Set<ConfigurationPropertyName> stopped = new HashSet<>();
  /** The inputs of the other triggers that cannot be called. */
  final Set<ConfigurationPropertyName> unchecked = new HashSet<>();

  /** Call it before the change takes effect. A trigger that already throws rejects nothing. */
  TriggerTasks(ConfigurableListableBeanFactory factory, StartupCode code, Function<Set<Origin>, Set<ConfigurationPropertyName>> namesIn) {
    Set<String> owners = new HashSet<>();
    for (ScheduledTaskHolder holder : factory.getBeansOfType(ScheduledTaskHolder.class, false, false).values()) {
      for (ScheduledTask scheduled : holder.getScheduledTasks()) {
        if (!(scheduled.getTask() instanceof TriggerTask task)) continue;
        Trigger trigger = task.getTrigger();
        // The name of a lambda's class starts with that of the class that declares it.
        String owner = ClassUtils.getMethod(trigger.getClass(), "nextExecution", TriggerContext.class).getDeclaringClass().getName()
            .replaceFirst("\\$\\$.*", "").replace('.', '/');
        if (!code.isInspected(owner)) continue;
        owners.add(owner);
        List<TriggerCode> own = code.kept().triggers.stream().filter(one -> one.creator().equals(owner)).toList();
        Set<ConfigurationPropertyName> inputs = Set.copyOf(namesIn.apply(own.stream().flatMap(one -> one.reads().stream()).collect(Collectors.toSet())));
        registered.put(scheduled, inputs);
        Call call = view -> ((Trigger) view.apply(trigger)).nextExecution(new SimpleTriggerContext());
        if (!inputs.isEmpty() && !code.kept().isIncomplete() && own.stream().noneMatch(TriggerCode::isStateful) && works(call, LIVE))
          callable.add(new Task(call, inputs));
      }
    }
    if (code.inspection().isEmpty() || code.kept().isIncomplete()) return;
    for (TriggerCode one : code.kept().triggers) {
      Set<ConfigurationPropertyName> inputs = namesIn.apply(one.reads());
      if (inputs.isEmpty()) continue;
      Call call = one.isStateful() ? null : rebuild(one, factory);
      if (call != null && works(call, LIVE)) callable.add(new Task(call, inputs));
      if (owners.contains(one.creator())) continue;
      if (call == null) unchecked.addAll(inputs);
      else if (!works(call, LIVE) || call.apply(LIVE) == null) stopped.addAll(inputs);
    }
  }

  /** Returns null unless the method's receiver and its captured variables are singletons. */
  private static Call rebuild(TriggerCode code, ConfigurableListableBeanFactory factory) {
    try {
      Method method = Stream.of(ClassUtils.forName(code.owner().replace('/', '.'), factory.getBeanClassLoader()).getDeclaredMethods())
          .filter(one -> one.getName().equals(code.method()) && List.of(one.getParameterTypes()).contains(TriggerContext.class)).findFirst().orElseThrow();
      method.setAccessible(true);
      Function<Class<?>, Object> singleton = type -> {
        String[] names = factory.getBeanNamesForType(type, false, false);
        Object bean = names.length == 1 && type.getClassLoader() != null ? factory.getSingleton(names[0]) : null;
        return Objects.requireNonNull(bean instanceof Advised ? AopProxyUtils.getSingletonTarget(bean) : bean);
      };
      Object receiver = Modifier.isStatic(method.getModifiers()) ? null : singleton.apply(method.getDeclaringClass());
      List<Object> captured = Stream.of(method.getParameterTypes()).limit(method.getParameterCount() - 1).map(singleton).toList();
      return view -> ReflectionUtils.invokeMethod(method, view.apply(receiver),
          Stream.concat(captured.stream().map(view), Stream.of(new SimpleTriggerContext())).toArray());
    } catch (ClassNotFoundException | LinkageError | RuntimeException unreachable) {
      return null;
    }
  }

  boolean canReject() {
    return !callable.isEmpty();
  }

  /** Throws if a trigger fails in the {@code next} view. A copy may lack state, so it must pass in the view of the current values. */
  void check(UnaryOperator<Object> now, UnaryOperator<Object> next) {
    for (Task task : callable) {
      if (works(task.call(), next) || (now != LIVE && !works(task.call(), now))) continue;
      String names = task.inputs().stream().map(Object::toString).sorted().collect(Collectors.joining(", "));
      throw new IllegalStateException(names + " is invalid for a scheduling trigger");
    }
  }

  Set<ConfigurationPropertyName> inputsOfEnded() {
    return registered.keySet().stream().filter(TriggerTasks::hasEnded).flatMap(one -> registered.get(one).stream()).collect(Collectors.toSet());
  }

  private static boolean works(Call call, UnaryOperator<Object> view) {
    try {
      call.apply(view);
      return true;
    } catch (RuntimeException invalid) {
      // The message may quote a secret.
      return false;
    }
  }

  /** The public {@code nextExecution} is also null for a task that is running or waits for a thread. */
  private static boolean hasEnded(ScheduledTask task) {
    DirectFieldAccessor fields = new DirectFieldAccessor(task);
    if (!fields.isReadableProperty("future")) return task.nextExecution() == null;
    return !(fields.getPropertyValue("future") instanceof Future<?> future) || future.isDone();
  }
}
