package io.konorkestra.spring;


import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.context.properties.bind.Name;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;

class FieldNamesTest {
  @ConfigurationProperties("app")
  public static class Settings {
    static String address = "";
    private int mCached;
    private int mLive;
    private int logged;
    private int both;
    private Pattern compiled = Pattern.compile("");

    public int getCached() {
      return mCached;
    }

    public void setCached(int value) {
      mCached = value;
    }

    public int getLive() {
      return mLive;
    }

    public void setLive(int value) {
      mLive = value;
    }

    public int getLogged() {
      return logged;
    }

    public void setLogged(int value) {
      logged = value;
    }

    public int getBoth() {
      return both;
    }

    public void setBoth(int value) {
      both = value;
    }

    public String getHost() {
      return address;
    }

    public void setHost(String value) {
      address = value;
    }

    public String getRegex() {
      return compiled.pattern();
    }

    public void setRegex(String value) {
      compiled = Pattern.compile(value);
    }

    Pattern pattern() {
      return compiled;
    }
  }

  @ConfigurationProperties("filter")
  static class Filter {
    final Pattern compiled;

    Filter(@DefaultValue("a") String regex, @Name("case") @DefaultValue("0") int flags) {
      compiled = Pattern.compile(regex, flags);
    }
  }

  static class Service {
    static final Logger LOG = LoggerFactory.getLogger("demo");
    final Settings settings;
    Integer cached;

    Service(Settings settings, Filter filter) {
      this.settings = settings;
      LOG.info("starting with {} and {}", settings.getLogged(), "about " + settings.getLive());
      LOG.info("pool {}", new Semaphore(settings.getBoth()));
    }

    String handle() {
      if (cached == null) cached = settings.getCached();
      return cached + " " + settings.getLive() + settings.getLogged();
    }
  }

  @EnableConfigurationProperties({Settings.class, Filter.class})
  @Import(Service.class)
  static class Application {
    @Bean
    StringBuilder client(Settings settings) {
      return new StringBuilder(Settings.address).append(settings.pattern());
    }
  }

  private static void expect(List<String> named, String... inUse) {
    try (ConfigurableApplicationContext context = TestApplication.start(Application.class)) {
      context.getBean(Service.class).handle();
      TestApplication.expect(context, named, inUse);
    }
  }

  @Test
  void namesAPropertyWhoseFieldHasAnotherName() {
    expect(List.of("app.cached", "app.host", "app.regex", "filter.case", "filter.regex"), "filter.unknown");
  }

  @Test
  void aValueThatStartupOnlyLogsIsInUse() {
    expect(List.of("app.both"), "app.logged", "app.live");
  }
}
