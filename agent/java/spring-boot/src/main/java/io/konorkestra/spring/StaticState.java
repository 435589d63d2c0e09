package io.konorkestra.spring;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.springframework.util.ReflectionUtils;

/** The saved value of a static field. {@code contents} is a copy of a map or collection, and otherwise null. */
record StaticState(Field field, Object value, Object contents) {
  static List<StaticState> of(Collection<Field> fields) {
    return fields.stream().map(field -> {
      Object value = ReflectionUtils.getField(field, null);
      return new StaticState(field, value, contentsOf(value));
    }).toList();
  }

  private static Object contentsOf(Object value) {
    if (value instanceof Map<?, ?> map) return new LinkedHashMap<>(map);
    return value instanceof Collection<?> members ? new ArrayList<>(members) : null;
  }

  @SuppressWarnings("unchecked")
  void restore() {
    if (!Modifier.isFinal(field.getModifiers())) ReflectionUtils.setField(field, null, value);
    if (Objects.equals(contents, contentsOf(value))) return;
    if (value instanceof Map<?, ?> map) {
      map.keySet().retainAll(((Map<?, ?>) contents).keySet());
      ((Map<Object, Object>) map).putAll((Map<?, ?>) contents);
    } else {
      ((Collection<?>) value).clear();
      ((Collection<Object>) value).addAll((Collection<?>) contents);
    }
  }
}
