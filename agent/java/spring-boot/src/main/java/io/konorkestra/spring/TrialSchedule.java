package io.konorkestra.spring;

import java.time.Duration;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.annotation.ScheduledAnnotationBeanPostProcessor;
import org.springframework.scheduling.config.IntervalTask;
import org.springframework.util.ClassUtils;
import org.springframework.util.StringValueResolver;

/** Parses a schedule with Spring's own code, because the formats depend on its version. It has no scheduler, so nothing runs. */
final class TrialSchedule extends ScheduledAnnotationBeanPostProcessor {
  private TrialSchedule() {}

  /** Returns null if the schedule is valid. Spring's own messages quote the value. */
  static String problemOf(Scheduled schedule, StringValueResolver resolver) {
    TrialSchedule trial = new TrialSchedule();
    trial.setEmbeddedValueResolver(resolver);
    try {
      trial.processScheduled(schedule, ClassUtils.getMethod(Object.class, "toString"), new Object());
    } catch (RuntimeException invalid) {
      return "is invalid";
    }
    // Spring leaves this check to the executor.
    boolean lacksInterval = trial.getScheduledTasks().stream()
        .anyMatch(one -> one.getTask() instanceof IntervalTask task && task.getIntervalDuration().compareTo(Duration.ZERO) <= 0);
    return lacksInterval ? "is invalid" : null;
  }
}
