package io.konorkestra.spring;

import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Executable;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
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
import org.springframework.expression.spel.support.StandardEvaluationContext;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.config.TaskManagementConfigUtils;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Checks that the next start accepts each {@code @Value} and {@code @Scheduled}. It includes beans that do not exist yet. */
final class ValueInjections {
  private static final String ENVIRONMENT = ConfigurableApplicationContext.ENVIRONMENT_BEAN_NAME;

  /** {@code problem} returns null if the injection would succeed. */
  private record Injection(String bean, String annotation, String expression, Function<Inputs, String> problem) {}

  /** What an expression sees. {@code copies} returns the replacement of a bean, or null. */
  record Inputs(RevisionEnvironment environment, Function<String, Object> copies) {}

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

  /**
   * Throws if the change breaks an injection. The message contains no value.
   *
   * @param beans the changed properties of each bean that the inputs replace
   */
  void check(Inputs before, Inputs after, Set<ConfigurationPropertyName> changed, Map<String, Set<ConfigurationPropertyName>> beans) {
    RevisionEnvironment next = after.environment();
    for (Injection injection : injections) {
      String expression = injection.expression();
      List<ConfigurationPropertyName> names =
          Stream.concat(changed.stream().filter(next.placeholdersOf(expression)::contains), namesOf(injection, beans)).toList();
      if (names.isEmpty() && !(expression.contains("#{") && expression.contains(ENVIRONMENT))) continue;
      String problem = injection.problem().apply(after);
      // An injection that already fails here is unused, or has a placeholder source outside the Environment.
      if (problem != null && !problem.equals(injection.problem().apply(before))) throw rejection(injection, names, problem, next);
    }
  }

  /** Returns a check for beans that cannot be copied. Run it after they have received the new values. */
  Runnable checkLater(RevisionEnvironment now, RevisionEnvironment next, Map<String, Set<ConfigurationPropertyName>> beans) {
    List<Injection> working = injections.stream()
        .filter(one -> namesOf(one, beans).findAny().isPresent() && one.problem().apply(new Inputs(now, name -> null)) == null).toList();
    return () -> {
      for (Injection injection : working) {
        String problem = injection.problem().apply(new Inputs(next, name -> null));
        if (problem != null) throw rejection(injection, namesOf(injection, beans).toList(), problem, next);
      }
    };
  }

  /** Returns the changed properties of the beans that the expression mentions. */
  private static Stream<ConfigurationPropertyName> namesOf(Injection injection, Map<String, Set<ConfigurationPropertyName>> beans) {
    String text = injection.expression();
    return beans.keySet().stream().filter(bean -> text.contains("#{") && text.contains(bean)).flatMap(bean -> beans.get(bean).stream());
  }

  private static IllegalStateException rejection(
      Injection injection, List<ConfigurationPropertyName> names, String problem, RevisionEnvironment next) {
    String inputs = names.stream().map(Object::toString).distinct().sorted().collect(Collectors.joining(", "));
    boolean isList = next.placeholdersOf(injection.expression()).stream()
        .anyMatch(name -> next.valueOf(name) == null && next.valueOf(name.append("[0]")) != null);
    return new IllegalStateException((inputs.isEmpty() ? "a value" : inputs) + " " + problem + " for a " + injection.annotation()
        + " of bean " + injection.bean() + (isList ? ". Write the list as one string with commas" : ""));
  }

  /** Returns whether a singleton received a property of this bean through an expression such as {@code #{shop.title}}. */
  boolean evaluates(String bean, String uniformProperty) {
    return injections.stream().filter(one -> factory.containsSingleton(one.bean())).map(Injection::expression)
        .anyMatch(text -> text.contains("#{") && text.contains(bean) && BeanUpdate.uniform(text).contains(uniformProperty));
  }

  /** Returns null if the injection would succeed. Spring's own messages quote the value. */
  private String problemOf(String expression, TypeDescriptor target, Inputs inputs) {
    String problem = "cannot be resolved";
    try {
      String text = inputs.environment().resolveRequiredPlaceholders(expression);
      problem = "cannot be evaluated";
      Object value = evaluate(text, inputs);
      Class<?> type = target.getType();
      problem = "cannot be converted to " + type.getSimpleName();
      Object converted = factory.getTypeConverter().convertIfNecessary(value, type, target);
      return converted == null && type.isPrimitive() ? problem : null;
    } catch (RuntimeException failure) {
      return problem;
    }
  }

  private Object evaluate(String text, Inputs inputs) {
    BeanExpressionContext beans = new BeanExpressionContext(factory, null) {
      @Override
      public Object getObject(String name) {
        Object copy = name.equals(ENVIRONMENT) ? inputs.environment() : inputs.copies().apply(name);
        return copy == null ? super.getObject(name) : copy;
      }
    };
    return new StandardBeanExpressionResolver(factory.getBeanClassLoader()) {
      @Override
      protected void customizeEvaluationContext(StandardEvaluationContext context) {
        context.setBeanResolver((unused, name) -> beans.getObject(name));
      }
    }.evaluate(text, beans);
  }

  private void addMembers(String bean, Class<?> type, boolean isConstructed) {
    try {
      ReflectionUtils.doWithFields(type, field -> {
        Value value = annotationOf(field);
        if (value != null) addValue(bean, value, new TypeDescriptor(field));
      }, field -> !Modifier.isStatic(field.getModifiers()));
      // A @Bean method counts only through its definition, because a condition may have disabled it.
      ReflectionUtils.doWithMethods(type, method -> addParameters(bean, method),
          method -> !AnnotatedElementUtils.isAnnotated(method, Bean.class));
      if (factory.containsBeanDefinition(TaskManagementConfigUtils.SCHEDULED_ANNOTATION_PROCESSOR_BEAN_NAME))
        ReflectionUtils.doWithMethods(type, method -> addSchedules(bean, method), method -> method.getAnnotations().length > 0);
      if (isConstructed) for (Executable constructor : type.getDeclaredConstructors()) addParameters(bean, constructor);
    } catch (IllegalStateException | LinkageError missingDependency) {
      // Spring cannot inspect such a class either, so it injects nothing.
    }
  }

  private void addValue(String bean, Value value, TypeDescriptor type) {
    injections.add(new Injection(bean, "@Value", value.value(), inputs -> problemOf(value.value(), type, inputs)));
  }

  private void addSchedules(String bean, Method method) {
    for (Scheduled one : AnnotatedElementUtils.getMergedRepeatableAnnotations(method, Scheduled.class)) {
      String texts = String.join(" ", one.cron(), one.zone(), one.fixedRateString(), one.fixedDelayString(), one.initialDelayString());
      injections.add(new Injection(bean, "@Scheduled", texts, inputs -> TrialSchedule.problemOf(
          one, text -> Objects.toString(evaluate(inputs.environment().resolveRequiredPlaceholders(text), inputs), null))));
    }
  }

  private void addParameters(String bean, Executable executable) {
    for (int index = 0; index < executable.getParameterCount(); index++) {
      Value value = annotationOf(executable.getParameters()[index]);
      if (value == null) value = annotationOf(executable);
      if (value == null) continue;
      addValue(bean, value, new TypeDescriptor(MethodParameter.forExecutable(executable, index)));
    }
  }

  private static Value annotationOf(AnnotatedElement element) {
    return element.getAnnotations().length == 0 ? null : AnnotatedElementUtils.getMergedAnnotation(element, Value.class);
  }
}
