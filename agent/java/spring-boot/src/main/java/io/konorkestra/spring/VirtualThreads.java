package io.konorkestra.spring;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Scanner;
import java.util.function.BiConsumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.management.JMException;
import javax.management.ObjectName;
import org.springframework.util.FileSystemUtils;

/** Reads the stacks of virtual threads. The JVM lists them only in a thread dump, which it writes to a file. */
final class VirtualThreads {
  private static final long BYTES_MAX = 64 << 20;
  private static final Pattern FRAME = Pattern.compile("(?m)^ +(?:at )?(?:[^(\\n]*/)?([^/(\\n]+)\\.([^.(\\n]+)\\((?:.*:(\\d+)|.*)\\)$");

  private VirtualThreads() {}

  /** Passes the id and the stack of one thread at a time, and may include platform threads. Returns false if it may have missed one. */
  static boolean forEach(BiConsumer<Long, StackTraceElement[]> action) {
    ThreadGroup root = Thread.currentThread().getThreadGroup();
    while (root.getParent() != null) root = root.getParent();
    ThreadGroup[] groups = new ThreadGroup[root.activeGroupCount() + 1];
    // The JVM creates this group for its first virtual thread.
    if (Stream.of(groups).limit(root.enumerate(groups)).noneMatch(group -> group.getName().equals("CarrierThreads"))) return true;
    Path file = null;
    try {
      file = Files.createTempDirectory("konorkestra").toAbsolutePath().resolve("threads");
      ManagementFactory.getPlatformMBeanServer().invoke(new ObjectName("com.sun.management:type=HotSpotDiagnostic"), "dumpThreads",
          new Object[] {file.toString(), "TEXT_PLAIN"}, new String[] {"java.lang.String", "java.lang.String"});
      if (Files.size(file) > BYTES_MAX) return false;
      try (Scanner dump = new Scanner(file, "UTF-8").useDelimiter("\\n#(?=\\d+ \")")) {
        dump.tokens().skip(1).forEach(thread -> action.accept(Long.valueOf(thread.split(" ", 2)[0]), FRAME.matcher(thread).results()
            .map(at -> new StackTraceElement(at.group(1), at.group(2), null, at.group(3) == null ? -1 : Integer.parseInt(at.group(3))))
            .toArray(StackTraceElement[]::new)));
        return dump.ioException() == null && !"false".equals(System.getProperty("jdk.trackAllThreads"));
      }
    } catch (IOException | JMException | RuntimeException unavailable) {
      return false;
    } finally {
      if (file != null) FileSystemUtils.deleteRecursively(file.getParent().toFile());
    }
  }
}
