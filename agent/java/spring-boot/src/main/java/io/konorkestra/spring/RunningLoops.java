package io.konorkestra.spring;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;

/** Watches the threads that are in a loop with an old value. The code does not show how long a counted loop runs. */
final class RunningLoops {
  private static final long WAIT_NANOS_MAX = TimeUnit.SECONDS.toNanos(5);
  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
  /**
   * The servlet request that each thread is serving. Under load, consecutive requests have equal stacks.
   * Any other thread holds its value until a sample finds it outside the loop.
   */
  static final Map<Thread, Object> REQUESTS = new ConcurrentHashMap<>();

  private RunningLoops() {}

  /** Returns the properties of the loops that do not end in time, except the known ones. Call it after the new values are in place. */
  static Set<ConfigurationPropertyName> holding(
      KeptValues values, Function<Set<Origin>, Set<ConfigurationPropertyName>> namesIn, Set<ConfigurationPropertyName> known) {
    Set<ConfigurationPropertyName> possible = namesIn.apply(values.heldByAny());
    if (known.containsAll(possible)) return Set.of();
    Map<Set<Origin>, Set<ConfigurationPropertyName>> cache = new HashMap<>(Map.of(Set.of(), Set.of()));
    Function<StackTraceElement[], Set<ConfigurationPropertyName>> heldBy = stack -> cache.computeIfAbsent(values.heldBy(stack), namesIn);
    Map<Thread, Object> requests = new HashMap<>(REQUESTS);
    Map<Long, Thread> listed = Stream.concat(requests.keySet().stream(), Thread.getAllStackTraces().keySet().stream()).distinct()
        .collect(Collectors.toMap(Thread::getId, one -> one));
    Map<Long, Set<ConfigurationPropertyName>> holders = null;
    for (long startedAt = 0; ; LockSupport.parkNanos(PAUSE_NANOS)) {
      Map<Long, Set<ConfigurationPropertyName>> before = holders;
      Map<Long, Set<ConfigurationPropertyName>> now = holders = new HashMap<>();
      BiConsumer<Long, StackTraceElement[]> sample = (id, stack) -> {
        Set<ConfigurationPropertyName> names = new HashSet<>(heldBy.apply(stack));
        if (before != null) names.retainAll(before.getOrDefault(id, Set.of()));
        Thread thread = listed.get(id);
        boolean isSameWork = thread == null || REQUESTS.get(thread) == requests.get(thread);
        if (isSameWork && id != Thread.currentThread().getId() && !known.containsAll(names)) now.put(id, names);
      };
      for (long id : before == null ? listed.keySet() : before.keySet()) if (listed.containsKey(id)) sample.accept(id, listed.get(id).getStackTrace());
      // Without the stacks, any loop of the code may be running.
      if ((before == null || !listed.keySet().containsAll(before.keySet())) && !VirtualThreads.forEach(sample)) return possible;
      if (before == null) startedAt = System.nanoTime();
      if (now.isEmpty() || System.nanoTime() - startedAt > WAIT_NANOS_MAX) return now.values().stream().flatMap(Set::stream).collect(Collectors.toSet());
    }
  }
}
