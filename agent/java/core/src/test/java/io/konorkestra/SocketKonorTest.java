package io.konorkestra;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class SocketKonorTest {
  @TempDir private Path folder;
  private ScriptedAgent agent;

  @BeforeEach
  void listen() throws IOException {
    agent = new ScriptedAgent(folder.resolve("s"));
  }

  @AfterEach
  void stop() throws IOException {
    agent.close();
  }

  private KonorOptions options() {
    return KonorOptions.of("g", "p").withSocket(agent.path).withSettle(Duration.ofMillis(1))
        .withConnectTimeout(Duration.ofMinutes(1));
  }

  /** Runs the client's side beside the agent's, which the test plays. */
  private static <T> FutureTask<T> beside(Callable<T> task) {
    FutureTask<T> future = new FutureTask<>(task);
    Daemon.of("test", future).start();
    return future;
  }

  private Konor connected(Map<String, Object> state) throws Exception {
    FutureTask<Konor> connecting = beside(() -> Konor.connect(options()));
    agent.greet(state);
    return connecting.get();
  }

  private void close(Konor konor) throws Exception {
    FutureTask<Void> closing = beside(() -> {
      konor.close();
      return null;
    });
    agent.answer(agent.expect("bye"), Map.of());
    closing.get();
  }

  @Test
  void acknowledgementsNameAKeyUntilItsValueReturns() throws Exception {
    Konor konor = connected(ScriptedAgent.state(1, Map.of("a", 1), true));
    assertEquals("applied 1 ok", agent.acknowledgement());
    konor.onChange(change -> {
      if (change.next().get("a", 0) == 9) throw new Exception("not nine");
      change.requireRestart("a", "unchanged");
    });
    int activation = 1;
    for (int value : new int[] {9, 1, 2, 3, 9, 3, 1}) {
      agent.push("change", ScriptedAgent.state(++activation, Map.of("a", value), true));
      Map<String, Object> ack = agent.expect("ack");
      agent.answer(ack, Map.of());
      assertEquals(value == 2 || value == 3 ? List.of("a") : null, ack.get("restartRequired"));
    }
    close(konor);
  }

  @Test
  void takesRefusesAndUndoes() throws Exception {
    Konor konor = connected(ScriptedAgent.state(1, Map.of("a", 1), true));
    assertEquals("applied 1 ok", agent.acknowledgement());
    konor.onPrepare(change -> {
      if (change.next().get("a", 0) == 9) throw new Exception("not nine");
    });
    assertEquals("applied 1 ok", agent.acknowledgement(), "the listener withdraws the passive acknowledgement");
    konor.onChange(change -> {
      if (change.next().get("a", 0) == 3) throw new Exception("not three");
    });
    agent.push("prepare", ScriptedAgent.state(2, Map.of("a", 9), true));
    assertEquals("prepare 2 rejected: not nine", agent.acknowledgement());
    agent.push("change", ScriptedAgent.state(2, Map.of("a", 2), true));
    assertEquals("applied 2 ok", agent.acknowledgement());
    assertEquals(2, konor.get("a", 0));
    agent.push("change", ScriptedAgent.state(3, Map.of("a", 3), true));
    assertEquals("applied 3 rejected: not three", agent.acknowledgement());
    agent.push("change", ScriptedAgent.state(4, Map.of("a", 2), true));
    assertEquals("applied 4 ok", agent.acknowledgement());
    close(konor);
    assertEquals(2, konor.get("a", 0));
  }

  @Test
  void theFirstValuesCountFromTheStartOfTheProgramOrNotAtAll() throws Exception {
    for (boolean isGood : new boolean[] {true, false}) {
      CompletableFuture<Void> started = new CompletableFuture<>();
      FutureTask<Konor> connecting = beside(() -> Konor.connect(options().withStarted(started)));
      agent.greet(ScriptedAgent.state(1, Map.of("a", 1), true));
      Konor konor = connecting.get();
      if (isGood) started.complete(null);
      else started.completeExceptionally(new IllegalStateException("a is too small"));
      assertEquals(isGood ? "applied 1 ok" : "applied 1 rejected: a is too small", agent.acknowledgement());
      close(konor);
    }
  }

  @Test
  void aProgramThatCannotStartWithAValueSaysWhichBeforeItEnds() throws Exception {
    record Pool(int size) {
      Pool {
        if (size > 50) throw new IllegalArgumentException("size must be at most 50");
      }
    }
    record Service(Pool pool) {}
    Konor konor = connected(ScriptedAgent.state(1, Map.of("pool", Map.of("size", 60)), false));
    FutureTask<Throwable> starting = beside(() -> assertThrows(MisfitException.class, () -> konor.as(Service.class)));
    assertEquals("applied 1 rejected: pool: size must be at most 50", agent.acknowledgement());
    agent.answer(agent.expect("ping"), Map.of());
    assertEquals("pool: size must be at most 50", starting.get().getMessage());
    assertEquals(1, konor.health().rejected());
    close(konor);
  }

  @Test
  void aListenerThatComesLateMayStillRefuse() throws Exception {
    Konor konor = connected(ScriptedAgent.state(1, Map.of("a", 1), false));
    agent.push("change", ScriptedAgent.state(2, Map.of("a", 2), true));
    assertEquals("applied 2 ok", agent.acknowledgement());
    konor.onChange(change -> {
      throw new Exception("two are too many");
    });
    assertEquals("applied 2 rejected: two are too many", agent.acknowledgement());
    close(konor);
  }

  @Test
  void aProcessThatIsWrittenToAFileGoesOnFromItAsAnother() throws Exception {
    SocketKonor konor = (SocketKonor) connected(ScriptedAgent.state(1, Map.of("a", 1), false));
    assertNotNull(konor.checkpoints);
    FutureTask<Void> pausing = beside(() -> {
      konor.pause();
      return null;
    });
    agent.answer(agent.expect("bye"), Map.of());
    pausing.get();
    assertTrue(konor.snapshot().stale());
    assertNotNull(konor.health().staleSince());
    assertEquals(1, konor.get("a", 0));
    konor.resume();
    agent.greet(ScriptedAgent.state(2, Map.of("a", 2), true));
    assertEquals("applied 2 ok", agent.acknowledgement());
    assertEquals(2, konor.get("a", 0));
    close(konor);
  }

  @Test
  void fetchesLargeBundlesInPieces() throws Exception {
    FutureTask<Konor> connecting = beside(() -> Konor.connect(options()));
    Map<String, Object> values = Map.of("text", "x".repeat(1_000_000), "a", 1);
    byte[] bundle = CborWriter.write(values);
    Map<String, Object> state = ScriptedAgent.state(1, values, false);
    state.remove("values");
    agent.greet(state);
    int half = bundle.length / 2;
    for (int offset : new int[] {0, half}) {
      Map<String, Object> request = agent.expect("snapshot");
      assertEquals(offset, request.get("offset"));
      int end = offset == 0 ? half : bundle.length;
      agent.write(piece(request, java.util.Arrays.copyOfRange(bundle, offset, end), offset == half));
    }
    Konor konor = connecting.get();
    assertEquals(values, konor.snapshot().values());
    close(konor);
  }

  /** Only an agent sends byte strings, so the writer knows none. */
  private static byte[] piece(Map<String, Object> request, byte[] bytes, boolean last) {
    int id = (Integer) request.get("id");
    java.nio.ByteBuffer frame = java.nio.ByteBuffer.allocate(bytes.length + 64).putInt(0);
    frame.put((byte) 0xa4).put(CborWriter.write("id")).put(CborWriter.write(id));
    frame.put(CborWriter.write("ok")).put(CborWriter.write(true));
    frame.put(CborWriter.write("last")).put(CborWriter.write(last));
    frame.put(CborWriter.write("bytes")).put((byte) 0x5a).putInt(bytes.length).put(bytes);
    frame.putInt(0, frame.position() - 4);
    return java.util.Arrays.copyOf(frame.array(), frame.position());
  }

  @Test
  void keepsTheLastGoodAndSaysAgainWhatWasLost() throws Exception {
    Konor konor = connected(ScriptedAgent.state(1, Map.of("a", 1), false));
    CountDownLatch entered = new CountDownLatch(1);
    CountDownLatch go = new CountDownLatch(1);
    konor.onChange(change -> {
      entered.countDown();
      go.await();
      throw new Exception("bad");
    });
    Map<String, Object> second = ScriptedAgent.state(2, Map.of("a", 2), true);
    agent.push("change", second);
    entered.await();
    agent.hangUp();
    while (!konor.snapshot().stale()) Thread.onSpinWait();
    assertEquals(2, konor.get("a", 0));
    go.countDown();
    Map<?, ?> hello = agent.greet(second);
    assertTrue(hello.get("groups").toString().contains("activation=2"));
    assertEquals("applied 2 rejected: bad", agent.acknowledgement());
    close(konor);
    assertFalse(konor.snapshot().values().isEmpty());
  }

  @Test
  void theLastMeasurementsComeBeforeTheFarewell() throws Exception {
    Konor konor = connected(ScriptedAgent.state(1, Map.of("a", 1), false));
    konor.report("errorRate", 0.5);
    FutureTask<Void> closing = beside(() -> {
      konor.close();
      return null;
    });
    assertEquals(Map.of("errorRate", 0.5), agent.expect("report").get("metrics"));
    agent.answer(agent.expect("bye"), Map.of());
    closing.get();
  }

  @Test
  void aCandidateThatNobodyAwaitedIsShownToNobody() throws Exception {
    Konor konor = connected(ScriptedAgent.state(1, Map.of("a", 1), false));
    CountDownLatch entered = new CountDownLatch(1);
    CountDownLatch go = new CountDownLatch(1);
    konor.onChange(change -> {
      entered.countDown();
      go.await();
    });
    agent.push("change", ScriptedAgent.state(2, Map.of("a", 2), true));
    entered.await();
    agent.push("prepare", ScriptedAgent.state(3, Map.of("a", 3), true));
    assertEquals("prepare 3 ok", agent.acknowledgement());
    konor.onPrepare(change -> {
      if (change.next().get("a", 0) == 0) throw new Exception("empty");
    });
    go.countDown();
    assertEquals("applied 2 ok", agent.acknowledgement());
    close(konor);
  }

  @Test
  void survivesWhatIsNoFrame() throws Exception {
    Konor konor = connected(ScriptedAgent.state(1, Map.of("a", 1), false));
    for (byte[] bad : new byte[][] {{-1, -1, -1, -1}, {0, 0, 0, 0}, {0, 0, 0, 1, 0}, {0, 0, 0, 2, 0, 0}}) {
      agent.write(bad);
      agent.greet(ScriptedAgent.state(1, Map.of("a", 1), false));
    }
    assertEquals(1, konor.get("a", 0));
    close(konor);
  }

  @Test
  void startsWithoutAnAgentOnlyIfItOptsOut() throws Exception {
    KonorOptions hasty = options().withSocket(folder.resolve("none")).withConnectTimeout(Duration.ofMillis(1));
    try (Konor konor = Konor.connect(hasty.withRequire(false))) {
      assertEquals(5, konor.get("a", 5));
      assertTrue(konor.snapshot().stale());
      CompletableFuture<Object> told = new CompletableFuture<>();
      konor.onChange(change -> told.complete(change.next().get("a", 0)));
      try (ScriptedAgent late = new ScriptedAgent(folder.resolve("none"))) {
        late.greet(ScriptedAgent.state(1, Map.of("a", 1), true));
        assertEquals(1, told.get());
        assertEquals("applied 1 ok", late.acknowledgement());
      }
    }
    KonorException refused =
        assertThrows(KonorException.class, () -> Konor.connect(hasty));
    assertEquals("KONOR_SOCKET_UNREACHABLE", refused.code());
  }

  @Test
  void anOptOutShortensOnlyTheDefaultTimeout() {
    KonorOptions plain = KonorOptions.of("g", "p");
    assertEquals(Duration.ofSeconds(10), plain.connectTimeout());
    assertEquals(Duration.ofSeconds(2), plain.withRequire(false).connectTimeout());
    assertEquals(Duration.ofSeconds(10), plain.withConnectTimeout(Duration.ofSeconds(10)).withRequire(false).connectTimeout());
  }

  @Test
  void leavesNothingBehind() throws Exception {
    connectAndClose();
    long threads = ownThreads();
    long files = openFiles();
    for (int round = 0; round < 200; round++) connectAndClose();
    assertEquals(threads, ownThreads());
    assertTrue(openFiles() <= files + 5, "open files: " + files + ", then " + openFiles());
  }

  private void connectAndClose() throws Exception {
    Konor konor = connected(ScriptedAgent.state(1, Map.of("a", 1), false));
    konor.onChange(change -> {});
    close(konor);
    agent.hangUp();
  }

  private static long ownThreads() {
    return Thread.getAllStackTraces().keySet().stream().filter(one -> one.getName().startsWith("konor-")).count();
  }

  /** Where the system does not tell, this says nothing. */
  private static long openFiles() throws IOException {
    Path own = Path.of("/proc/self/fd");
    if (!Files.isDirectory(own)) return 0;
    try (java.util.stream.Stream<Path> files = Files.list(own)) {
      return files.count();
    }
  }
}
