package io.konorkestra.spring;

import io.konorkestra.Konor;
import io.micrometer.core.instrument.binder.MeterBinder;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Condition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Fallback;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotatedTypeMetadata;
import org.springframework.web.servlet.handler.MappedInterceptor;

/**
 * Adds health, meters and request counting, if the application has Actuator, Micrometer or a web server. No bean competes with
 * the application's own for an injection. Actuator collects indicators and meter binders by injection, so those are fallbacks.
 */
@AutoConfiguration
@ConditionalOnBean(Konor.class)
public class KonorkestraAutoConfiguration {
  private static final String HEALTH_OF_BOOT_4 = "org.springframework.boot.health.contributor.HealthIndicator";

  /** Called by Spring Boot. */
  public KonorkestraAutoConfiguration() {}

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(name = "org.springframework.boot.actuate.health.HealthIndicator")
  @ConditionalOnMissingClass(HEALTH_OF_BOOT_4)
  @Conditional(OnHealth.class)
  static class HealthOfBoot3 {
    @Bean
    @Fallback
    @ConditionalOnMissingBean(name = "konorkestraHealthIndicator")
    KonorkestraHealthIndicator konorkestraHealthIndicator(Konor konor, Environment environment) {
      return new KonorkestraHealthIndicator(konor, KonorProperties.of(environment).health().staleIsOutOfService());
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(name = HEALTH_OF_BOOT_4)
  @Conditional(OnHealth.class)
  static class HealthOfBoot4 {
    @Bean
    @Fallback
    @ConditionalOnMissingBean(name = "konorkestraHealthIndicator")
    KonorkestraHealthContributor konorkestraHealthIndicator(Konor konor, Environment environment) {
      return new KonorkestraHealthContributor(konor, KonorProperties.of(environment).health().staleIsOutOfService());
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(MeterBinder.class)
  static class Meters {
    @Bean
    @Fallback
    @ConditionalOnMissingBean
    KonorkestraMetrics konorkestraMetrics(Konor konor) {
      return new KonorkestraMetrics(konor);
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
  @ConditionalOnProperty(name = "konorkestra.count-requests", matchIfMissing = true)
  static class ServletRequests {
    @Bean(autowireCandidate = false)
    ServletRequestCounter konorkestraRequestCounter(Konor konor, Environment environment) {
      return new ServletRequestCounter(konor, new IgnoredRequests(environment));
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
  @ConditionalOnClass(MappedInterceptor.class)
  @ConditionalOnProperty(name = "konorkestra.count-requests", matchIfMissing = true)
  static class MvcRoutes {
    @Bean(autowireCandidate = false)
    MappedInterceptor konorkestraRouteTemplates() {
      return new MappedInterceptor(null, new MvcTemplates());
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.REACTIVE)
  @ConditionalOnProperty(name = "konorkestra.count-requests", matchIfMissing = true)
  static class ReactiveRequests {
    @Bean(autowireCandidate = false)
    ReactiveRequestCounter konorkestraRequestCounter(Konor konor, Environment environment) {
      return new ReactiveRequestCounter(konor, new IgnoredRequests(environment));
    }
  }

  /** Follows {@code management.health.konorkestra.enabled}, then Spring Boot's default for all indicators. */
  static class OnHealth implements Condition {
    @Override
    public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
      Environment environment = context.getEnvironment();
      boolean byDefault = environment.getProperty("management.health.defaults.enabled", Boolean.class, true);
      return environment.getProperty("management.health.konorkestra.enabled", Boolean.class, byDefault);
    }
  }
}
