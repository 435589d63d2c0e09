package io.konorkestra.spring;

import io.konorkestra.spring.Origin.Kind;
import java.lang.StackWalker.StackFrame;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiPredicate;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;

/** Records which code reads each property after startup, and decides whether that code keeps the value. */
final class LateReads {
  /** Above this limit, every property counts as kept if the application keeps any. */
  private static final int NAMES_MAX = 10_000;
  /** A sample walks the stack. Sampling of a name stops for good if its reads exceed this burst and rate, or its sites this limit. */
  private static final int BURST_MAX = 10_000;
  private static final int READS_PER_SECOND_MAX = 1000;
  private static final int SITES_MAX = 256;
  private static final int FRAMES_MAX = 200;
  private static final int CALLERS_MAX = 8;

  private static final class Samples {
    final Set<Origin> sites = ConcurrentHashMap.newKeySet();
    /** The number of reads by each class that was the nearest caller. */
    final Map<String, Long> readers = new ConcurrentHashMap<>();
    final AtomicLong total = new AtomicLong();
    final long startedAt;
    volatile boolean isBound;
    volatile boolean isStopped;

    Samples(long startedAt) {
      this.startedAt = startedAt;
    }
  }

  private final Map<String, Samples> names = new ConcurrentHashMap<>();
  private final Set<String> callers = ConcurrentHashMap.newKeySet();
  private final LongSupplier nanos;

  LateReads(LongSupplier nanos) {
    this.nanos = nanos;
  }

  void record(String property) {
    Samples samples = names.get(property);
    if (samples == null ? names.size() >= NAMES_MAX : samples.isStopped) return;
    List<StackFrame> frames = StackWalker.getInstance().walk(LateReads::nearest);
    if (frames.stream().anyMatch(StartupReads::isRepeatedOnChange)) return;
    long now = nanos.getAsLong();
    samples = names.computeIfAbsent(property, absent -> new Samples(now));
    String reader = "";
    for (int at = 1; at < frames.size(); at++) {
      StackFrame frame = frames.get(at);
      if (frame.getClassName().equals(Binder.class.getName())) samples.isBound = true;
      if (isFramework(frame)) continue;
      String owner = frame.getClassName().replace('.', '/');
      if (reader.isEmpty()) reader = owner;
      callers.add(owner);
      samples.sites.add(Origin.site(owner, frame.getMethodName(), frame.getLineNumber(), frames.get(at - 1).getMethodName()));
    }
    samples.readers.merge(reader, 1L, Long::sum);
    long allowed = BURST_MAX + READS_PER_SECOND_MAX * TimeUnit.NANOSECONDS.toSeconds(now - samples.startedAt);
    if (samples.total.incrementAndGet() > allowed || samples.sites.size() > SITES_MAX) samples.isStopped = true;
  }

  private static List<StackFrame> nearest(Stream<StackFrame> all) {
    int[] found = {0};
    return all.dropWhile(frame -> !isFramework(frame)).limit(FRAMES_MAX)
        .takeWhile(frame -> isFramework(frame) || ++found[0] <= CALLERS_MAX).toList();
  }

  /** Returns the classes that have taken part in a read. */
  Set<String> callers() {
    return callers;
  }

  /** Returns those of the changed properties whose old value the application may keep. */
  Set<ConfigurationPropertyName> keptOf(Set<ConfigurationPropertyName> changed, StartupCode code) {
    if (names.size() >= NAMES_MAX
        && (code.kept().isIncomplete() || code.kept().origins().stream().anyMatch(origin -> origin.kind() == Kind.SITE))) return changed;
    return select(changed, (property, samples) -> code.kept().isIncomplete() || isAmong(code.kept().origins(), property, samples)
        // The code of a library is unknown, so only a second read shows that it does not keep the value.
        || samples.readers.entrySet().stream().anyMatch(one -> one.getValue() == 1 && !code.kept().hasFollowed(one.getKey())));
  }

  /** Returns those of the changed properties that a lookup among the origins may have read. */
  Set<ConfigurationPropertyName> readBy(Set<Origin> origins, Set<ConfigurationPropertyName> changed) {
    return select(changed, (property, samples) -> isAmong(origins, property, samples));
  }

  private Set<ConfigurationPropertyName> select(Set<ConfigurationPropertyName> changed, BiPredicate<String, Samples> filter) {
    Set<ConfigurationPropertyName> selected = new HashSet<>();
    names.forEach((property, samples) -> {
      ConfigurationPropertyName read = ConfigurationPropertyName.adapt(property, '.');
      List<ConfigurationPropertyName> affected =
          changed.stream().filter(name -> read.equals(name) || (samples.isBound && read.isAncestorOf(name))).toList();
      if (!affected.isEmpty() && filter.test(property, samples)) selected.addAll(affected);
    });
    return selected;
  }

  private static boolean isAmong(Set<Origin> origins, String property, Samples samples) {
    return origins.contains(new Origin(Kind.KEY, property)) || samples.sites.stream().anyMatch(origins::contains)
        // A read without a sample may have come from any lookup that computes its key.
        || (samples.isStopped && origins.contains(Origin.COMPUTED_KEY));
  }

  private static boolean isFramework(StackFrame frame) {
    String type = frame.getClassName();
    return type.startsWith("org.springframework.") || type.startsWith("java.") || type.startsWith("jdk.") || type.contains("$$");
  }
}
