package io.konorkestra;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Map;

/** Builds snapshots from the agent's messages, using inline values, the cached bundle or fetched chunks. */
final class Bundles {
  /** The maximum bundle size. It allows for a group's 16 MiB of values and their keys. */
  private static final int BUNDLE_MAX_BYTES = 32 * 1024 * 1024;

  /** @param owed whether the agent awaits an acknowledgement */
  record State(Snapshot snapshot, boolean owed) {}

  private final String group;
  private final ClientCore core;
  /** The last bundle received, which may be a candidate. It outlives the connection. */
  private HeldBundle received;

  Bundles(String group, ClientCore core) {
    this.group = group;
    this.core = core;
  }

  /** Returns null if the agent has already replaced that generation. Fetches values only if {@code isRead}. */
  State read(Conversation conversation, Object told, boolean isRead) throws IOException {
    if (!(told instanceof Map<?, ?> state
        && state.get("revision") instanceof Number revision
        && state.get("activation") instanceof Number activation
        && state.get("digest") instanceof String digest)) throw new IOException("the agent sent an invalid state");
    HeldBundle sent = HeldBundle.inState(state, digest, received);
    if (sent != null) received = sent;
    Map<String, Object> values =
        sent != null ? sent.values : isRead ? valuesOf(conversation, state, activation.longValue(), digest) : Map.of();
    if (values == null) return null;
    core.listeners().restarts.recordKind(activation.longValue(), state.get("kind"));
    boolean stale = Boolean.TRUE.equals(state.get("stale"));
    Snapshot snapshot =
        new Snapshot(group, revision.longValue(), digest, activation.longValue(), stale, values);
    return new State(snapshot, Boolean.TRUE.equals(state.get("owesAck")));
  }

  /** The reader accepts only string keys. */
  @SuppressWarnings("unchecked")
  private Map<String, Object> valuesOf(Conversation conversation, Map<?, ?> state, long activation, String digest)
      throws IOException {
    Snapshot held = core.snapshot();
    if (held.digest().equals(digest)) return held.values();
    if (state.get("values") instanceof Map<?, ?> values) return WrittenOrder.of((Map<String, Object>) values);
    try {
      return fetch(conversation, activation, digest);
    } catch (KonorException refused) {
      if (refused.code().equals("KONOR_SOCKET_ACTIVATION_UNKNOWN")) return null;
      throw refused;
    }
  }

  private Map<String, Object> fetch(Conversation conversation, long activation, String digest) throws IOException {
    ByteArrayOutputStream bundle = new ByteArrayOutputStream();
    boolean last = false;
    while (!last) {
      Map<String, Object> piece = conversation.ask(
          "snapshot", Map.of("group", group, "activation", activation, "offset", bundle.size()));
      last = Boolean.TRUE.equals(piece.get("last"));
      if (!(piece.get("bytes") instanceof byte[] bytes) || (bytes.length == 0 && !last))
        throw mismatch("an empty bundle chunk");
      bundle.writeBytes(bytes);
      if (bundle.size() > BUNDLE_MAX_BYTES) throw mismatch("more than " + BUNDLE_MAX_BYTES + " bytes");
    }
    byte[] whole = bundle.toByteArray();
    if (!Digest.of(whole).equals(digest)) throw mismatch("a bundle that does not match digest " + digest);
    received = HeldBundle.of(whole, digest);
    return received.values;
  }

  private static KonorException mismatch(String what) {
    return new KonorException("KONOR_SOCKET_DIGEST_MISMATCH", "the agent sent " + what);
  }
}
