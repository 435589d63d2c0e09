package io.konorkestra;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;

class TestKonorTest {
  enum Mode { READ_ONLY, READ_WRITE }

  record Database(@Key("db.host") String host, int port) {}

  record Limits(int rateLimit, Duration timeout, Mode mode, List<Database> databases, Optional<String> note) {
    Limits() {
      this(100, Duration.ofSeconds(2), Mode.READ_WRITE, List.of(), Optional.empty());
    }

    Limits {
      if (rateLimit <= 0) throw new IllegalArgumentException("a limit must be positive");
    }
  }

  record Strict(int pool) {}

  @Test
  void readsTypedValuesWithTheirDefaults() {
    try (TestKonor konor = new TestKonor(Map.of(
        "limit", 1000, "ratio", 1, "big", 1L << 40, "timeout", "250ms", "mode", "read-only", "ports", List.of(1, 2),
        "text", "1000"))) {
      int limit = konor.get("limit", 100);
      assertEquals(1000, limit);
      assertEquals(1.0, konor.get("ratio", 0.5));
      assertEquals(1000L, konor.get("limit", 5L));
      assertEquals(Duration.ofMillis(250), konor.get("timeout", Duration.ZERO));
      assertEquals(Mode.READ_ONLY, konor.get("mode", Mode.READ_WRITE));
      assertEquals(List.of(1L, 2L), konor.get("ports", List.of(80L)));
      assertEquals(7, konor.get("missing", 7));
      assertEquals(7, konor.get("text", 7), "text is no number");
      assertEquals(7, konor.get("big", 7), "it would not fit");
      assertEquals("1000", konor.<Object>get("text", null));
      assertNull(konor.get("missing", null));
      assertThrows(UnsupportedOperationException.class, () -> konor.snapshot().values().clear());
      assertFalse(konor.snapshot().toString().contains("1000"), "values stay out of logs");
    }
  }

  @Test
  void addsUpThePartsOfADuration() {
    Map<String, Duration> written = Map.of(
        "0s", Duration.ZERO, "1h30m", Duration.ofMinutes(90), "1.5h", Duration.ofMinutes(90),
        "1m1.5s", Duration.ofMillis(61_500), "7d", Duration.ofDays(7));
    written.forEach((text, duration) -> {
      try (TestKonor konor = new TestKonor(Map.of("timeout", text))) {
        assertEquals(duration, konor.get("timeout", Duration.ofNanos(1)), text);
      }
    });
    for (String text : List.of("10", "1 h", "1w", "1h30"))
      try (TestKonor konor = new TestKonor(Map.of("timeout", text))) {
        assertEquals(Duration.ofNanos(1), konor.get("timeout", Duration.ofNanos(1)), text);
      }
  }

  @Test
  void bindsRecords() {
    try (TestKonor konor = new TestKonor(Map.of(
        "rate-limit", 7, "timeout", "PT1M30S", "databases", List.of(Map.of("db.host", "a", "port", 1))))) {
      Limits limits = konor.as(Limits.class);
      assertEquals(7, limits.rateLimit());
      assertEquals(Duration.ofSeconds(90), limits.timeout());
      assertEquals(Mode.READ_WRITE, limits.mode());
      assertEquals(new Database("a", 1), limits.databases().get(0));
      assertSame(limits, konor.as(Limits.class));
      assertEquals(
          "pool is missing", assertThrows(MisfitException.class, () -> konor.as(Strict.class)).getMessage());
    }
  }

