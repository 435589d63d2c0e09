package io.konorkestra.spring;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.beans.factory.ObjectFactory;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.config.Scope;
import org.springframework.boot.context.properties.bind.BindMethod;

/**
 * A scope for immutable {@code @ConfigurationProperties}, such as records. A change replaces the instance. An
 * {@code ObjectProvider} returns the current one.
 */
final class CurrentRecords implements Scope, BeanFactoryPostProcessor {
  private static final String SCOPE = "konorkestra";
  /** The bean definition attribute in which Spring Boot stores the bind method. */
  private static final String BIND_METHOD = BindMethod.class.getName();

  private final Map<String, Object> records = new ConcurrentHashMap<>();

  @Override
  public void postProcessBeanFactory(ConfigurableListableBeanFactory factory) {
    factory.registerScope(SCOPE, this);
    for (String name : factory.getBeanDefinitionNames()) {
      BeanDefinition definition = factory.getBeanDefinition(name);
      if (definition.getAttribute(BIND_METHOD) == BindMethod.VALUE_OBJECT) definition.setScope(SCOPE);
    }
  }

  /** Creates all instances eagerly, so that an invalid value fails the start. */
  void makeAll(ConfigurableListableBeanFactory factory) {
    for (String name : factory.getBeanDefinitionNames())
      if (SCOPE.equals(factory.getBeanDefinition(name).getScope())) factory.getBean(name);
  }

  /** Returns null if no instance has this name. */
  Object find(String name) {
    return records.get(name);
  }

  void replace(String name, Object record) {
    records.put(name, record);
  }

  @Override
  public Object get(String name, ObjectFactory<?> factory) {
    Object known = records.get(name);
    if (known != null) return known;
    Object made = factory.getObject();
    Object other = records.putIfAbsent(name, made);
    return other == null ? made : other;
  }

  @Override
  public Object remove(String name) {
    return records.remove(name);
  }

  @Override
  public void registerDestructionCallback(String name, Runnable callback) {
    // Records have no resources to release.
  }

  @Override
  public Object resolveContextualObject(String key) {
    return null;
  }

  @Override
  public String getConversationId() {
    return null;
  }
}
