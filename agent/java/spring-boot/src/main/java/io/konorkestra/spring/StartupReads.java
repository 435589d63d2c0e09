package io.konorkestra.spring;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.config.InstantiationAwareBeanPostProcessor;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.boot.context.event.ApplicationEnvironmentPreparedEvent;
import org.springframework.boot.context.logging.LoggingApplicationListener;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.Ordered;
import org.springframework.core.env.MutablePropertySources;

/**
 * Records the properties that the application reads once: during startup, or while it creates a singleton later. This covers
 * {@code @Value}, conditions, placeholders in annotations, and direct calls of the Environment or a Binder.
 */
final class StartupReads extends LookupObserver implements InstantiationAwareBeanPostProcessor {
  static final String NAME = "konorkestraReads";
  /** Above this limit, every property counts as read. */
  private static final int NAMES_MAX = 100_000;
  private static final int FRAMES_MAX = 200;

  /** Starts the recording before Spring Boot reads its own settings, such as profiles and log formats. */
  static final class Installer implements ApplicationListener<ApplicationEnvironmentPreparedEvent>, Ordered {
    @Override
    public void onApplicationEvent(ApplicationEnvironmentPreparedEvent event) {
      install(event.getEnvironment().getPropertySources());
    }

    @Override
    public int getOrder() {
      return HIGHEST_PRECEDENCE;
    }
  }

  /** The value is true if a Binder read the name. A Binder also reads the names below it. */
  private final Map<ConfigurationPropertyName, Boolean> names = new ConcurrentHashMap<>();
  private final LateReads late = new LateReads(System::nanoTime);
  private final ThreadLocal<List<String>> creating = new ThreadLocal<>();
  private volatile Thread startupThread = Thread.currentThread();
  private volatile ConfigurableListableBeanFactory factory;
  private volatile GroupPropertySource group;

  private StartupReads() {
    super(NAME);
  }

  /** Moves the recorder to the first place, and creates it if necessary. */
  static StartupReads install(MutablePropertySources sources) {
    StartupReads reads = sources.get(NAME) instanceof StartupReads known ? known : new StartupReads();
    sources.addFirst(reads);
    return reads;
  }

  static void removeUnused(MutablePropertySources sources) {
    if (sources.get(NAME) instanceof StartupReads reads && reads.factory == null) sources.remove(NAME);
  }

  void watch(ConfigurableApplicationContext application) {
    factory = application.getBeanFactory();
    factory.addBeanPostProcessor(this);
    application.addApplicationListener(event -> {
      // This event follows the runners and the listeners of ApplicationReadyEvent.
      if (event instanceof AvailabilityChangeEvent<?> change && change.getState() == ReadinessState.ACCEPTING_TRAFFIC)
        startupThread = null;
    });
  }

  /** The group does not otherwise receive a lookup that a higher source answers. */
  void forwardTo(GroupPropertySource values) {
    group = values;
  }

  LateReads late() {
    return late;
  }

  boolean includes(ConfigurationPropertyName name) {
    if (names.size() >= NAMES_MAX || names.containsKey(name)) return true;
    for (int size = 1; size < name.getNumberOfElements(); size++) {
      Boolean isBound = names.get(name.chop(size));
      if (isBound != null && (isBound || name.isNumericIndex(size))) return true;
    }
    return false;
  }

  @Override
  public Object postProcessBeforeInstantiation(Class<?> type, String bean) {
    if (factory.containsBeanDefinition(bean) && factory.getMergedBeanDefinition(bean).isSingleton()) {
      if (!isCreatingSingleton()) creating.set(new ArrayList<>());
      creating.get().add(bean);
    }
    return null;
  }

  @Override
  void observe(String property) {
    if (group != null) group.observe(property);
    if (Thread.currentThread() != startupThread && !isCreatingSingleton()) {
      late.record(property);
      return;
    }
    if (names.size() >= NAMES_MAX) return;
    List<StackWalker.StackFrame> frames = StackWalker.getInstance().walk(all -> all.limit(FRAMES_MAX).toList());
    if (frames.stream().anyMatch(StartupReads::isRepeatedOnChange)) return;
    // The scheduler calls a trigger for the first time during startup, and again after each run. It creates a lazy bean only once.
    if (frames.stream().map(StackWalker.StackFrame::getClassName).takeWhile(type -> !type.startsWith("org.springframework.beans."))
        .anyMatch(type -> type.endsWith(".concurrent.ReschedulingRunnable"))) {
      late.record(property);
      return;
    }
    boolean isBound = frames.stream().anyMatch(frame -> frame.getClassName().equals(Binder.class.getName()));
    names.merge(ConfigurationPropertyName.adapt(property, '.'), isBound, Boolean::logicalOr);
  }

  /** Spring has no callback for a failed creation, so this method asks the factory which beans are unfinished. */
  private boolean isCreatingSingleton() {
    List<String> beans = creating.get();
    if (beans == null) return false;
    beans.removeIf(bean -> !factory.isCurrentlyInCreation(bean));
    if (beans.isEmpty()) creating.remove();
    return !beans.isEmpty();
  }

  /** {@link Rebinder} and {@link LogLevels} repeat these reads for each change. */
  static boolean isRepeatedOnChange(StackWalker.StackFrame frame) {
    String type = frame.getClassName();
    return type.equals("org.springframework.boot.context.properties.ConfigurationPropertiesBinder")
        || (type.equals(LoggingApplicationListener.class.getName())
            && frame.getMethodName().equals("initializeFinalLoggingLevels"));
  }
}
