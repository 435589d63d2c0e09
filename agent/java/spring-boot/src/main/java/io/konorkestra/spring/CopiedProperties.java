package io.konorkestra.spring;

import io.konorkestra.spring.Origin.Kind;
import java.beans.PropertyDescriptor;
import java.lang.reflect.AnnotatedElement;
import java.util.Collection;
import java.util.Map;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.springframework.beans.BeanUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.properties.ConfigurationPropertiesBean;
import org.springframework.boot.context.properties.bind.BindMethod;
import org.springframework.boot.context.properties.bind.Name;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName.Form;
import org.springframework.util.ClassUtils;

/** Decides whether the application keeps an old value of a {@code @ConfigurationProperties} bean after a rebinding. */
final class CopiedProperties {
  private final ConfigurableListableBeanFactory factory;
  private final ValueInjections injections;
  private final StartupCode code;

  CopiedProperties(ConfigurableListableBeanFactory factory, ValueInjections injections, StartupCode code) {
    this.code = code;
    this.factory = factory;
    this.injections = injections;
  }

  /** @param name a name below the bean's prefix */
  boolean includes(ConfigurationPropertiesBean bean, ConfigurationPropertyName name) {
    // Such a bean has no setters that could receive the change.
    if (bean.getInstance() instanceof Map || bean.getInstance() instanceof Collection) return true;
    Class<?> type = ClassUtils.getUserClass(bean.getInstance());
    boolean isReplaced = bean.asBindTarget().getBindMethod() == BindMethod.VALUE_OBJECT;
    // A constructor may store its parameter in any field.
    if (!binds(type, name)) return isReplaced && Stream.of(type.getDeclaredConstructors()).flatMap(one -> Stream.of(one.getParameters()))
        .anyMatch(parameter -> isNamed(boundName(parameter, parameter.getName()), name));
    if (isReplaced && Stream.of(factory.getDependentBeans(bean.getName())).anyMatch(factory::containsSingleton)) return true;
    // A library's running resource, such as a connection pool, applies or rejects a value in its setter.
    if (bean.getInstance() instanceof AutoCloseable && !code.isApplication(type.getName())) return false;
    if (isReplaced && code.stores(type)) return true;
    return injections.evaluates(bean.getName(), name.getElement(0, Form.UNIFORM))
        || isCopied(type, name, isReplaced, one -> StartupCode.namesOf(one).anyMatch(code::copies), code::mayRead);
  }

  /** Returns whether a value with these origins contains the property. */
  static boolean isAmong(StartupCode code, Set<Origin> origins, ConfigurationPropertiesBean bean, ConfigurationPropertyName name) {
    Class<?> type = ClassUtils.getUserClass(bean.getInstance());
    boolean isReplaced = bean.asBindTarget().getBindMethod() == BindMethod.VALUE_OBJECT;
    Predicate<Class<?>> copies = one -> StartupCode.namesOf(one).anyMatch(
        owner -> origins.contains(new Origin(Kind.COPY, owner)) || (isReplaced && origins.contains(new Origin(Kind.REFERENCE, owner))));
    return binds(type, name) && isCopied(type, name, isReplaced, copies, (one, property) ->
        code.membersOf(one, property).anyMatch(member -> origins.contains(new Origin(Kind.MEMBER, member))));
  }

  private static boolean isCopied(Class<?> type, ConfigurationPropertyName name, boolean isReplaced, Predicate<Class<?>> copies,
      BiPredicate<Class<?>, String> reads) {
    if (copies.test(type)) return true;
    if (!reads.test(type, name.getElement(0, Form.UNIFORM))) return false;
    PropertyDescriptor property = propertyOf(type, name);
    if (isReplaced || property == null || property.getWriteMethod() != null || name.getNumberOfElements() == 1) return true;
    // A nested object without a setter is updated in place, so a reference to it stays current.
    return isCopied(property.getPropertyType(), name.subName(1), false, copies, reads);
  }

  private static boolean binds(Class<?> type, ConfigurationPropertyName name) {
    return propertyOf(type, name) != null || Stream.of(type.getDeclaredFields()).anyMatch(field -> isNamed(boundName(field, field.getName()), name));
  }

  private static String boundName(AnnotatedElement element, String declared) {
    return element.isAnnotationPresent(Name.class) ? element.getAnnotation(Name.class).value() : declared;
  }

  private static PropertyDescriptor propertyOf(Class<?> type, ConfigurationPropertyName name) {
    return Stream.of(BeanUtils.getPropertyDescriptors(type)).filter(one -> isNamed(one.getName(), name)).findFirst().orElse(null);
  }

  private static boolean isNamed(String property, ConfigurationPropertyName name) {
    return BeanUpdate.uniform(property).equals(name.getElement(0, Form.UNIFORM));
  }
}
