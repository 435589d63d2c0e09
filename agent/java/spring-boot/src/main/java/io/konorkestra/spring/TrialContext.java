package io.konorkestra.spring;

import org.springframework.beans.BeanInstantiationException;
import org.springframework.beans.BeanUtils;
import org.springframework.beans.factory.support.AbstractBeanDefinition;
import org.springframework.boot.context.properties.ConfigurationPropertiesBean;
import org.springframework.boot.context.properties.ConfigurationPropertiesBindingPostProcessor;
import org.springframework.boot.context.properties.ConstructorBound;
import org.springframework.boot.context.properties.bind.BindMethod;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.core.ResolvableType;
import org.springframework.util.ClassUtils;

/**
 * A child context that binds {@code @ConfigurationProperties} to candidate values. It uses the application's converters
 * and validators, and does not affect the application.
 */
final class TrialContext extends GenericApplicationContext {
  private final ConfigurableApplicationContext application;
  private final ConfigurationPropertiesBindingPostProcessor binder;

  TrialContext(ConfigurableApplicationContext application, RevisionEnvironment environment) {
    this.application = application;
    setParent(application);
    // Setting the parent merged its current properties, so replace the environment afterwards.
    setEnvironment(environment);
    getBeanFactory().setConversionService(application.getBeanFactory().getConversionService());
    ConfigurationPropertiesBindingPostProcessor.register(this);
    refresh();
    binder = getBean(ConfigurationPropertiesBindingPostProcessor.class);
  }

  /**
   * Binds a new instance of the bean, and throws if the values are invalid. Returns null for a mutable bean without a
   * no-argument constructor, because other constructors may open connections.
   */
  Object make(ConfigurationPropertiesBean bean) {
    Class<?> type = ClassUtils.getUserClass(bean.getInstance());
    if (bean.asBindTarget().getBindMethod() == BindMethod.VALUE_OBJECT)
      return ConstructorBound.from(getBeanFactory(), bean.getName(), type);
    Object fresh;
    try {
      fresh = BeanUtils.instantiateClass(type);
    } catch (BeanInstantiationException needsMore) {
      return null;
    }
    return bind(fresh, bean.getName());
  }

  /** Binds all properties under a mutable bean's prefix. */
  Object bind(Object instance, String name) {
    // The annotation may be on the factory method, which the bean definition records.
    AbstractBeanDefinition definition =
        ((AbstractBeanDefinition) application.getBeanFactory().getMergedBeanDefinition(name)).cloneBeanDefinition();
    definition.setLazyInit(true);
    registerBeanDefinition(name, definition);
    return binder.postProcessBeforeInitialization(instance, name);
  }

  /** Drops events, because the application's listeners would mistake them for its own start. */
  @Override
  protected void publishEvent(Object event, ResolvableType type) {}
}
