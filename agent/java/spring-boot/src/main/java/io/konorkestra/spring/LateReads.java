package io.konorkestra.spring;

import io.konorkestra.spring.Origin.Kind;
import java.lang.StackWalker.StackFrame;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;

/** Records which code reads each property after startup, and decides whether that code keeps the value. */
final class LateReads {
  /** Above this limit, every property counts as kept if the application keeps any. */
  private static final int NAMES_MAX = 10_000;
  /** Later reads of a name cost one map lookup. */
  private static final int SAMPLES_MAX = 32;
  private static final int FRAMES_MAX = 200;
  private static final int CALLERS_MAX = 8;

  /** One read. {@code reader} is the class of the nearest caller. */
  private record Sample(String reader, List<Origin> sites, boolean isBound) {}

  /** The count of each distinct read. */
  private static final class Samples {
    final Map<Sample, Integer> counts = new ConcurrentHashMap<>();
    volatile int total;

    synchronized void add(Sample sample) {
      counts.merge(sample, 1, Integer::sum);
      total++;
    }
  }

  private final Map<String, Samples> names = new ConcurrentHashMap<>();
  private final Set<String> callers = ConcurrentHashMap.newKeySet();

  void record(String property) {
    Samples samples = names.get(property);
    if (samples == null ? names.size() >= NAMES_MAX : samples.total >= SAMPLES_MAX) return;
    List<StackFrame> frames = StackWalker.getInstance()
        .walk(all -> all.dropWhile(frame -> !isFramework(frame)).limit(FRAMES_MAX).toList());
    if (frames.stream().anyMatch(StartupReads::isRepeatedOnChange)) return;
    String reader = "";
    List<Origin> sites = new ArrayList<>();
    for (int at = 1; at < frames.size() && sites.size() < CALLERS_MAX; at++) {
      StackFrame frame = frames.get(at);
      if (isFramework(frame)) continue;
      String owner = frame.getClassName().replace('.', '/');
      if (sites.isEmpty()) reader = owner;
      callers.add(owner);
      sites.add(Origin.site(owner, frame.getMethodName(), frame.getLineNumber(), frames.get(at - 1).getMethodName()));
    }
    boolean isBound = frames.stream().anyMatch(frame -> frame.getClassName().equals(Binder.class.getName()));
    names.computeIfAbsent(property, absent -> new Samples()).add(new Sample(reader, sites, isBound));
  }

  /** Returns the classes that have taken part in a read. */
  Set<String> callers() {
    return callers;
  }

  /** Returns those of the changed properties whose old value the application may keep. */
  Set<ConfigurationPropertyName> keptOf(Set<ConfigurationPropertyName> changed, StartupCode code) {
    if (names.size() >= NAMES_MAX
        && (code.kept().isIncomplete() || code.kept().origins().stream().anyMatch(origin -> origin.kind() == Kind.SITE))) return changed;
    Set<ConfigurationPropertyName> kept = new HashSet<>();
    names.forEach((property, samples) -> {
      ConfigurationPropertyName read = ConfigurationPropertyName.adapt(property, '.');
      boolean isBound = samples.counts.keySet().stream().anyMatch(Sample::isBound);
      List<ConfigurationPropertyName> affected =
          changed.stream().filter(name -> read.equals(name) || (isBound && read.isAncestorOf(name))).toList();
      if (!affected.isEmpty() && isKept(property, samples, code.kept())) kept.addAll(affected);
    });
    return kept;
  }

  private static boolean isKept(String property, Samples samples, KeptValues values) {
    if (values.isIncomplete() || values.origins().contains(new Origin(Kind.KEY, property))) return true;
    if (samples.counts.keySet().stream().flatMap(one -> one.sites().stream()).anyMatch(values.origins()::contains)) return true;
    // The code of a library is unknown, so only a second read shows that it does not keep the value.
    return samples.counts.entrySet().stream().filter(one -> !values.hasFollowed(one.getKey().reader()))
        .collect(Collectors.toMap(one -> one.getKey().reader(), Map.Entry::getValue, Integer::sum)).containsValue(1);
  }

  private static boolean isFramework(StackFrame frame) {
    String type = frame.getClassName();
    return type.startsWith("org.springframework.") || type.startsWith("java.") || type.startsWith("jdk.") || type.contains("$$");
  }
}
