package io.konorkestra;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

/** Where the agent's socket is. */
final class SocketPath {
  private SocketPath() {}

  static Path chosen() {
    return Path.of(chosen(System.getenv(), uid()));
  }

  /** {@code KONOR_SOCKET}, or where an agent of this user puts it. An empty variable counts as none. */
  static String chosen(Map<String, String> environment, String uid) {
    String named = environment.getOrDefault("KONOR_SOCKET", "");
    if (!named.isEmpty()) return named;
    if (uid.equals("0")) return "/run/konor/konor.sock";
    String folder = environment.getOrDefault("XDG_RUNTIME_DIR", "");
    return folder.isEmpty() ? "/tmp/konor-" + uid + ".sock" : folder + "/konor.sock";
  }

  /** Java does not tell which user runs it, but whose things are: its own entry in /proc, or the home folder. */
  private static String uid() {
    for (String own : new String[] {"/proc/self", System.getProperty("user.home", "/")}) {
      try {
        return Files.getAttribute(Path.of(own), "unix:uid").toString();
      } catch (IOException | UnsupportedOperationException | IllegalArgumentException elsewhere) {
        continue;
      }
    }
    return "user";
  }
}
