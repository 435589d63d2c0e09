package io.konorkestra.spring;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Locale;
import java.util.Map;
import org.springframework.boot.context.event.ApplicationEnvironmentPreparedEvent;
import org.springframework.boot.context.logging.LoggingApplicationListener;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ApplicationListener;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.MutablePropertySources;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;

/**
 * Removes the variables that {@code konor dev} exports, because they would override the group. It runs after Spring
 * Boot has loaded the application's files. {@code agent/run/dev-variables.ts} defines the markers.
 */
@Order(LoggingApplicationListener.DEFAULT_ORDER - 2)
final class DevVariables implements ApplicationListener<ApplicationEnvironmentPreparedEvent> {
  private static final String MARKER = "KONOR_DEV_ENTRY_";
  private static final String SYSTEM = StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME;

  /** Makes the variables modifiable before Spring Boot wraps them with its environment prefix. */
  @Order(Ordered.HIGHEST_PRECEDENCE)
  static final class Copier implements ApplicationListener<ApplicationEnvironmentPreparedEvent> {
    @Override
    public void onApplicationEvent(ApplicationEnvironmentPreparedEvent event) {
      MutablePropertySources sources = event.getEnvironment().getPropertySources();
      Map<String, Object> variables = markedVariables(sources);
      if (variables != null) sources.replace(SYSTEM, new SystemEnvironmentPropertySource(SYSTEM, new HashMap<>(variables)));
    }
  }

  @Override
  public void onApplicationEvent(ApplicationEnvironmentPreparedEvent event) {
    ConfigurableEnvironment environment = event.getEnvironment();
    Map<String, Object> variables = markedVariables(environment.getPropertySources());
    // An application without a group gets its values only from the variables.
    if (variables == null || Binder.get(environment).bind("konorkestra.group", String.class).orElse("").isEmpty()) return;
    Map<String, Object> removed = removeExports(variables);
    // A placeholder such as ${RATE_LIMIT} still resolves. The source is not enumerable, so no property binds to it.
    environment.getPropertySources().addLast(new PropertySource<Object>("konorDevVariables") {
      @Override
      public Object getProperty(String name) {
        return name.equals(name.toUpperCase(Locale.ROOT)) ? removed.get(name) : null;
      }
    });
  }

  /** Returns null outside {@code konor dev}. */
  private static Map<String, Object> markedVariables(MutablePropertySources sources) {
    return sources.get(SYSTEM) instanceof MapPropertySource system
        && system.getSource().keySet().stream().anyMatch(name -> name.startsWith(MARKER)) ? system.getSource() : null;
  }

  /** Keeps the starter's own settings, and any variable that a wrapper script changed. */
  private static Map<String, Object> removeExports(Map<String, Object> variables) {
    Map<String, Object> removed = new HashMap<>();
    Map.copyOf(variables).forEach((name, value) -> {
      if (name.startsWith("KONORKESTRA_") || !(variables.remove(MARKER + name) instanceof String marker)) return;
      String[] checksumAndInherited = marker.split(":", 2);
      if (!checksumAndInherited[0].equals(checksumOf(value.toString()))) return;
      if (checksumAndInherited.length == 2) variables.put(name, checksumAndInherited[1]);
      else removed.put(name, variables.remove(name));
    });
    return removed;
  }

  private static String checksumOf(String text) {
    byte[] printable = text.replaceAll("[^ -~]", "").getBytes(StandardCharsets.US_ASCII);
    try {
      return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(printable), 0, 4);
    } catch (NoSuchAlgorithmException missing) {
      throw new IllegalStateException("this JVM has no SHA-256", missing);
    }
  }
}
