package io.konorkestra;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

/** Locates the agent's socket. */
final class SocketPath {
  private SocketPath() {}

  static Path chosen() {
    return Path.of(chosen(System.getenv(), uid()));
  }

  /** Returns {@code KONOR_SOCKET}, or the user's default socket if the variable is unset or empty. */
  static String chosen(Map<String, String> environment, String uid) {
    String named = environment.getOrDefault("KONOR_SOCKET", "");
    if (!named.isEmpty()) return named;
    if (uid.equals("0")) return "/run/konor/konor.sock";
    String folder = environment.getOrDefault("XDG_RUNTIME_DIR", "");
    return folder.isEmpty() ? "/tmp/konor-" + uid + ".sock" : folder + "/konor.sock";
  }

  /** Java has no portable API for the user ID. This reads the owner of /proc/self or of the home directory. */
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
