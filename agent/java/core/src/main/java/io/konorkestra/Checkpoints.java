package io.konorkestra;

import java.lang.reflect.Proxy;

/**
 * A process that is written to a file and started from it again (CRaC) may have no open socket meanwhile. Only some
 * JDKs know of it, and an application that wants it on others brings {@code org.crac}: so both are looked for by name.
 */
final class Checkpoints {
  private Checkpoints() {}

  /**
   * Has {@code before} run before a checkpoint, and {@code after} wherever the process goes on from it.
   *
   * @return to be kept as long as both matter, since the source of checkpoints does not; null where there are none
   */
  static Object watch(Runnable before, Runnable after) {
    for (String api : new String[] {"jdk.crac", "org.crac"}) {
      try {
        Class<?> resource = Class.forName(api + ".Resource");
        ClassLoader loader = Checkpoints.class.getClassLoader();
        Object watcher = Proxy.newProxyInstance(loader, new Class<?>[] {resource}, (self, method, args) -> {
          switch (method.getName()) {
            case "beforeCheckpoint" -> before.run();
            case "afterRestore" -> after.run();
            case "equals" -> { return self == args[0]; }
            case "hashCode" -> { return System.identityHashCode(self); }
            default -> { return "Konorkestra"; }
          }
          return null;
        });
        Object context = Class.forName(api + ".Core").getMethod("getGlobalContext").invoke(null);
        Class.forName(api + ".Context").getMethod("register", resource).invoke(context, watcher);
        return watcher;
      } catch (ReflectiveOperationException | LinkageError none) {
        // The next, or none.
      }
    }
    return null;
  }
}
