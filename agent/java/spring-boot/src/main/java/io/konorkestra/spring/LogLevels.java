package io.konorkestra.spring;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.logging.LoggingApplicationListener;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.logging.LogLevel;
import org.springframework.boot.logging.LoggerConfiguration;
import org.springframework.boot.logging.LoggerGroup;
import org.springframework.boot.logging.LoggerGroups;
import org.springframework.boot.logging.LoggingSystem;
import org.springframework.core.env.ConfigurableEnvironment;

/** Applies {@code logging.level} and {@code logging.group}, at startup and after each change. */
final class LogLevels implements BeanFactoryPostProcessor {
  private final ConfigurableEnvironment environment;
  private final GroupPropertySource group;
  private final Map<String, Object> configured;
  /** Spring Boot's logger groups, and those of the application's own files. */
  private final Map<String, String[]> ownGroups = new HashMap<>();
  /** The levels to restore when no property names a logger any longer. Null means inherited. */
  private final Map<String, LogLevel> originals = new HashMap<>();
  private Map<String, LogLevel> applied = Map.of();
  private LoggingSystem system;

  /** @param configured the properties of the group with which Spring Boot configured logging */
  LogLevels(ConfigurableEnvironment environment, GroupPropertySource group, Map<String, Object> configured) {
    this.environment = environment;
    this.group = group;
    this.configured = configured;
  }

  /** Returns the properties without log levels and logger groups. */
  static Map<String, Object> omit(Map<String, Object> properties) {
    Map<String, Object> rest = new LinkedHashMap<>(properties);
    rest.keySet().removeIf(name -> name.matches("(?i)logging\\.(level|group)[.\\[].*"));
    return rest;
  }

  @Override
  public void postProcessBeanFactory(ConfigurableListableBeanFactory factory) {
    system = factory.getSingleton(LoggingApplicationListener.LOGGING_SYSTEM_BEAN_NAME) instanceof LoggingSystem known
        ? known : LoggingSystem.get(factory.getBeanClassLoader());
    if (factory.getSingleton(LoggingApplicationListener.LOGGER_GROUPS_BEAN_NAME) instanceof LoggerGroups groups)
      for (LoggerGroup own : groups) ownGroups.put(own.getName(), own.getMembers().toArray(String[]::new));
    applied = read(new RevisionEnvironment(environment, configured));
    apply(read(new RevisionEnvironment(environment, group.properties())));
  }

  /** Returns the level of each logger. Throws if a level is invalid. */
  Map<String, LogLevel> read(RevisionEnvironment revision) {
    Binder binder = Binder.get(revision);
    Map<String, String[]> groups = new HashMap<>(ownGroups);
    binder.bind("logging.group", Bindable.mapOf(String.class, String[].class)).ifBound(groups::putAll);
    Map<String, LogLevel> levels = new HashMap<>();
    binder.bind("logging.level", Bindable.mapOf(String.class, LogLevel.class)).orElse(Map.of()).forEach((name, level) -> {
      String[] members = groups.get(name);
      // The binder lists higher sources first. A logger's own level overrides that of its group.
      if (name.equalsIgnoreCase(LoggingSystem.ROOT_LOGGER_NAME)) levels.putIfAbsent(LoggingSystem.ROOT_LOGGER_NAME, level);
      else if (members == null || members.length == 0) levels.put(name, level);
      else for (String member : members) levels.putIfAbsent(member, level);
    });
    return levels;
  }

  /** Sets only the levels that changed, so that other levels set through Actuator remain. */
  void apply(Map<String, LogLevel> levels) {
    for (String logger : applied.keySet()) if (!levels.containsKey(logger)) system.setLogLevel(logger, originals.remove(logger));
    levels.forEach((logger, level) -> {
      if (!applied.containsKey(logger)) {
        LoggerConfiguration original = system.getLoggerConfiguration(logger);
        originals.put(logger, original == null ? null : original.getConfiguredLevel());
      }
      if (level != applied.get(logger)) system.setLogLevel(logger, level);
    });
    applied = levels;
  }
}
