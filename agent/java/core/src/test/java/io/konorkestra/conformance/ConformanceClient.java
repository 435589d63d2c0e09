package io.konorkestra.conformance;

import io.konorkestra.Change;
import io.konorkestra.KeyChange;
import io.konorkestra.Konor;
import io.konorkestra.KonorOptions;
import io.konorkestra.Snapshot;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;

/** The client program of this SDK: {@code agent/conformance/README.md} says what each does. */
public final class ConformanceClient {
  private static final BlockingQueue<String> TURNS = new LinkedBlockingQueue<>();
  private static volatile Change heard;
  private static final AtomicInteger READS = new AtomicInteger();

  private ConformanceClient() {}

  /**
   * Runs it.
   *
   * @param args the group and the process
   * @throws Exception when standard input breaks
   */
  public static void main(String[] args) throws Exception {
    PrintStream out = new PrintStream(System.out, true, StandardCharsets.UTF_8);
    BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    KonorOptions options = KonorOptions.of(args[0], args[1]).withSettle(Duration.ofMillis(100));
    Konor konor = args[1].equals("plain") ? Konor.connect(args[0], args[1]) : Konor.connect(args[1].equals("with-secrets")
        ? options.withConnectTimeout(Duration.ofSeconds(60)).withSecretResolver(ConformanceClient::secretOf)
        : options.withRequire(false).withConnectTimeout(Duration.ofMillis(500)));
    if (!List.of("passive", "with-secrets").contains(args[1])) addValidator(konor, "listener");
    konor.onChange(change -> {
      heard = change;
      TURNS.add(String.valueOf(konor.<Object>get("turn", null)));
      refuse(konor.get("refuse-after", ""));
      change.requireRestart("at-start");
      obey(konor.get(args[1], ""), args[1]);
    });
    out.println("ready");
    for (String line = in.readLine(); line != null && !line.equals("close"); line = in.readLine())
      out.println(answerTo(line.split(" "), konor, args));
    konor.close();
    out.println("closed");
  }

  private record Shape() {}

  private static void addValidator(Konor konor, String kind) {
    if (kind.equals("binding")) konor.as(Shape.class);
    else konor.onPrepare(change -> refuse(change.next().get("refuse-before", "")));
  }

  private static String secretOf(String reference) {
    if (reference.equals("test:missing")) throw new IllegalStateException("no such secret");
    if (READS.get() == 7) throw new IllegalStateException("the store is down");
    return reference.replace("test:", "secret-") + "-" + READS.incrementAndGet();
  }

  private static void refuse(String reason) {
    if (!reason.isEmpty()) throw new IllegalStateException(reason);
  }

  private static void obey(String order, String process) throws InterruptedException {
    if (order.equals("refuse")) refuse(process + " was told to refuse");
    if (order.equals("hang")) new CountDownLatch(1).await();
    if (order.equals("die")) Runtime.getRuntime().halt(137);
  }

  private static String answerTo(String[] command, Konor konor, String[] args) throws InterruptedException {
    Snapshot now = konor.snapshot();
    return switch (command[0]) {
      case "get" -> now.values().containsKey(command[1]) ? json(now.values().get(command[1])) : "missing";
      case "state" -> now.revision() + " " + now.activation() + (now.stale() ? " stale" : " fresh");
      case "changes" -> heard == null ? "none" : heard.changes().stream().map(ConformanceClient::told)
          .collect(Collectors.joining(" "));
      case "health" -> {
        konor.reportHealth(command[1].equals("ok"), command[1]);
        yield "done";
      }
      case "request" -> {
        if (command.length > 2) konor.countRequest(command[1].equals("ok"), command[2]);
        else konor.countRequest(command[1].equals("ok"));
        yield "done";
      }
      case "took" -> {
        Duration duration = Duration.ofNanos(Math.round(Double.parseDouble(command[1]) * 1e6));
        if (command.length > 3) konor.countRequest(command[2].equals("ok"), command[3]);
        else konor.countRequest(command[2].equals("ok"), now.revision(), duration);
        yield "done";
      }
      case "respond" -> {
        long startNanos = System.nanoTime();
        if (command.length > 3) Thread.sleep(Long.parseLong(command[3]));
        String url = command.length > 2 ? command[2] : "/";
        Duration duration = Duration.ofNanos(System.nanoTime() - startNanos);
        konor.countResponse(Integer.parseInt(command[1]), now.revision(), "GET", url, null, duration);
        yield "done";
      }
      case "add" -> {
        addValidator(konor, command[1]);
        yield "done";
      }
      case "hear" -> TURNS.take();
      case "time" -> timeOfGet(konor, Integer.parseInt(command[1]));
      case "connect" -> {
        for (int run = 0; run < Integer.parseInt(command[1]); run++) Konor.connect(args[0], args[1] + "-" + run).close();
        yield "done";
      }
      default -> "no such command: " + command[0];
    };
  }

  private static String timeOfGet(Konor konor, int count) {
    long sum = 0;
    long startNanos = 0;
    for (int run = -count; run < count; run++) {
      if (run == 0) startNanos = System.nanoTime();
      sum += konor.get("rate-limit", 1);
    }
    double nanos = (double) (System.nanoTime() - startNanos) / count;
    // The sum is used, so that no compiler may leave the reads out.
    return sum == 0 ? "nothing was read" : String.format(Locale.ROOT, "%.1f", nanos);
  }

  private static String told(KeyChange change) {
    return change.kind().name().toLowerCase(Locale.ROOT) + ":" + change.key();
  }

  private static String json(Object value) {
    if (value instanceof List<?> list)
      return list.stream().map(ConformanceClient::json).collect(Collectors.joining(",", "[", "]"));
    if (value instanceof Map<?, ?> map)
      return map.entrySet().stream().map(entry -> json(entry.getKey()) + ":" + json(entry.getValue()))
          .collect(Collectors.joining(",", "{", "}"));
    if (value instanceof String text) return '"' + text.replace("\\", "\\\\").replace("\"", "\\\"") + '"';
    return String.valueOf(value);
  }
}
