package io.konorkestra;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/** Notifies listeners when staleness changes. A slow listener skips intermediate states. */
final class StaleListeners {
  private static final System.Logger LOG = System.getLogger("io.konorkestra");

  private static final class Own {
    final Consumer<Boolean> listener;
    boolean told;

    Own(Consumer<Boolean> listener, boolean told) {
      this.listener = listener;
      this.told = told;
    }
  }

  private final List<Own> all = new CopyOnWriteArrayList<>();
  private final AtomicBoolean isDue = new AtomicBoolean();
  private final BooleanSupplier isStale;
  private final Consumer<Runnable> soon;

  /** @param soon runs a task on the thread of the listeners */
  StaleListeners(BooleanSupplier isStale, Consumer<Runnable> soon) {
    this.isStale = isStale;
    this.soon = soon;
  }

  Runnable add(Consumer<Boolean> listener) {
    Own own = new Own(listener, isStale.getAsBoolean());
    all.add(own);
    // Staleness may have changed between the two lines above.
    look();
    return () -> all.remove(own);
  }

  /** Call this whenever staleness may have changed. */
  void look() {
    if (!all.isEmpty() && isDue.compareAndSet(false, true)) soon.accept(this::tell);
  }

  private void tell() {
    isDue.set(false);
    boolean stale = isStale.getAsBoolean();
    for (Own own : all) {
      if (own.told == stale) continue;
      own.told = stale;
      try {
        own.listener.accept(stale);
      } catch (RuntimeException thrown) {
        LOG.log(System.Logger.Level.WARNING, "a staleness listener failed", thrown);
      }
    }
  }
}
