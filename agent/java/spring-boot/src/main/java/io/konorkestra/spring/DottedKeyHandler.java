package io.konorkestra.spring;

import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.springframework.beans.BeanUtils;
import org.springframework.boot.context.properties.bind.AbstractBindHandler;
import org.springframework.boot.context.properties.bind.BindContext;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.UnboundConfigurationPropertiesException;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName.Form;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertyState;
import org.springframework.boot.convert.ApplicationConversionService;
import org.springframework.core.ResolvableType;
import org.springframework.core.convert.ConversionFailedException;
import org.springframework.core.convert.ConverterNotFoundException;
import org.springframework.core.env.PropertySource;

/**
 * Chooses the meaning of a dotted key for a {@code @ConfigurationProperties} bean. The group lists the key first as the path
 * {@code a.b}, and then as the added entry {@code [a.b]}. Only the target type shows which one fits.
 */
final class DottedKeyHandler extends AbstractBindHandler {
  private final Set<ConfigurationPropertyName> bound = new HashSet<>();

  DottedKeyHandler(BindHandler parent) {
    super(parent);
  }

  @Override
  public <T> Bindable<T> onStart(ConfigurationPropertyName name, Bindable<T> target, BindContext context) {
    return isRedundant(name, target.getType(), context) ? null : super.onStart(name, target, context);
  }

  /** A scalar or a list that was bound as a path is no entry, except in a {@code Map<String, Object>}. */
  private boolean isRedundant(ConfigurationPropertyName name, ResolvableType type, BindContext context) {
    boolean isUntypedMap = Map.class.isAssignableFrom(type.toClass()) && type.asMap().getGeneric(1).toClass() == Object.class;
    if ((isUntypedMap || type.toClass() == Object.class) && isPathInsideEntry(name, context)) return true;
    if (type.toClass() == Object.class || !isAddedEntry(name, context) || !bound.contains(splitLast(name))) return false;
    return groupOf(context).getConfigurationProperty(name) != null || (!isUntypedMap && isInGroup(name.append("[0]"), context));
  }

  /** Only an object needs {@code [a.b].c.d}. Maps that have bound the whole path get {@code [a.b][c.d]}. */
  private boolean isPathInsideEntry(ConfigurationPropertyName name, BindContext context) {
    ConfigurationPropertyName path = splitAll(name);
    if (name.isLastElementIndexed() || path.getNumberOfElements() == name.getNumberOfElements() || !bound.contains(path)) return false;
    String key = name.getLastElement(Form.ORIGINAL);
    for (ConfigurationPropertyName parent = name.getParent(); !parent.isEmpty() && !parent.isLastElementIndexed(); parent = parent.getParent()) {
      key = parent.getLastElement(Form.ORIGINAL) + "." + key;
      if (isInGroup(parent.getParent().append(ConfigurationPropertyName.adapt("[" + key + "]", '.')), context)) return true;
    }
    return false;
  }

  @Override
  public Object onSuccess(ConfigurationPropertyName name, Bindable<?> target, BindContext context, Object result) {
    bound.add(name);
    return super.onSuccess(name, target, context, result);
  }

  @Override
  public Object onFailure(ConfigurationPropertyName name, Bindable<?> target, BindContext context, Exception error) throws Exception {
    Class<?> type = target.getType().toClass();
    // The path names a field that the object lacks. Spring ignores such a field.
    boolean isUnknownField = error instanceof ConverterNotFoundException && !BeanUtils.isSimpleValueType(type)
        && (!type.getName().startsWith("java.") || Map.class.isAssignableFrom(type));
    if (isAddedEntry(name, context) && (isUnknownField || bound.contains(splitLast(name)))) return null;
    if (Map.class.isAssignableFrom(type) && error instanceof ConversionFailedException failed && failed.getValue() instanceof String key
        && failed.getTargetType().getType() == target.getType().asMap().resolveGeneric(0)
        && isAddedEntry(name.append(ConfigurationPropertyName.adapt("[" + key + "]", '.')), context)) {
      Object map = onSuccess(name, target, context, bindByTextKeys(name, target, context));
      onFinish(name, target, context, map);
      return map;
    }
    return super.onFailure(name, target, context, error);
  }