  @Test
  void aRevisionThatDoesNotFitIsRefusedAndTheLastGoodStays() {
    try (TestKonor konor = new TestKonor(Map.of("rate-limit", 7))) {
      konor.as(Limits.class);
      List<Change> told = new ArrayList<>();
      konor.onChange(told::add);
      assertEquals("a limit must be positive", konor.prepare(Map.of("rate-limit", 0)).reason());
      assertEquals(
          "rate-limit is text, but the code expects an integer up to 2^31 - 1",
          konor.push(Map.of("rate-limit", "many")).reason());
      assertEquals(
          "mode is not one of read-only, read-write", konor.push(Map.of("mode", "off")).reason());
      assertEquals(7, konor.get("rate-limit", 1));
      assertFalse(konor.snapshot().stale(), "a rejected candidate is never activated");
      konor.core().change(konor.snapshot().withActivation(2).withValues(Map.of("rate-limit", "many")), true);
      assertEquals(7, konor.get("rate-limit", 1));
      assertTrue(konor.snapshot().stale());
      assertTrue(told.isEmpty());
      assertTrue(konor.push(Map.of("rate-limit", 8)).ok());
      assertEquals(8, konor.as(Limits.class).rateLimit());
      assertFalse(konor.snapshot().stale());
      assertEquals("[rate-limit changed]", told.get(0).changes().toString());
    }
  }

  @Test
  void listenersSayWhatBecameOfAChange() {
    try (TestKonor konor = new TestKonor(Map.of("pool", 1, "gone", true))) {
      List<String> seen = new ArrayList<>();
      konor.onPrepare(change -> {
        if (change.next().get("pool", 0) > 10) throw new IllegalStateException("at most ten");
      });
      Runnable off = konor.onChange(change -> {
        seen.add(change.previous().get("pool", 0) + " to " + konor.get("pool", 0) + " " + change.changes());
        if (konor.get("pool", 0) == 3) throw new Exception("three is too many");
      });
      assertEquals("at most ten", konor.push(Map.of("pool", 11)).reason());
      assertTrue(konor.prepare(Map.of("pool", 2)).ok());
      assertEquals(1, konor.get("pool", 0), "a candidate is not in effect");
      assertTrue(konor.push(Map.of("pool", 2, "new", 1)).ok());
      assertEquals("three is too many", konor.push(Map.of("pool", 3)).reason());
      off.run();
      assertTrue(konor.push(Map.of("pool", 4)).ok());
      assertEquals(
          List.of("1 to 2 [gone removed, new added, pool changed]", "2 to 3 [new removed, pool changed]"), seen);
      konor.report("errorRate", 0.5);
      konor.report("no name", 1);
      konor.report("latency", Double.NaN);
      assertEquals(List.of(new TestKonor.Measurement("errorRate", 0.5)), konor.reported());
      konor.reportHealth(false, "no database");
      assertEquals("no database", konor.unhealthy());
    }
  }

  @Test
  void aLateListenerHearsWhatItMissed() throws Exception {
    try (TestKonor konor = new TestKonor(Map.of("a", 1))) {
      konor.push(Map.of("a", 2));
      konor.push(Map.of("a", 3));
      CompletableFuture<String> missed = new CompletableFuture<>();
      konor.onChange(change -> missed.complete(change.previous().get("a", 0) + " to " + change.next().get("a", 0)));
      assertEquals("1 to 3", missed.get());
    }
  }

  @Test
  void tellsWhenValuesGrowStaleAndFreshAgain() throws Exception {
    try (TestKonor konor = new TestKonor(Map.of("a", 1))) {
      BlockingQueue<Boolean> turns = new LinkedBlockingQueue<>();
      konor.onStale(stale -> {
        throw new IllegalStateException("harms no other");
      });
      Runnable end = konor.onStale(turns::add);
      konor.setStale(true);
      assertTrue(turns.take());
      konor.push(Map.of("a", 2));
      assertFalse(turns.take());
      end.run();
      konor.setStale(true);
      konor.push(Map.of("a", 3));
      assertTrue(turns.isEmpty());
    }
  }

  @Test
  void aListenerMayCloseItsClient() throws InterruptedException {
    TestKonor konor = new TestKonor(Map.of());
    Thread[] own = new Thread[1];
    konor.onChange(change -> {
      own[0] = Thread.currentThread();
      konor.close();
    });
    assertThrows(RuntimeException.class, () -> konor.push(Map.of("a", 1)));
    own[0].join(10_000);
    assertFalse(own[0].isAlive());
    assertEquals(1, konor.get("a", 0));
    assertThrows(IllegalStateException.class, () -> konor.push(Map.of("a", 2)));
    assertThrows(IllegalStateException.class, () -> konor.prepare(Map.of("a", 2)));
  }
}
