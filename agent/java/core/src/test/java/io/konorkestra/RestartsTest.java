package io.konorkestra;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class RestartsTest {
  private final List<Runnable> timers = new ArrayList<>();
  private final List<Duration> delays = new ArrayList<>();
  private final Semaphore exits = new Semaphore(0);
  private final Restarts restarts = new Restarts((delay, task) -> {
    delays.add(delay);
    timers.add(task);
    return () -> timers.remove(task);
  });
  private Snapshot current = new Snapshot("g", 1, "", 1, false, Map.of());
  private boolean isConnected = true;
  private boolean isAccepted = true;

  RestartsTest() {
    restarts.register(new Restarts.Handler(Duration.ofMinutes(2), key -> !key.equals("hidden"), exits::release, () -> isConnected));
  }

  /** Each key except {@code live} needs a restart. */
  private String after(String kind, Map<String, Object> values) {
    Snapshot previous = current;
    current = new Snapshot("g", previous.revision() + 1, "", previous.activation() + 1, false, values);
    restarts.recordKind(current.activation(), kind);
    restarts.follow(Change.between(previous, current), isAccepted, key -> values.containsKey(key) && !key.equals("live"));
    return (restarts.isOffered(current.activation()) ? "offer" : "") + "timer".repeat(timers.size());
  }

  @Test
  void aTrialRestartsOnlyForItsOwnKeys() {
    assertEquals("", after(null, Map.of("url", 1)));
    assertEquals("", after("trial", Map.of("url", 1, "live", 1, "hidden", 1)));
    assertEquals("offer", after("trial", Map.of("url", 2)));
    assertEquals("", after("immediate", Map.of()));
  }

  @Test
  void aRetryOfARejectedTrialRestarts() {
    isAccepted = false;
    after("trial", Map.of("url", 1));
    isAccepted = true;
    assertEquals("offer", after("trial", Map.of("url", 1)));
  }

  @Test
  void anImmediateRevisionHasOneRandomDelayUntilItsValueReturns() {
    for (int round = 0; round < 50; round++) {
      assertEquals("timer", after("immediate", Map.of("url", 1)));
      assertEquals("timer", after("immediate", Map.of("url", 2)));
      assertEquals("timer", after(null, Map.of("url", 2, "live", 1)));
      assertEquals("", after(null, Map.of()));
    }
    assertEquals(List.of(0L, 1L), delays.stream().map(one -> one.minusMillis(1).abs().toMinutes()).distinct().sorted().toList());
  }

  @Test
  void aTrialTakesOverAWaitingRestart() {
    after("immediate", Map.of("url", 1));
    assertEquals("offer", after("trial", Map.of("url", 1, "live", 1)));
  }

  @Test
  void lateFirstValuesCauseNoRestartLoop() {
    current = Snapshot.empty("g");
    assertEquals("", after("immediate", Map.of("url", 1)));
  }

  @Test
  void theExitWaitsForTheAgent() throws Exception {
    after("immediate", Map.of("url", 1));
    isConnected = false;
    timers.remove(0).run();
    assertFalse(exits.tryAcquire());
    isConnected = true;
    timers.remove(0).run();
    exits.acquire();
    assertTrue(timers.isEmpty());
  }
}
