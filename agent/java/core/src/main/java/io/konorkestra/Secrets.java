package io.konorkestra;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URLEncoder;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Replaces secret references by their values, and masks those values in rejection reasons. Each new revision reads all
 * its references. If that fails, a rollback uses the earlier values.
 */
final class Secrets {
  /** The time limit for all references of one revision. */
  static final long RESOLVE_SECONDS = 10;
  private static final String KEY = "$secret";
  private static final int REFERENCES_MAX = 256;
  private static final int REFERENCE_LENGTH_MAX = 2048;
  private static final int SECRET_MAX_BYTES = 256 * 1024;
  private static final int REVISIONS_REMEMBERED = 8;
  /** A shorter secret is masked only as a whole word. */
  private static final int SHORT_LENGTH = 4;
  private static final String HIDDEN = "\u2022\u2022\u2022";

  private static final class Remembered {
    final String digest;
    final Map<String, String> values;
    /** False for a candidate, and after a rejection or a rollback. The secret may have been corrected since. */
    volatile boolean isGood;
    volatile long revision;

    Remembered(String digest, Map<String, String> values) {
      this.digest = digest;
      this.values = values;
    }
  }

  private final SecretResolver resolver;
  /** Oldest first. */
  private final List<Remembered> revisions = new CopyOnWriteArrayList<>();

  Secrets(SecretResolver resolver) {
    this.resolver = resolver;
  }

  /** Throws {@code KONOR_SECRET_UNRESOLVED}. {@code isServed} is false for a candidate. */
  @SuppressWarnings("unchecked")
  Snapshot resolve(Snapshot snapshot, boolean isServed) {
    Map<String, String> references = new LinkedHashMap<>();
    snapshot.values().forEach((key, value) -> collect(value, key, references));
    Remembered known = revisions.stream().filter(one -> one.digest.equals(snapshot.digest()) && one.isGood)
        .findAny().orElse(null);
    try {
      if (known == null || known.revision != snapshot.revision())
        known = remember(new Remembered(snapshot.digest(), readAll(references)));
    } catch (KonorException failed) {
      if (known == null) throw failed;
    }
    known.revision = snapshot.revision();
    if (isServed)
      for (Remembered one : revisions.subList(revisions.indexOf(known), revisions.size())) one.isGood = one == known;
    if (references.isEmpty()) return snapshot;
    return snapshot.withValues((Map<String, Object>) replaced(snapshot.values(), known.values));
  }

  void noteOutcome(String digest, boolean isApplied) {
    for (Remembered one : revisions) if (one.digest.equals(digest)) one.isGood = isApplied;
  }

  /** Masks every remembered value and {@code more}. A reason at the length limit may end inside a value. */
  String mask(String reason, Collection<String> more) {
    List<String> forms = Stream.concat(more.stream(), revisions.stream().flatMap(one -> one.values.values().stream()))
        .distinct().flatMap(Secrets::formsOf).sorted(Comparator.comparingInt(String::length).reversed()).toList();
    boolean isCut = reason.length() >= Outcome.REASON_LENGTH_MAX;
    String text = reason;
    for (String form : forms) {
      text = form.length() < SHORT_LENGTH
          ? text.replaceAll("(?<!\\w)" + Pattern.quote(form) + "(?!\\w)", HIDDEN)
          : text.replace(form, HIDDEN);
      for (int length = Math.min(form.length(), text.length()); isCut && length >= SHORT_LENGTH; length--)
        if (text.regionMatches(text.length() - length, form, 0, length)) {
          text = text.substring(0, text.length() - length) + HIDDEN;
          break;
        }
    }
    return text.substring(0, Math.min(text.length(), Outcome.REASON_LENGTH_MAX));
  }

