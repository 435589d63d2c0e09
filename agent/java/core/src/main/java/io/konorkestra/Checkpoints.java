package io.konorkestra;

import java.lang.reflect.Proxy;

/**
 * Registers hooks for checkpoint and restore (CRaC), which allows no open sockets. The API comes from the JDK or from
 * {@code org.crac}. Both are optional, so this class loads them by name.
 */
final class Checkpoints {
  private Checkpoints() {}

  /**
   * Runs {@code before} before a checkpoint and {@code after} after a restore.
   *
   * @return the registration, which CRaC holds only weakly; null without CRaC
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
        // Try the next package.
      }
    }
    return null;
  }
}
