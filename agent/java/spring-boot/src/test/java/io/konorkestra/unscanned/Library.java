package io.konorkestra.unscanned;

import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;

/** A library that knows nothing of the application. Each method returns the value that it uses. */
public class Library {
  public interface Mailer {
    String send(String host);
  }

  public static class LazyMailer implements Mailer {
    private final Library connections = new Library();

    @Override
    public String send(String host) {
      return connections.lazy(host.trim());
    }
  }

  private static final Library INSTANCE = new Library();

  private final AtomicBoolean isStarted = new AtomicBoolean();
  private final Map<String, String> known = new ConcurrentHashMap<>();
  private final AtomicReference<String> reference = new AtomicReference<>();
  private StringBuilder connection;
  private StringBuilder buffer;
  private boolean isOpen;
  private String opened;
  private String early;
  private String current;
  private String last;
  private String[] hosts;
  private String first;
  private String both;
  private boolean isBusy;
  private String chosen;
  private String inverted;
  private String copied;
  private String defaulted;
  private String optional;
  private String once;
  private boolean isChosen;
  private String appended;
  private String preferred;
  private String compared;
  private final AtomicReference<String> held = new AtomicReference<>();
  private long wide;
  private boolean hasWide;
  private String joined = "";

  public String lazy(String url) {
    if (connection == null) connection = new StringBuilder(url);
    return connection.toString();
  }

  public String flagged(String url) {
    if (!isOpen) {
      opened = url;
      isOpen = true;
    }
    return opened;
  }

  public String returnsEarly(String url) {
    if (early != null) return early;
    early = url;
    return early;
  }

  public String atomic(String url) {
    reference.compareAndSet(null, url);
    return reference.get();
  }

  public String named(String name, String url) {
    return known.computeIfAbsent(name, absent -> url);
  }

  public static Library getInstance() {
    return INSTANCE;
  }

  public String helped(String url) {
    if (getHosts() == null) connect(url);
    return hosts[0];
  }

  private String[] getHosts() {
    return hosts;
  }

  private void connect(String url) {
    hosts = url.split(",");
  }

  public String started(String url) {
    if (isStarted.compareAndSet(false, true)) first = url;
    return first;
  }

  public String either(String url) {
    if (both == null) both = url;
    else both = url.trim();
    return both;
  }

  public String locked(String url) {
    if (isBusy) throw new IllegalStateException("busy");
    isBusy = true;
    try {
      last = url;
      return last;
    } finally {
      isBusy = false;
    }
  }

  public String chosen(String url) {
    chosen = chosen == null ? url : chosen;
    return chosen;
  }

  public String inverted(String url) {
    String trimmed = url.trim();
    return inverted = inverted != null ? inverted : trimmed;
  }

  public String copied(String url) {
    String copy = copied;
    if (copy == null) copy = url;
    return copied = copy;
  }

  public String defaulted(String url) {
    return defaulted = Objects.requireNonNullElse(defaulted, url);
  }

  public String optional(String url) {
    return optional = Optional.ofNullable(optional).orElseGet(() -> url);
  }

  public String once(String url) {
    once = isChosen ? once : url;
    isChosen = true;
    return once;
  }

  public String appended(String url) {
    appended = appended == null ? url : appended + " " + url;
    return appended.substring(appended.lastIndexOf(' ') + 1);
  }

  public String preferred(String url) {
    preferred = url == null ? preferred : url;
    return preferred = Objects.requireNonNullElse(url, preferred);
  }

  public String compared(String url) {
    return compared = compared == null || !compared.equals(url) ? url : compared;
  }

  public String held(String url) {
    held.set(held.get() == null ? url : held.get());
    return held.get();
  }

  public long wide(long millis) {
    wide = hasWide ? wide : millis;
    hasWide = true;
    return wide;
  }

  public String joined(String url) {
    joined = joined.isEmpty() ? url : joined + " " + url;
    return joined.substring(joined.lastIndexOf(' ') + 1);
  }

  public String keyed(String url) {
    return known.computeIfAbsent(url, absent -> url.trim());
  }

  public String refreshed(String url) {
    if (current == null || !current.equals(url)) current = url;
    return current;
  }

  public String buffered(String url) {
    if (buffer == null) buffer = new StringBuilder();
    buffer.append(url);
    last = url;
    return last;
  }
}
