package io.konorkestra.spring;

import static io.konorkestra.spring.TestApplication.namedOf;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.asm.ClassWriter;
import org.springframework.asm.MethodVisitor;
import org.springframework.asm.Opcodes;
import org.springframework.asm.Type;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Import;
import org.springframework.core.env.Environment;

class InspectionLimitsTest {
  @ConfigurationProperties("app")
  record Values(String dto, String builder, String log, String list, String retry, String page, String worker, String helper) {}

  static class Reply {
    String text;

    void setText(String text) {
      this.text = text;
    }

    Reply with(String more) {
      text += more;
      return this;
    }

    boolean isLast() {
      return text.isEmpty();
    }
  }

  static class Helper {
    static String url;

    static void remember(Values values) {
      if (url == null) url = values.helper();
    }
  }

  static class Service {
    static final Logger LOG = LoggerFactory.getLogger("demo");
    final ObjectProvider<Values> values;
    final Environment environment;

    Service(ObjectProvider<Values> values, Environment environment) {
      this.values = values;
      this.environment = environment;
    }

    Reply handle() {
      Values now = values.getObject();
      Helper.remember(now);
      Reply reply = new Reply();
      reply.setText(now.dto() + environment.getProperty("live"));
      if (LOG.isDebugEnabled()) LOG.debug("{} {}", now.log(), now);
      List<String> parts = new ArrayList<>();
      if (parts.isEmpty()) parts.add(now.list());
      return reply.with(new StringBuilder().append(now.builder()).append(parts).toString());
    }

    void send(Consumer<String> client) {
      String url = values.getObject().retry();
      for (int attempt = 0; ; attempt++) {
        try {
          client.accept(url);
          return;
        } catch (IllegalStateException failure) {
          if (attempt == 3) throw failure;
        }
      }
    }

    void readPages(Reply page) {
      String url = values.getObject().page();
      while (!page.isLast()) page = page.with(url);
    }

    void work(Consumer<String> client) {
      String url = values.getObject().worker();
      while (true) {
        try {
          client.accept(url);
          Thread.sleep(1000);
        } catch (InterruptedException stopped) {
          return;
        }
      }
    }
  }

  @EnableConfigurationProperties(Values.class)
  @Import(Service.class)
  static class Application {}

  private ConfigurableApplicationContext context;

  @BeforeEach
  void start() {
    context = TestApplication.start(Application.class);
    context.getBean(Service.class).handle();
    context.getBean(Service.class).handle();
  }

  @AfterEach
  void stop() {
    context.close();
  }

  /** Changes the class file that the starter reads. A null result hides the file. */
  private void alter(Class<?> type, UnaryOperator<byte[]> edit) {
    context.getBeanFactory().setBeanClassLoader(new ClassLoader(type.getClassLoader()) {
      @Override
      public InputStream getResourceAsStream(String name) {
        if (!name.equals(Type.getInternalName(type) + ".class")) return super.getResourceAsStream(name);
        try (InputStream original = super.getResourceAsStream(name)) {
          byte[] bytes = edit.apply(original.readAllBytes());
          return bytes == null ? null : new ByteArrayInputStream(bytes);
        } catch (IOException failure) {
          throw new UncheckedIOException(failure);
        }
      }
    });
  }

  @Test
  void ordinaryRequestCodeKeepsOnlyTheVariablesOfLoops() {
    assertEquals(List.of("app.page", "app.retry", "app.worker"),
        namedOf(context, "live", "app.dto", "app.builder", "app.log", "app.list", "app.retry", "app.page", "app.worker"));
  }

  @Test
  void aKeyAboveTheSamplingLimitIsInUseIfNoComputedKeyIsCached() {
    for (int request = 0; request < 50_000; request++) context.getBean(Service.class).handle();
    assertEquals(List.of(), namedOf(context, "live"));
  }

  @Test
  void readsANewerClassFileVersion() {
    alter(Helper.class, bytes -> {
      bytes[7] = 99;
      return bytes;
    });
    assertEquals(List.of("app.helper"), namedOf(context, "app.helper", "app.dto"));
  }

  @Test
  void anUnknownConstantCountsAsKeepingEveryValue() {
    alter(Helper.class, bytes -> {
      bytes[10] = 99;
      return bytes;
    });
    assertEquals(List.of("app.helper", "live"), namedOf(context, "app.helper", "live", "unread"));
  }

