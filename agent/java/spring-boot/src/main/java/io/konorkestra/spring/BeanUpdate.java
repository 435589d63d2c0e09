package io.konorkestra.spring;

import java.beans.PropertyDescriptor;
import java.lang.reflect.Field;
import java.util.Collection;
import java.util.HashSet;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.springframework.beans.BeanUtils;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName.Form;
import org.springframework.util.ReflectionUtils;

/**
 * Copies properties from a newly bound bean to the live one. It calls only the setters of changed properties, because a
 * running bean may reject other calls. For example, a connection pool accepts a new size but no URL.
 */
final class BeanUpdate {
  private BeanUpdate() {}

  /**
   * Returns the changed names that the live bean did not accept.
   *
   * @param depth the number of elements in the bean's prefix
   */
  static Set<ConfigurationPropertyName> carry(Object fresh, Object bean, Set<ConfigurationPropertyName> changed, int depth) {
    Set<ConfigurationPropertyName> unapplied = new HashSet<>();
    for (PropertyDescriptor property : BeanUtils.getPropertyDescriptors(bean.getClass())) {
      Set<ConfigurationPropertyName> below = below(property.getName(), changed, depth);
      if (below.isEmpty()) continue;
      try {
        Object value = read(fresh, property);
        if (Objects.equals(value, read(bean, property))) continue;
        if (property.getWriteMethod() != null) write(bean, property, value);
        else if (value != null) unapplied.addAll(fill(value, read(bean, property), below, depth + 1));
        // A setter that only adds entries leaves the removed ones.
        if (sizeOf(read(bean, property)) > sizeOf(value)) unapplied.addAll(below);
      } catch (RuntimeException sealed) {
        // The fresh instance accepted the value, so a restart applies it.
        unapplied.addAll(below);
      }
    }
    return unapplied;
  }

  private static int sizeOf(Object value) {
    return value instanceof Map<?, ?> map ? map.size() : value instanceof Collection<?> members ? members.size() : 0;
  }

  /** Updates a property that has a getter but no setter. */
  private static Set<ConfigurationPropertyName> fill(Object fresh, Object own, Set<ConfigurationPropertyName> changed, int depth) {
    if (fresh instanceof Map<?, ?> map) {
      Map<Object, Object> target = cast(own);
      target.keySet().retainAll(map.keySet());
      target.putAll(map);
    } else if (fresh instanceof Collection<?> members) {
      Collection<Object> target = cast(own);
      target.clear();
      target.addAll(members);
    } else return carry(fresh, own, changed, depth);
    return Set.of();
  }

  /** {@code rateLimit} matches {@code rate-limit}, {@code RATE_LIMIT} and Spring's other relaxed names. */
  private static Set<ConfigurationPropertyName> below(String property, Set<ConfigurationPropertyName> changed, int depth) {
    String uniform = uniform(property);
    return changed.stream()
        .filter(name -> name.getNumberOfElements() > depth && name.getElement(depth, Form.UNIFORM).equals(uniform))
        .collect(Collectors.toSet());
  }

  static String uniform(String property) {
    return property.toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9]", "");
  }

  private static Object read(Object bean, PropertyDescriptor property) {
    if (property.getReadMethod() != null) {
      ReflectionUtils.makeAccessible(property.getReadMethod());
      return ReflectionUtils.invokeMethod(property.getReadMethod(), bean);
    }
    Field field = ReflectionUtils.findField(bean.getClass(), property.getName());
    if (field == null)
      throw new IllegalStateException(bean.getClass().getName() + " has no getter for " + property.getName());
    ReflectionUtils.makeAccessible(field);
    return ReflectionUtils.getField(field, bean);
  }

  private static void write(Object bean, PropertyDescriptor property, Object value) {
    ReflectionUtils.makeAccessible(property.getWriteMethod());
    ReflectionUtils.invokeMethod(property.getWriteMethod(), bean, value);
  }

  @SuppressWarnings("unchecked")
  private static <T> T cast(Object value) {
    return (T) value;
  }
}