  /** The binder converts a key to an enum or a number before a handler can skip its entry. */
  @SuppressWarnings("unchecked")
  private static Map<Object, Object> bindByTextKeys(ConfigurationPropertyName name, Bindable<?> target, BindContext context) {
    ResolvableType type = target.getType().asMap();
    Bindable<Map<String, Object>> byText =
        Bindable.of(ResolvableType.forClassWithGenerics(Map.class, ResolvableType.forClass(String.class), type.getGeneric(1)));
    Map<Object, Object> entries = new LinkedHashMap<>();
    context.getBinder().bind(name, byText, new DottedKeyHandler(DEFAULT)).orElse(Map.of()).forEach((key, value) ->
        entries.putIfAbsent(ApplicationConversionService.getSharedInstance().convert(key, type.getGeneric(0).toClass()), value));
    Map<Object, Object> defaults = target.getValue() == null ? null : (Map<Object, Object>) target.getValue().get();
    if (defaults == null) return entries;
    try {
      // The property may have no setter.
      defaults.putAll(entries);
      return new LinkedHashMap<>(defaults);
    } catch (UnsupportedOperationException immutable) {
      defaults.forEach(entries::putIfAbsent);
      return entries;
    }
  }

  /** If unknown fields are forbidden, one bound spelling of a key is enough. */
  @Override
  public void onFinish(ConfigurationPropertyName name, Bindable<?> target, BindContext context, Object result) throws Exception {
    try {
      super.onFinish(name, target, context, result);
    } catch (UnboundConfigurationPropertiesException strict) {
      Set<ConfigurationPropertyName> paths = new HashSet<>();
      for (ConfigurationPropertyName one : bound) if (isInGroup(one, context)) paths.add(splitAll(one));
      Set<ConfigurationProperty> unbound = new TreeSet<>(strict.getUnboundProperties());
      unbound.removeIf(property -> {
        ConfigurationPropertyName path = splitAll(property.getName());
        return isInGroup(path, context) && (paths.contains(path) || !path.equals(property.getName()));
      });
      if (!unbound.isEmpty()) throw new UnboundConfigurationPropertiesException(unbound);
    }
  }

  /** A key that the user wrote in brackets has no path. */
  private static boolean isAddedEntry(ConfigurationPropertyName name, BindContext context) {
    return endsInDottedKey(name) && isInGroup(name, context) && (isInGroup(splitLast(name), context) || isInGroup(splitAll(name), context));
  }

  private static boolean endsInDottedKey(ConfigurationPropertyName name) {
    return name.isLastElementIndexed() && name.getLastElement(Form.ORIGINAL).contains(".");
  }

  private static ConfigurationPropertyName splitLast(ConfigurationPropertyName name) {
    return name.getParent().append(lastAsPath(name));
  }

  private static ConfigurationPropertyName splitAll(ConfigurationPropertyName name) {
    return name.getNumberOfElements() < 2 ? name : splitAll(name.getParent()).append(lastAsPath(name));
  }

  private static ConfigurationPropertyName lastAsPath(ConfigurationPropertyName name) {
    String last = name.getLastElement(Form.ORIGINAL);
    return ConfigurationPropertyName.adapt(name.isLastElementIndexed() && !endsInDottedKey(name) ? "[" + last + "]" : last, '.');
  }

  private static boolean isInGroup(ConfigurationPropertyName name, BindContext context) {
    ConfigurationPropertySource group = groupOf(context);
    return group.getConfigurationProperty(name) != null || group.containsDescendantOf(name) == ConfigurationPropertyState.PRESENT;
  }

  private static ConfigurationPropertySource groupOf(BindContext context) {
    for (ConfigurationPropertySource source : context.getSources())
      if (source.getUnderlyingSource() instanceof PropertySource<?> named && named.getName().equals(GroupPropertySource.NAME)) return source;
    return name -> null;
  }
}
