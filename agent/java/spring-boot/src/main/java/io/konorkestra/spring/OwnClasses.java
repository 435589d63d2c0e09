package io.konorkestra.spring;

import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.core.SpringVersion;
import org.springframework.util.ClassUtils;

/** Separates the application's classes from those of libraries. A type is null for the parent of Object. */
final class OwnClasses {
  private final ClassLoader loader;
  private final Set<String> packages = new HashSet<>();
  /** The jars and directories that hold components. */
  private final Set<String> locations = new HashSet<>();
  private final Map<String, Boolean> others = new ConcurrentHashMap<>();

  OwnClasses(ClassLoader loader) {
    this.loader = loader;
  }

  void addComponent(String type) {
    if (!packages.add(ClassUtils.getPackageName(type))) return;
    locations.add(locationOf(type));
    // A shaded jar also holds the libraries.
    locations.remove(locationOf(SpringVersion.class.getName()));
  }

  /** Returns whether the type is in the package of a component, or below it. */
  boolean isScanned(String type) {
    if (type == null || type.startsWith("[")) return false;
    String name = ClassUtils.getPackageName(type.replace('/', '.'));
    while (!packages.contains(name) && name.contains(".")) name = ClassUtils.getPackageName(name);
    return packages.contains(name);
  }

  /** Also includes a class that shares a jar with a component, or refers to a scanned package. */
  boolean includes(String type) {
    return isScanned(type) || (type != null && others.computeIfAbsent(type.replace('.', '/'), this::isRelated));
  }

  private boolean isRelated(String owner) {
    String location = owner.matches("(\\[|java/|org/springframework/).*") ? null : locationOf(owner);
    if (location == null) return false;
    if (locations.contains(location)) return true;
    try (InputStream bytes = loader.getResourceAsStream(owner + ".class")) {
      String text = bytes == null ? "" : new String(bytes.readAllBytes(), StandardCharsets.ISO_8859_1);
      return packages.stream().anyMatch(name -> !name.isEmpty() && text.contains(name.replace('.', '/') + "/"));
    } catch (IOException unreadable) {
      // The inspection fails on the same file, and then trusts no value.
      return true;
    }
  }

  /** Returns null for a class without a file. */
  private String locationOf(String type) {
    String file = type.replace('.', '/') + ".class";
    URL url = loader.getResource(file);
    return url == null ? null : url.toString().replace(file, "");
  }
}
