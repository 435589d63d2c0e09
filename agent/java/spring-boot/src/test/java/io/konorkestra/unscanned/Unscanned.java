package io.konorkestra.unscanned;

import io.konorkestra.spring.OtherPackagesTest.Settings;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/** Code that is not in a package of the application's components. */
public final class Unscanned {
  private Unscanned() {}

  public static class Client {
    private final Settings settings;
    private final String copy;
    private String url;

    public Client(Settings settings) {
      this.settings = settings;
      copy = settings.getConstructed();
    }

    public String call() {
      if (url == null) url = settings.getLazy();
      return copy + url + settings.getLive();
    }
  }

  /** Has no reference to the application. */
  public static class Texts {
    private static final Map<String, String> KNOWN = new ConcurrentHashMap<>();
    private static String first;

    public static String first(String text) {
      if (first == null) first = text;
      return first;
    }

    public static String once(Supplier<String> source) {
      return KNOWN.computeIfAbsent("text", absent -> source.get());
    }

    public static String trim(String text) {
      return text.trim();
    }
  }
}
