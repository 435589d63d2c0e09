package io.konorkestra.spring;

import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Executable;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.beans.factory.config.BeanExpressionContext;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.expression.StandardBeanExpressionResolver;
import org.springframework.core.MethodParameter;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.convert.TypeDescriptor;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Checks that the next start could resolve and convert each {@code @Value}. It includes beans that do not exist yet. */
final class ValueInjections {
  private static final String ENVIRONMENT = ConfigurableApplicationContext.ENVIRONMENT_BEAN_NAME;

  private record Injection(String bean, String expression, TypeDescriptor type) {}

  private final ConfigurableListableBeanFactory factory;
  private final List<Injection> injections = new ArrayList<>();

  ValueInjections(ConfigurableListableBeanFactory factory) {
    this.factory = factory;
    for (String bean : factory.getBeanDefinitionNames()) {
      if (!(factory.getMergedBeanDefinition(bean) instanceof RootBeanDefinition definition) || definition.isAbstract()) continue;
      Method factoryMethod = definition.getResolvedFactoryMethod();
      if (factoryMethod != null) addParameters(bean, factoryMethod);
      // The two types differ for a proxy, a FactoryBean, and a method that returns an interface.
      Stream.<Class<?>>of(definition.getResolvableType().resolve(), factory.getType(bean, false))
          .filter(Objects::nonNull).map(ClassUtils::getUserClass).distinct()
          .forEach(type -> addMembers(bean, type, factoryMethod == null));
    }
  }

  /** Throws if the change breaks an injection. The message contains no value. */
  void check(RevisionEnvironment now, RevisionEnvironment next, Set<ConfigurationPropertyName> changed) {
    for (Injection injection : injections) {
      String expression = injection.expression();
      String inputs = next.placeholdersOf(expression).stream().filter(changed::contains)
          .map(Object::toString).sorted().collect(Collectors.joining(", "));
      if (inputs.isEmpty() && !(expression.contains("#{") && expression.contains(ENVIRONMENT))) continue;
      String problem = problemOf(injection, next);
      // An injection that already fails here is unused, or has a placeholder source outside the Environment.
      if (problem == null || problem.equals(problemOf(injection, now))) continue;
      throw new IllegalStateException(
          (inputs.isEmpty() ? "a value" : inputs) + " " + problem + " for a @Value of bean " + injection.bean());
    }
  }

  /** Returns whether a singleton received a property of this bean through an expression such as {@code #{shop.title}}. */
  boolean evaluates(String bean, String uniformProperty) {
    return injections.stream().filter(one -> factory.containsSingleton(one.bean())).map(Injection::expression)
        .anyMatch(text -> text.contains("#{") && text.contains(bean) && BeanUpdate.uniform(text).contains(uniformProperty));
  }

  /** Returns null if the injection would succeed. Spring's own messages quote the value. */
  private String problemOf(Injection injection, RevisionEnvironment environment) {
    String problem = "cannot be resolved";
    try {
      String text = environment.resolveRequiredPlaceholders(injection.expression());
      problem = "cannot be evaluated";
      Object value = evaluate(text, environment);
      Class<?> type = injection.type().getType();
      problem = "cannot be converted to " + type.getSimpleName();
      Object converted = factory.getTypeConverter().convertIfNecessary(value, type, injection.type());
      return converted == null && type.isPrimitive() ? problem : null;
    } catch (RuntimeException failure) {
      return problem;
    }
  }

  private Object evaluate(String text, RevisionEnvironment environment) {
    BeanExpressionContext beans = new BeanExpressionContext(factory, null) {
      @Override
      public Object getObject(String name) {
        return name.equals(ENVIRONMENT) ? environment : super.getObject(name);
      }
    };
    return new StandardBeanExpressionResolver(factory.getBeanClassLoader()).evaluate(text, beans);
  }

  private void addMembers(String bean, Class<?> type, boolean isConstructed) {
    try {
      ReflectionUtils.doWithFields(type, field -> {
        Value value = annotationOf(field);
        if (value != null) injections.add(new Injection(bean, value.value(), new TypeDescriptor(field)));
      }, field -> !Modifier.isStatic(field.getModifiers()));
      // A @Bean method counts only through its definition, because a condition may have disabled it.
      ReflectionUtils.doWithMethods(type, method -> addParameters(bean, method),
          method -> !AnnotatedElementUtils.isAnnotated(method, Bean.class));
      if (isConstructed) for (Executable constructor : type.getDeclaredConstructors()) addParameters(bean, constructor);
    } catch (IllegalStateException | LinkageError missingDependency) {
      // Spring cannot inspect such a class either, so it injects nothing.
    }
  }

  private void addParameters(String bean, Executable executable) {
    for (int index = 0; index < executable.getParameterCount(); index++) {
      Value value = annotationOf(executable.getParameters()[index]);
      if (value == null) value = annotationOf(executable);
      if (value == null) continue;
      injections.add(new Injection(bean, value.value(), new TypeDescriptor(MethodParameter.forExecutable(executable, index))));
    }
  }

  private static Value annotationOf(AnnotatedElement element) {
    return element.getAnnotations().length == 0 ? null : AnnotatedElementUtils.getMergedAnnotation(element, Value.class);
  }
}
