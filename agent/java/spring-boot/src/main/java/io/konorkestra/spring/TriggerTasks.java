package io.konorkestra.spring;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.context.ApplicationContext;
import org.springframework.scheduling.Trigger;
import org.springframework.scheduling.TriggerContext;
import org.springframework.scheduling.config.ScheduledTask;
import org.springframework.scheduling.config.ScheduledTaskHolder;
import org.springframework.scheduling.config.TriggerTask;
import org.springframework.scheduling.support.SimpleTriggerContext;
import org.springframework.util.ClassUtils;

/** The tasks whose custom trigger reads a changed property. Spring ends a task for good when its trigger throws or returns null. */
final class TriggerTasks {
  private record Task(ScheduledTask scheduled, Trigger trigger, Set<ConfigurationPropertyName> inputs, boolean canReject) {}

  private final List<Task> tasks = new ArrayList<>();

  /** Call it before the change takes effect. A trigger that already throws rejects nothing. */
  TriggerTasks(ApplicationContext application, StartupCode code, Function<Set<Origin>, Set<ConfigurationPropertyName>> namesIn) {
    for (ScheduledTaskHolder holder : application.getBeansOfType(ScheduledTaskHolder.class, false, false).values()) {
      for (ScheduledTask scheduled : holder.getScheduledTasks()) {
        if (!(scheduled.getTask() instanceof TriggerTask task)) continue;
        Trigger trigger = task.getTrigger();
        // The name of a lambda's class starts with that of the class that declares it.
        String owner = ClassUtils.getMethod(trigger.getClass(), "nextExecution", TriggerContext.class).getDeclaringClass().getName()
            .replaceFirst("\\$\\$.*", "").replace('.', '/');
        if (!code.isInspected(owner)) continue;
        Set<ConfigurationPropertyName> inputs = Set.copyOf(namesIn.apply(code.kept().readByTriggersOf(owner)));
        if (!inputs.isEmpty()) tasks.add(new Task(scheduled, trigger, inputs, !code.kept().hasStatefulTrigger(owner) && works(trigger)));
      }
    }
  }

  boolean canReject() {
    return tasks.stream().anyMatch(Task::canReject);
  }

  /** Throws if a trigger fails on the new values. They must be in place, because a trigger reads the live beans. */
  void check() {
    for (Task task : tasks) {
      if (!task.canReject() || works(task.trigger())) continue;
      String names = task.inputs().stream().map(Object::toString).sorted().collect(Collectors.joining(", "));
      throw new IllegalStateException(names + " is invalid for a scheduling trigger");
    }
  }

  Set<ConfigurationPropertyName> inputsOfEnded() {
    return tasks.stream().filter(one -> hasEnded(one.scheduled())).flatMap(one -> one.inputs().stream()).collect(Collectors.toSet());
  }

  private static boolean works(Trigger trigger) {
    try {
      trigger.nextExecution(new SimpleTriggerContext());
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
