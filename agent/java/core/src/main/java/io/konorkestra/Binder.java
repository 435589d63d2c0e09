package io.konorkestra;

import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * Binds maps to records, and converts strings and numbers with {@link Scalars}. A missing key takes its value from the
 * record's no-argument constructor. Without that constructor, a missing key is an error.
 */
final class Binder {
  private Binder() {}

  static <R extends Record> R bind(Map<String, Object> values, Class<R> type) {
    return type.cast(record(values, type, ""));
  }

  /** @param at the path of the value, for error messages */
  static Object bind(Object value, Type type, String at) {
    if (type instanceof ParameterizedType generic) return generic(value, generic, at);
    if (!(type instanceof Class<?> wanted))
      throw new IllegalArgumentException(at + ": " + type + " is not a supported configuration type");
    if (wanted == Object.class) return value;
    if (wanted == List.class && value instanceof List<?>) return value;
    if (wanted == Map.class && value instanceof Map<?, ?>) return value;
    if (wanted.isRecord()) {
      if (value instanceof Map<?, ?> map) return record(map, wanted, at);
      throw misfit(value, "a map", at);
    }
    return Scalars.bind(value, wanted, at);
  }

  static MisfitException misfit(Object value, String wanted, String at) {
    // The message omits the value, because it appears in logs and in the rollout.
    String kind = value == null ? "null" : value instanceof Map ? "a map" : value instanceof List ? "a list"
        : value instanceof String ? "text" : value instanceof Boolean ? "a boolean" : "a number";
    return new MisfitException(at + " is " + kind + ", but the code expects " + wanted);
  }

  private static Object generic(Object value, ParameterizedType type, String at) {
    Type member = type.getActualTypeArguments()[type.getActualTypeArguments().length - 1];
    if (type.getRawType() == Optional.class)
      return value == null ? Optional.empty() : Optional.of(bind(value, member, at));
    if (type.getRawType() == List.class) {
      if (!(value instanceof List<?> list)) throw misfit(value, "a list", at);
      List<Object> members = new ArrayList<>();
      for (Object one : list) members.add(bind(one, member, at + "[" + members.size() + "]"));
      return Collections.unmodifiableList(members);
    }
    if (type.getRawType() == Map.class && type.getActualTypeArguments()[0] == String.class) {
      if (!(value instanceof Map<?, ?> map)) throw misfit(value, "a map", at);
      Map<String, Object> members = new LinkedHashMap<>();
      map.forEach((key, one) -> members.put((String) key, bind(one, member, under(at, (String) key))));
      return Collections.unmodifiableMap(members);
    }
    throw new IllegalArgumentException(at + ": " + type + " is not a supported configuration type");
  }

  private static Object record(Map<?, ?> values, Class<?> type, String at) {
    RecordComponent[] components = type.getRecordComponents();
    Object[] members = new Object[components.length];
    Object defaults = null;
    for (int index = 0; index < components.length; index++) {
      RecordComponent component = components[index];
      String key = keyOf(component, values);
      if (values.containsKey(key)) {
        members[index] = bind(values.get(key), component.getGenericType(), under(at, key));
      } else if (component.getType() == Optional.class) members[index] = Optional.empty();
      else {
        if (defaults == null) defaults = defaultsOf(type, under(at, key));
        members[index] = read(component, defaults);
      }
    }
    Class<?>[] types = Arrays.stream(components).map(RecordComponent::getType).toArray(Class<?>[]::new);
    return construct(type, types, members, at);
  }

  private static Object defaultsOf(Class<?> type, String missing) {
    boolean hasDefaults = Arrays.stream(type.getDeclaredConstructors()).anyMatch(one -> one.getParameterCount() == 0);
    if (hasDefaults) return construct(type, new Class<?>[0], new Object[0], missing);
    throw new MisfitException(missing + " is missing");
  }

  private static Object construct(Class<?> type, Class<?>[] types, Object[] members, String at) {
    try {
      Constructor<?> constructor = type.getDeclaredConstructor(types);
      constructor.setAccessible(true);
      return constructor.newInstance(members);
    } catch (InvocationTargetException refused) {
      // The record's constructor rejected the values. Its message becomes the reason.
      Throwable cause = refused.getCause();
      String why = cause.getMessage() == null ? cause.getClass().getSimpleName() : cause.getMessage();
      throw new MisfitException(at.isEmpty() ? why : at + ": " + why, cause);
    } catch (ReflectiveOperationException closed) {
      throw new IllegalArgumentException(type + " has no accessible constructor", closed);
    }
  }

  private static Object read(RecordComponent component, Object record) {
    try {
      component.getAccessor().setAccessible(true);
      return component.getAccessor().invoke(record);
    } catch (ReflectiveOperationException closed) {
      throw new IllegalArgumentException(component + " cannot be read", closed);
    }
  }

  /** Maps {@code rateLimit} to the key rateLimit if that exists, and otherwise to rate-limit. */
  private static String keyOf(RecordComponent component, Map<?, ?> values) {
    Key named = component.getAnnotation(Key.class);
    if (named != null) return named.value();
    String name = component.getName();
    return values.containsKey(name) ? name : name.replaceAll("([A-Z])", "-$1").toLowerCase(Locale.ROOT);
  }

  private static String under(String at, String key) {
    return at.isEmpty() ? key : at + "." + key;
  }
}
