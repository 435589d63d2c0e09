package io.konorkestra.spring;

import java.lang.StackWalker.StackFrame;
import java.util.HashMap;
import java.util.List;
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
  private record Read(String caller, long objects) {}

  /** The path of each added entry. A path maps to itself. */
  private final Map<String, String> paths = new HashMap<>();
  /** For each path, the last read that found its value in any spelling. */
  private final ThreadLocal<Map<String, Read>> reads = ThreadLocal.withInitial(HashMap::new);

  DirectBindings(Set<String> listed) {
    for (String name : listed) {
      String path = DOTTED_ENTRY.matcher(name).replaceAll(".$1");
      if (!path.equals(name) && listed.contains(path)) paths.putAll(Map.of(name, path, path, path));
    }
  }

  /** Records a lookup, and returns whether it must find nothing. */
  boolean hides(String name) {
    String path = paths.get(name);
    if (path == null || StackWalker.getInstance().walk(all -> all.limit(LOOKUP_FRAMES_MAX).noneMatch(DirectBindings::isBinding))) return false;
    List<StackFrame> stack = StackWalker.getInstance().walk(all -> all.limit(FRAMES_MAX).toList());
    List<StackFrame> binding = stack.stream().filter(DirectBindings::isBinding).toList();
    if (binding.get(0).getClassName().endsWith("PlaceholdersResolver")) return false;
    int callerIndex = stack.indexOf(binding.get(binding.size() - 1)) + 1;
    if (callerIndex == stack.size() || stack.get(callerIndex).getClassName().endsWith(".ConfigurationPropertiesBinder")) return false;

    long objects = binding.stream().filter(frame -> frame.getMethodName().equals("bindDataObject")).count();
    Read read = new Read(stack.get(callerIndex).toString(), objects);
    if (!name.equals(path)) {
      if (binding.get(0).getClassName().equals(BINDING + "MapBinder")) return true;
      Read earlier = reads.get().get(path);
      if (earlier != null && earlier.caller().equals(read.caller()) && earlier.objects() > objects) return true;
    }
    reads.get().put(path, read);
    return false;
  }

  private static boolean isBinding(StackFrame frame) {
    return frame.getClassName().startsWith(BINDING);
  }
}
