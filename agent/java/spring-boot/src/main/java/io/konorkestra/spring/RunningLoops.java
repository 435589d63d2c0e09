package io.konorkestra.spring;

import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;

/** Watches the threads that are in a loop with an old value. The code does not show how long a counted loop runs. */
final class RunningLoops {
  private static final long WAIT_NANOS_MAX = TimeUnit.SECONDS.toNanos(5);
  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
  /** The servlet request that each thread is serving. Under load, consecutive requests have equal stacks. */
  static final Map<Thread, Object> REQUESTS = new ConcurrentHashMap<>();
  /** The JVM does not list virtual threads, so this set holds those that have read a value. */
  private static final Set<Thread> READERS = Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

  private RunningLoops() {}

  static void recordReader() {
    Thread thread = Thread.currentThread();
    if (thread.getClass().getName().equals("java.lang.VirtualThread") && !REQUESTS.containsKey(thread)) READERS.add(thread);
  }

  /** Returns the properties of the loops that do not end in time, except the known ones. Call it after the new values are in place. */
  static Set<ConfigurationPropertyName> holding(
      KeptValues values, Function<Set<Origin>, Set<ConfigurationPropertyName>> namesIn, Set<ConfigurationPropertyName> known) {
    Map<Set<Origin>, Set<ConfigurationPropertyName>> cache = new HashMap<>(Map.of(Set.of(), Set.of()));
    Function<StackTraceElement[], Set<ConfigurationPropertyName>> heldBy = stack -> cache.computeIfAbsent(values.heldBy(stack), namesIn);
    Map<Thread, Set<ConfigurationPropertyName>> threads = new HashMap<>();
    Map<Thread, Object> requests = new HashMap<>(REQUESTS);
    Map<Thread, StackTraceElement[]> stacks = new HashMap<>(Thread.getAllStackTraces());
    Stream.concat(requests.keySet().stream(), Stream.of(READERS.toArray(new Thread[0]))).forEach(one -> stacks.computeIfAbsent(one, Thread::getStackTrace));
    stacks.forEach((thread, stack) -> {
      if (thread != Thread.currentThread() && (requests.containsKey(thread) || Stream.of(stack).noneMatch(RunningLoops::isHandler)))
        threads.put(thread, new HashSet<>(heldBy.apply(stack)));
    });
    long startedAt = System.nanoTime();
    while (true) {
      threads.entrySet().removeIf(one -> known.containsAll(one.getValue()) || REQUESTS.get(one.getKey()) != requests.get(one.getKey()));
      if (threads.isEmpty() || System.nanoTime() - startedAt > WAIT_NANOS_MAX) break;
      LockSupport.parkNanos(PAUSE_NANOS);
      threads.forEach((thread, names) -> names.retainAll(heldBy.apply(thread.getStackTrace())));
    }
    return threads.values().stream().flatMap(Set::stream).collect(Collectors.toSet());
  }

  /** The next request or message reads again. Under load, its stack looks like that of the previous one. */
  private static boolean isHandler(StackTraceElement frame) {
    return frame.getClassName().endsWith(".InvocableHandlerMethod") || frame.getClassName().startsWith("jakarta.servlet.");
  }
}
