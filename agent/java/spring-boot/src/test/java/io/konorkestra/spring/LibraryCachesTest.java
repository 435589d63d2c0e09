package io.konorkestra.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import io.konorkestra.unscanned.Library;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Import;

/** Compares the result with the values that the library really uses. */
class LibraryCachesTest {
  @ConfigurationProperties("app")
  record Values(String lazy, String flagged, String early, String atomic, String named, @DefaultValue("0") String mailer,
      @DefaultValue("0") String keyed, String refreshed, String buffered, String local, String json,
      String instance, String helped, String started, String either, String locked, String chosen, String inverted,
      String copied, String defaulted, String optional, String once, String appended, String preferred, String compared,
      String held, long wide, String joined) {}

  static class Service {
    final ObjectProvider<Values> values;
    final Library.Mailer mailer;
    final Library library = new Library();
    final ObjectReader reader = new ObjectMapper().reader();

    Service(ObjectProvider<Values> values, Library.Mailer mailer) {
      this.values = values;
      this.mailer = mailer;
    }

    Map<String, String> used() throws Exception {
      Values now = values.getObject();
      Map<String, String> used = new TreeMap<>();
      used.put("app.lazy", library.lazy("" + now.lazy()));
      used.put("app.flagged", library.flagged("" + now.flagged()));
      used.put("app.early", library.returnsEarly("" + now.early()));
      used.put("app.atomic", library.atomic("" + now.atomic()));
      used.put("app.named", library.named("main", "" + now.named()));
      used.put("app.mailer", mailer.send(now.mailer()));
      used.put("app.instance", Library.getInstance().lazy("" + now.instance()));
      used.put("app.helped", library.helped("" + now.helped()));
      used.put("app.started", library.started("" + now.started()));
      used.put("app.either", library.either("" + now.either()));
      used.put("app.locked", library.locked("" + now.locked()));
      used.put("app.chosen", library.chosen("" + now.chosen()));
      used.put("app.inverted", library.inverted("" + now.inverted()));
      used.put("app.copied", library.copied("" + now.copied()));
      used.put("app.defaulted", library.defaulted("" + now.defaulted()));
      used.put("app.optional", library.optional("" + now.optional()));
      used.put("app.once", library.once("" + now.once()));
      used.put("app.appended", library.appended("" + now.appended()));
      used.put("app.preferred", library.preferred("" + now.preferred()));
      used.put("app.compared", library.compared("" + now.compared()));
      used.put("app.held", library.held("" + now.held()));
      used.put("app.wide", "" + library.wide(now.wide()));
      used.put("app.joined", library.joined("" + now.joined()));
      used.put("app.keyed", library.keyed(now.keyed()));
      used.put("app.refreshed", library.refreshed("" + now.refreshed()));
      used.put("app.buffered", library.buffered("" + now.buffered()));
      used.put("app.local", new Library().lazy("" + now.local()));
      used.put("app.json", reader.readTree("" + now.json()).asText());
      LoggerFactory.getLogger(Service.class).info("{}", now.json());
      return used;
    }
  }

  @EnableConfigurationProperties(Values.class)
  @Import({Service.class, Library.LazyMailer.class})
  static class Application {}

  @Test
  void namesEachKeyWhoseOldValueTheLibraryUses() throws Exception {
    try (ConfigurableApplicationContext context = TestApplication.start(Application.class)) {
      TestApplication.moveUnscanned(context);
      Service service = context.getBean(Service.class);
      List<String> named = TestApplication.namedOf(context, service.used().keySet().toArray(String[]::new));
      List<String> stale = service.used().entrySet().stream().filter(one -> !one.getValue().equals("7")).map(Map.Entry::getKey).toList();
      assertEquals(17, stale.size());
      assertEquals(stale, named.stream().filter(stale::contains).toList());
      assertEquals(-1, named.indexOf("app.json"));
    }
  }
}