  private Remembered remember(Remembered revision) {
    // Add it first, so that its values are masked at every moment.
    revisions.add(revision);
    revisions.removeIf(one -> one != revision && one.digest.equals(revision.digest));
    // A run of rejected revisions must not displace the one that a rollback returns to.
    if (revisions.size() > REVISIONS_REMEMBERED)
      revisions.remove(revisions.stream().limit(REVISIONS_REMEMBERED - 1).filter(one -> !one.isGood)
          .findFirst().orElse(revisions.get(0)));
    return revision;
  }

  /** Calls the resolver on another thread, so that one that hangs cannot block the connection. */
  private Map<String, String> readAll(Map<String, String> references) {
    if (references.isEmpty()) return Map.of();
    Map<String, String> values = new ConcurrentHashMap<>();
    FutureTask<Map<String, String>> task = new FutureTask<>(() -> {
      for (String reference : references.keySet()) values.put(reference, checked(resolver.resolve(reference)));
      return values;
    });
    Daemon.of("konor-secrets", task).start();
    String why;
    try {
      return task.get(RESOLVE_SECONDS, TimeUnit.SECONDS);
    } catch (ExecutionException failed) {
      why = Outcome.reasonOf(failed.getCause());
    } catch (TimeoutException | InterruptedException late) {
      task.cancel(true);
      why = "no response within " + RESOLVE_SECONDS + " s";
    }
    String path = references.entrySet().stream().filter(one -> !values.containsKey(one.getKey()))
        .map(one -> one.getValue() + " (" + one.getKey() + ")").findFirst().orElse("references");
    throw unresolved(path, mask(why, values.values()));
  }

  private static String checked(String value) {
    if (value == null) throw new IllegalStateException("the resolver returned null");
    if (value.getBytes(UTF_8).length > SECRET_MAX_BYTES)
      throw new IllegalStateException("the value is larger than " + SECRET_MAX_BYTES / 1024 + " KiB");
    return value;
  }

  private static Stream<String> formsOf(String value) {
    String url = URLEncoder.encode(value, UTF_8);
    String json = value.replace("\\", "\\\\").replace("\"", "\\\"");
    String base64 = Base64.getEncoder().encodeToString(value.getBytes(UTF_8));
    return Stream.concat(Stream.of(value, json, url, url.replace("+", "%20"), base64), value.lines())
        .map(String::strip).filter(form -> !form.isEmpty()).distinct();
  }

  private static KonorException unresolved(String path, String why) {
    return new KonorException("KONOR_SECRET_UNRESOLVED", "cannot resolve the secret " + path + ": " + why);
  }

  /** Adds each distinct reference with the path of its first use. */
  private static void collect(Object value, String path, Map<String, String> found) {
    if (value instanceof List<?> list)
      for (int at = 0; at < list.size(); at++) collect(list.get(at), path + "[" + at + "]", found);
    if (!(value instanceof Map<?, ?> map)) return;
    if (!map.containsKey(KEY)) {
      map.forEach((key, member) -> collect(member, path + "." + key, found));
      return;
    }
    if (!(map.get(KEY) instanceof String reference) || map.size() > 1)
      throw unresolved(path, "$secret must be the only key of its map, and its value must be a string");
    if (reference.length() > REFERENCE_LENGTH_MAX)
      throw unresolved(path, "the reference is longer than " + REFERENCE_LENGTH_MAX + " characters");
    found.putIfAbsent(reference, path);
    if (found.size() > REFERENCES_MAX)
      throw unresolved(path, "the group has more than " + REFERENCES_MAX + " different references");
  }

  private static Object replaced(Object value, Map<String, String> secrets) {
    if (value instanceof List<?> list) {
      List<Object> items = new ArrayList<>();
      for (Object item : list) items.add(replaced(item, secrets));
      return Collections.unmodifiableList(items);
    }
    if (!(value instanceof Map<?, ?> map)) return value;
    if (map.size() == 1 && map.get(KEY) instanceof String reference) return secrets.get(reference);
    Map<Object, Object> members = new LinkedHashMap<>();
    map.forEach((key, member) -> members.put(key, replaced(member, secrets)));
    return Collections.unmodifiableMap(members);
  }
}
