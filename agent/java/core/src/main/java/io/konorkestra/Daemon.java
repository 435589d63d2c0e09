package io.konorkestra;

/** Creates daemon threads, which do not prevent the JVM from exiting. */
final class Daemon {
  private Daemon() {}

  static Thread of(String name, Runnable task) {
    Thread thread = new Thread(task, name);
    thread.setDaemon(true);
    return thread;
  }
}
