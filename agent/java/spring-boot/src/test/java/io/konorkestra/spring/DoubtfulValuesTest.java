package io.konorkestra.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.konorkestra.Konor;
import io.konorkestra.TestKonor;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.PropertySource;

class DoubtfulValuesTest {
  @ConfigurationProperties("mail")
  record Mail(String url, String password, String sender) {}

  @EnableConfigurationProperties(Mail.class)
  static class Application {
    @Bean
    String client(ObjectProvider<Mail> mail, Konor konor) throws Exception {
      konor.onChange(change -> mail.getObject().sender());
      Callable<String> builder = () -> "client of " + mail.getObject().url();
      return builder.call();
    }
  }

  @Test
  void namesWhatAStartupLambdaReadsUnlessItIsAListener() {
    try (ConfigurableApplicationContext context = TestApplication.start(Application.class)) {
      TestApplication.expect(context, List.of("mail.url"), "mail.sender");
    }
  }

  @Test
  void withoutTheAnalysisEachBoundOrReadKeyIsNamed() {
    try (ConfigurableApplicationContext context = TestApplication.start(Application.class, "konorkestra.analyze-code=false")) {
      context.getEnvironment().getProperty("read");
      TestApplication.expect(context, List.of("mail.sender", "mail.url", "read"), "unread");
    }
  }

  @Test
  void aWrapperKeepsItsDecryptedValues() {
    try (ConfigurableApplicationContext context = TestApplication.start(Application.class)) {
      TestApplication.push(context, Map.of("mail.password", "ENC:old"));
      PropertySource<?> group = context.getEnvironment().getPropertySources().get(GroupPropertySource.NAME);
      context.getEnvironment().getPropertySources().replace(group.getName(), new PropertySource<Object>(group.getName()) {
        @Override
        public Object getProperty(String name) {
          if ("ENC:".equals(group.getProperty(name))) throw new IllegalArgumentException("secret");
          return group.getProperty(name) instanceof String text ? text.replace("ENC:", "") : null;
        }
      });
      assertEquals(List.of(), TestApplication.push(context, Map.of("mail.password", "ENC:old", "mail.sender", "shop")));
      assertEquals(new Mail(null, "old", "shop"), context.getBean(Mail.class));
      assertEquals(List.of("mail.password"), TestApplication.push(context, Map.of("mail.password", "ENC:new")));
      assertEquals("mail.password cannot be read: IllegalArgumentException", context.getBean(TestKonor.class).push(Map.of("mail.password", "ENC:")).reason());
      assertEquals(new Mail(null, "new", null), context.getBean(Mail.class));
    }
  }
}