  @Test
  void aDamagedClassRejectsNothing() {
    alter(Service.class, bytes -> Arrays.copyOf(bytes, 100));
    assertEquals(List.of("app.helper", "live"), namedOf(context, "app.helper", "live"));
  }

  @Test
  void aClassWithoutAFileCountsAsKeepingEveryValue() {
    alter(Helper.class, bytes -> null);
    assertEquals(List.of("app.helper"), namedOf(context, "app.helper"));
  }

  @Test
  void codeAboveTheLimitCountsAsKeepingEveryValue() {
    ClassWriter writer = new ClassWriter(0);
    writer.visit(Opcodes.V17, 0, Type.getInternalName(Helper.class), null, "java/lang/Object", null);
    for (int index = 0; index < 8000; index++) writer.visitMethod(0, "method" + index, "()V", null, null).visitInsn(Opcodes.RETURN);
    alter(Helper.class, bytes -> writer.toByteArray());
    assertEquals(List.of("app.dto"), namedOf(context, "app.dto"));
  }

  @Test
  void startupCodeAboveTheLimitCountsAsReadingEveryValue() {
    String owner = Type.getInternalName(Service.class);
    ClassWriter writer = new ClassWriter(0);
    writer.visit(Opcodes.V17, 0, owner, null, "java/lang/Object", null);
    for (int index = 0; index < 101; index++) {
      MethodVisitor method = writer.visitMethod(0, "<init>", "(" + "I".repeat(index) + ")V", null, null);
      for (int call = 0; call < 20_000; call++) method.visitMethodInsn(Opcodes.INVOKESTATIC, "java/lang/Thread", "yield", "()V", false);
    }
    alter(Service.class, bytes -> writer.toByteArray());
    assertEquals("The startup code is too large to inspect, so each bound property needs a restart", warningsOfChange().get(0).getMessage());
  }

  @Test
  void aFailedInspectionLogsItsCause() {
    Error cause = new LinkageError("broken jar");
    alter(Helper.class, bytes -> {
      throw cause;
    });
    LogRecord warning = warningsOfChange().get(0);
    assertEquals("The inspection of the application's code has failed, so each changed property that the code reads needs a restart", warning.getMessage());
    assertSame(cause, warning.getThrown().getCause());
  }

  /** Changes a key that the code does not keep, and expects that it is named nevertheless. */
  private List<LogRecord> warningsOfChange() {
    List<LogRecord> warnings = new CopyOnWriteArrayList<>();
    java.util.logging.Logger logger = java.util.logging.Logger.getLogger("io.konorkestra");
    logger.setLevel(Level.WARNING);
    logger.setFilter(warning -> !warnings.add(warning));
    try {
      assertEquals(List.of("app.dto"), namedOf(context, "app.dto"));
    } finally {
      logger.setFilter(null);
      logger.setLevel(null);
    }
    return warnings;
  }

  @Test
  void aSlowInspectionDelaysAChangeForLessThanTheDefaultTimeout() {
    CompletableFuture<Void> resumed = new CompletableFuture<Void>().completeOnTimeout(null, 60, TimeUnit.SECONDS);
    alter(Helper.class, bytes -> resumed.thenApply(unused -> bytes).join());
    assertEquals(List.of("app.dto", "live"), namedOf(context, "app.dto", "live", "unread"));
    assertTrue(resumed.complete(null));
    // The inspection has continued, so the next change gets its result.
    assertEquals(List.of("app.helper"), namedOf(context, "app.helper", "app.log"));
  }

  @Test
  void aLongChainOfFieldsDoesNotOverflowTheStack() {
    String owner = Type.getInternalName(Helper.class);
    ClassWriter writer = new ClassWriter(0);
    writer.visit(Opcodes.V17, 0, owner, null, "java/lang/Object", null);
    MethodVisitor method = writer.visitMethod(0, "chain", "(Ljava/lang/Object;)V", null, null);
    method.visitVarInsn(Opcodes.ALOAD, 0);
    for (int step = 0; step < 20_000; step++) method.visitFieldInsn(Opcodes.GETFIELD, owner, "next", "Ljava/lang/Object;");
    method.visitVarInsn(Opcodes.ALOAD, 1);
    method.visitFieldInsn(Opcodes.PUTFIELD, owner, "value", "Ljava/lang/Object;");
    method.visitMaxs(2, 2);
    alter(Helper.class, bytes -> writer.toByteArray());
    assertEquals(List.of("app.worker"), namedOf(context, "app.worker"));
  }
}
