package io.konorkestra.spring;

import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.util.ClassUtils;

/** A call such as {@code getProperty("workers", int.class)} in startup code. */
record TypedRead(String key, String className) {
  ConfigurationPropertyName name() {
    return ConfigurationPropertyName.adapt(key, '.');
  }

  /** Throws if the change breaks the call. The message contains no value. */
  void check(RevisionEnvironment now, RevisionEnvironment next, ClassLoader loader) {
    if (!ClassUtils.isPresent(className, loader)) return;
    Class<?> type = ClassUtils.resolveClassName(className, loader);
    if (!converts(next, type) && converts(now, type))
      throw new IllegalStateException(key + " cannot be converted to " + type.getSimpleName() + " for a getProperty call");
  }

  private boolean converts(RevisionEnvironment environment, Class<?> type) {
    try {
      environment.getProperty(key, type);
      return true;
    } catch (RuntimeException invalid) {
      return false;
    }
  }
}
