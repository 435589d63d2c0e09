package io.konorkestra.openfeature;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.openfeature.sdk.Client;
import dev.openfeature.sdk.ErrorCode;
import dev.openfeature.sdk.FlagEvaluationDetails;
import dev.openfeature.sdk.ImmutableContext;
import dev.openfeature.sdk.OpenFeatureAPI;
import dev.openfeature.sdk.ProviderState;
import dev.openfeature.sdk.Value;
import io.konorkestra.TestKonor;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class KonorProviderTest {
  private static final Map<String, Object> VALUES =
      Map.of("limit", 10, "ratio", 0.5, "on", false, "name", "", "tags", List.of("a"), "big", 1L << 40);

  private final OpenFeatureAPI api = OpenFeatureAPI.getInstance();
  private TestKonor konor;
  private Client client;

  @BeforeEach
  void start() {
    konor = new TestKonor(VALUES);
    api.setProviderAndWait(new KonorProvider(konor));
    client = api.getClient();
  }

  @AfterEach
  void stop() {
    api.shutdown();
    konor.close();
  }

  @Test
  void keysAreFlagsWithTheirReasonsErrorsAndDefaults() {
    expect(10, "STATIC", null, client.getIntegerDetails("limit", 1));
    expect(10.0, "STATIC", null, client.getDoubleDetails("limit", 1.5));
    expect(0.5, "STATIC", null, client.getDoubleDetails("ratio", 1.5));
    expect(false, "STATIC", null, client.getBooleanDetails("on", true));
    expect("", "STATIC", null, client.getStringDetails("name", "x"));
    expect(new Value(List.of(new Value("a"))), "STATIC", null, client.getObjectDetails("tags", new Value()));
    expect(1, "ERROR", ErrorCode.TYPE_MISMATCH, client.getIntegerDetails("ratio", 1));
    expect(1, "ERROR", ErrorCode.TYPE_MISMATCH, client.getIntegerDetails("big", 1));
    expect("x", "ERROR", ErrorCode.FLAG_NOT_FOUND, client.getStringDetails("missing", "x"));
    konor.setStale(true);
    expect(10, "STALE", null, client.getIntegerDetails("limit", 1));
  }

  @Test
  void anApplicationHearsOfChangesAndOfStaleness() throws InterruptedException {
    BlockingQueue<String> heard = new LinkedBlockingQueue<>();
    client.onProviderConfigurationChanged(event -> heard.add("changed " + event.getFlagsChanged()));
    client.onProviderStale(event -> heard.add("stale"));
    konor.push(Map.of("limit", 11));
    assertEquals("changed [big, limit, name, on, ratio, tags]", heard.poll(10, TimeUnit.SECONDS));
    konor.setStale(true);
    assertEquals("stale", heard.poll(10, TimeUnit.SECONDS));
    assertEquals(ProviderState.STALE, client.getProviderState());
    client.onProviderReady(event -> heard.add("ready"));
    konor.setStale(false);
    assertEquals("ready", heard.poll(10, TimeUnit.SECONDS));
    assertEquals(ProviderState.READY, client.getProviderState());
  }

  @Test
  void aUserEntersASplitAtTheBucketThatFlagdComputes() {
    Map.of("user-1", 49, "zoë", 9, "用户-7", 57, "🙂", 92).forEach((user, bucket) -> {
      for (int percent : List.of(bucket, bucket + 1)) {
        konor.push(flag("ENABLED", percent));
        var details = client.getBooleanDetails("new-checkout", false, new ImmutableContext(user));
        expect(percent > bucket, "TARGETING_MATCH", null, details);
        assertEquals(percent > bucket ? "on" : "off", details.getVariant());
      }
    });
  }

  @Test
  void aFlagThatIsDisabledInvalidOrOfAnotherTypeReturnsTheDefault() {
    konor.push(flag("ENABLED", 100));
    expect(false, "DEFAULT", null, client.getBooleanDetails("new-checkout", true));
    expect("x", "ERROR", ErrorCode.TYPE_MISMATCH, client.getStringDetails("new-checkout", "x"));
    konor.push(flag("DISABLED", 100));
    expect(true, "DISABLED", null, client.getBooleanDetails("new-checkout", true));
    konor.push(flag("MAYBE", 100));
    expect(true, "ERROR", ErrorCode.PARSE_ERROR, client.getBooleanDetails("new-checkout", true));
  }

  @Test
  void partialVersionsAreCompared() {
    for (Object version : List.of("V1.2", 1.2, 2, "1.2.0+build")) {
      konor.push(Map.of("new", Map.of("$flag", Map.of("state", "ENABLED", "variants", Map.of("true", 1, "false", 0),
          "targeting", Map.of("sem_ver", List.of(version, ">", "1.1"))))));
      expect(1, "TARGETING_MATCH", null, client.getIntegerDetails("new", -1));
    }
  }

  @Test
  void aTimeIsComparedAsText() {
    konor.push(Map.of("new", Map.of("$flag", Map.of("state", "ENABLED", "variants", Map.of("true", 1, "false", 0),
        "targeting", Map.of("==", List.of(Map.of("var", "since"), "2026-01-01T00:00:10.5Z"))))));
    var context = new ImmutableContext(Map.of("since", new Value(Instant.parse("2026-01-01T00:00:10.500Z"))));
    expect(1, "TARGETING_MATCH", null, client.getIntegerDetails("new", -1, context));
  }

  @Test
  void bucketingValuesHaveTheirShortestEncoding() {
    Map.<Object, String>of(1000.0, "1903e8", -100, "3863", -1.5, "f9be00", 0x1p-24, "f90001", 100000.5, "fa47c35040",
        1.1, "fb3ff199999999999a", Map.of("aa", true, "b", List.of()), "a2616280626161f5")
        .forEach((value, hex) -> assertEquals(hex, HexFormat.of().formatHex(DeterministicCbor.encode(value))));
  }

  private static Map<String, Object> flag(String state, int percent) {
    var split = Map.of("fractional", List.of(List.of("on", percent), List.of("off", 100 - percent)));
    return Map.of("new-checkout", Map.of("$flag", Map.of(
        "state", state, "variants", Map.of("on", true, "off", false), "defaultVariant", "off", "targeting", split)));
  }

  private static <T> void expect(T value, String reason, ErrorCode error, FlagEvaluationDetails<T> details) {
    assertEquals(value, details.getValue());
    assertEquals(reason, details.getReason());
    assertEquals(error, details.getErrorCode());
  }
}
