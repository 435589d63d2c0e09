package io.konorkestra.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.konorkestra.TestKonor;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.StandardEnvironment;

class PendingPropertiesTest {
  @Test
  void aRestartAppliesNeitherOverriddenKeysNorThoseThatSelectTheConfiguration() {
    StandardEnvironment environment = new StandardEnvironment();
    environment.getPropertySources().addLast(new MapPropertySource("arguments", Map.of("pinned", 1, "hosts", "a,b")));
    environment.getPropertySources().addLast(new GroupPropertySource("g", Map.of()));
    Map<String, Object> first = Map.of("same", 1, "removed", 1);
    PendingProperties pending = new PendingProperties("", first);
    try (TestKonor konor = new TestKonor(first)) {
      konor.onChange(change -> {
        RevisionEnvironment now = new RevisionEnvironment(environment, FlatProperties.of(first, ""));
        RevisionEnvironment next = new RevisionEnvironment(environment, FlatProperties.of(change.next().values(), ""));
        pending.update(change, now, next, ChangedNames.between(now, next));
        pending.report(change);
      });
      konor.push(Map.of("same", 1, "url", 2, "pinned", 2, "hosts", List.of("c"), "spring", Map.of("profiles", Map.of("active", "prod"))));
      assertEquals(List.of("hosts", "pinned", "removed", "spring", "url"), konor.restartRequired());
      assertEquals(List.of("removed", "url"), Stream.concat(Stream.of("same"), konor.restartRequired().stream()).filter(pending::isAppliedByRestart).toList());
    }
  }
}
