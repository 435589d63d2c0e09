package io.konorkestra;

import java.util.Set;
import java.util.StringJoiner;
import java.util.StringTokenizer;
import java.util.regex.Pattern;

/**
 * The route of a request, by the rules under "Routes" in {@code docs/reference/socket-protocol.md}.
 *
 * @param isPath whether the text may contain an ID or a token, so that only its hash may leave the node
 */
record RouteName(String text, boolean isPath) {
  private static final int LENGTH_MAX = 200;
  private static final int SEGMENTS_MAX = 5;
  private static final Set<String> METHODS = Set.of("GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS");
  /** A word, or a version such as {@code v2}. Any other segment may be an ID. */
  private static final Pattern WORD = Pattern.compile("[A-Za-z][A-Za-z_.-]{0,31}|v\\d{1,2}");
  private static final Pattern GRPC_METHOD = Pattern.compile("/[\\w.]+/\\w+");
  private static final Pattern FIXED_SEGMENT = Pattern.compile("/\\w");

  static RouteName given(String name) {
    return new RouteName(name.substring(0, Math.min(name.length(), LENGTH_MAX)), false);
  }

  /** Each argument may be null. */
  static RouteName ofHttp(String method, String url, String template) {
    // A client chooses the method, so an unknown one is not repeated.
    String verb = method != null && METHODS.contains(method) ? method : "OTHER";
    if (template != null && !isCatchAll(template, url)) return given(verb + " " + template);
    StringJoiner name = new StringJoiner("/", verb + " /", "");
    StringTokenizer segments = segmentsOf(url);
    for (int count = 0; count < SEGMENTS_MAX && segments.hasMoreTokens(); count++) {
      String segment = segments.nextToken();
      name.add(WORD.matcher(segment).matches() ? segment : "*");
    }
    return new RouteName(name.toString(), true);
  }

  /** gRPC for Java writes a method's name without the leading slash. */
  static RouteName ofGrpc(String method) {
    String path = method == null || method.startsWith("/") ? method : "/" + method;
    return path != null && GRPC_METHOD.matcher(path).matches() ? given(path) : ofHttp("POST", path, null);
  }

  /** Whether the template may hide other routes. {@code /files/{*name}} is a route of its own. */
  private static boolean isCatchAll(String template, String url) {
    if (template.isEmpty() || template.endsWith("*")) return true;
    if (template.equals("/")) return segmentsOf(url).hasMoreTokens();
    return template.contains("*") && !FIXED_SEGMENT.matcher(template).find();
  }

  private static StringTokenizer segmentsOf(String url) {
    if (url == null) return new StringTokenizer("");
    int query = url.indexOf('?');
    return new StringTokenizer(query < 0 ? url : url.substring(0, query), "/");
  }
}
