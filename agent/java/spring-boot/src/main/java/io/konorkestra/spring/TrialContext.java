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
import org.springframework.core.env.MutablePropertySources;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.util.ClassUtils;

/**
 * A child of the application's context where {@code @ConfigurationProperties} are bound with other values. Spring Boot
 * does the work, with the converters and validators that the application has; the application itself notices nothing.
 */
final class TrialContext extends GenericApplicationContext {
  private final ConfigurableApplicationContext application;
  private final ConfigurationPropertiesBindingPostProcessor binder;

  TrialContext(ConfigurableApplicationContext application, MutablePropertySources sources) {
    this.application = application;
    setParent(application);
    // After the parent, which adds what is in effect now.
    setEnvironment(new OnlyThese(sources));
    getBeanFactory().setConversionService(application.getBeanFactory().getConversionService());
    ConfigurationPropertiesBindingPostProcessor.register(this);
    refresh();
    binder = getBean(ConfigurationPropertiesBindingPostProcessor.class);
  }

  /**
   * What the bean would be if the application started now; null when it has no constructor without arguments, since any
   * other may open connections. Throws when the values do not fit.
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

  /** Gives a bean with setters all that its prefix holds. */
  Object bind(Object instance, String name) {
    // The annotation may stand at the method that makes the bean: the definition knows it.
    AbstractBeanDefinition definition =
        ((AbstractBeanDefinition) application.getBeanFactory().getMergedBeanDefinition(name)).cloneBeanDefinition();
    definition.setLazyInit(true);
    registerBeanDefinition(name, definition);
    return binder.postProcessBeforeInitialization(instance, name);
  }

  /** Events would reach the application's listeners, which would take this for a start of their own. */
  @Override
  protected void publishEvent(Object event, ResolvableType type) {}

  private static final class OnlyThese extends StandardEnvironment {
    OnlyThese(MutablePropertySources sources) {
      super(sources);
    }

    @Override
    protected void customizePropertySources(MutablePropertySources sources) {}
  }
}
