package io.konorkestra.spring;

import java.lang.StackWalker.StackFrame;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Chooses the meaning of a dotted key for a direct Binder, which has no {@link DottedKeyHandler}. The added entry {@code [a.b]}
 * has no value for a Binder that has read {@code a.b} as a field of an object, or that needs a map. A property source does not
 * receive the target type, so this class reads the call stack.
 */
final class DirectBindings {
  private static final String BINDING = "org.springframework.boot.context.properties.bind.";
  private static final Pattern DOTTED_ENTRY = Pattern.compile("\\[([\\w-]*+\\.[\\w.-]*+)\\]");
  private static final int FRAMES_MAX = 400;
  /** A Binder is within this many frames of its lookup. Other lookups skip the rest of the stack. */
  private static final int LOOKUP_FRAMES_MAX = 20;

  /** @param objects the number of nested objects that the Binder is binding */
  private record Read(String caller, long objects, boolean needsMap, boolean isPath) {}

  /** The relaxed path of each added entry. */
  private final Map<String, String> paths = new HashMap<>();
  /** For each relaxed path, the spelling with the most brackets. */
  private final Map<String, String> entries = new HashMap<>();
  /** For each relaxed path, the last read that found its value in any spelling. */
  private final ThreadLocal<Map<String, Read>> reads = ThreadLocal.withInitial(HashMap::new);

  DirectBindings(Set<String> listed) {
    for (String name : listed) {
      String path = DOTTED_ENTRY.matcher(name).replaceAll(".$1");
      if (path.equals(name) || !listed.contains(path)) continue;
      paths.put(name, relaxed(path));
      entries.merge(relaxed(path), relaxed(name), (one, other) -> one.length() > other.length() ? one : other);
    }
  }

  /** Records the lookup of a path. A source above the group may answer it. */
  void observe(String name) {
    if (entries.isEmpty()) return;
    String path = relaxed(name);
    Read read = entries.containsKey(path) ? currentRead(true) : null;
    if (read != null) reads.get().put(path, read);
  }

  /** Records a lookup in the group, and returns whether it must find nothing. */
  boolean hides(String name) {
    observe(name);
    String path = paths.get(name);
    Read read = path == null ? null : currentRead(false);
    if (read == null) return false;
    if (read.needsMap()) return true;
    Read earlier = reads.get().get(path);
    if (earlier != null && earlier.caller().equals(read.caller())) {
      if (earlier.objects() > read.objects()) return true;
      // Only an object needs [a.b].c.d. Maps that have read the path get [a.b][c.d].
      if (earlier.isPath() && earlier.objects() == read.objects() && !relaxed(name).equals(entries.get(path))) return true;
    }
    reads.get().put(path, read);
    return false;
  }

  /** Returns null unless a direct Binder makes the lookup. */
  private static Read currentRead(boolean isPath) {
    if (StackWalker.getInstance().walk(all -> all.limit(LOOKUP_FRAMES_MAX).noneMatch(DirectBindings::isBinding))) return null;
    List<StackFrame> stack = StackWalker.getInstance().walk(all -> all.limit(FRAMES_MAX).toList());
    List<StackFrame> binding = stack.stream().filter(DirectBindings::isBinding).toList();
    if (binding.getFirst().getClassName().endsWith("PlaceholdersResolver")) return null;
    int callerIndex = stack.indexOf(binding.getLast()) + 1;
    if (callerIndex == stack.size() || stack.get(callerIndex).getClassName().endsWith(".ConfigurationPropertiesBinder")) return null;

    long objects = binding.stream().filter(frame -> frame.getMethodName().equals("bindDataObject")).count();
    return new Read(stack.get(callerIndex).toString(), objects, binding.getFirst().getClassName().equals(BINDING + "MapBinder"), isPath);
  }

  /** A Binder looks up {@code client-id} for a key that is written as {@code clientId} or {@code client_id}. */
  private static String relaxed(String name) {
    return name.replace("-", "").replace("_", "").toLowerCase(Locale.ROOT);
  }

  private static boolean isBinding(StackFrame frame) {
    return frame.getClassName().startsWith(BINDING);
  }
}
