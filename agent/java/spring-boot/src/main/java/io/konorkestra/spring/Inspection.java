package io.konorkestra.spring;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Computes {@link KeptValues} in the background, so that a slow machine still acknowledges a change in time. */
final class Inspection {
  /** A third of the default {@code applyTimeout}. */
  private static final int WAIT_SECONDS_MAX = 20;
  /** Each inspection may take a quarter of the heap, so only one runs. */
  private static final Executor INSPECTOR = new ThreadPoolExecutor(0, 1, 1, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), task -> {
    Thread thread = new Thread(task, "konorkestra-inspection");
    thread.setDaemon(true);
    return thread;
  });

  private final CompletableFuture<KeptValues> result;
  /** Null until the current change has waited. */
  private KeptValues awaited;

  Inspection(Supplier<KeptValues> work) {
    result = CompletableFuture.supplyAsync(work, INSPECTOR);
  }

  /** Returns an incomplete result if the time is up. It waits once for each change. */
  KeptValues await() {
    if (awaited != null) return awaited;
    awaited = result.exceptionally(failure -> KeptValues.UNKNOWN).completeOnTimeout(KeptValues.UNKNOWN, WAIT_SECONDS_MAX, TimeUnit.SECONDS).join();
    if (awaited != KeptValues.UNKNOWN) return awaited;
    Throwable cause = result.handle((values, failure) -> failure).getNow(null);
    System.getLogger("io.konorkestra").log(System.Logger.Level.WARNING, "The inspection of the application's code has "
        + (cause == null ? "not finished" : "failed") + ", so each changed property that the code reads needs a restart", cause);
    return awaited;
  }

  void allowWaiting() {
    awaited = null;
  }

  /** Skips the work unless it has started. */
  void cancel() {
    result.cancel(false);
  }
}
