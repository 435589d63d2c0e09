// Size limits for messages. The decoder rejects anything larger, and senders truncate texts.

/** Groups in one report or one welcome. */
export const LINK_GROUPS_MAX = 1_024
/**
 * Groups in one survey response, and borrowed groups in a `hello`. They fit in a message even with the longest names.
 */
export const LINK_RUNS_MAX = 256
/** Characters in a human-readable reason or message. Senders truncate longer ones. */
export const LINK_REASON_LENGTH_MAX = 1_024
/** Characters in IDs, versions, labels and platform facts. */
export const LINK_TEXT_LENGTH_MAX = 256
/** Bytes of the statistics in an agent's ping, the same as in a gossip packet. */
export const LINK_HEARTBEAT_BYTES_MAX = 192
/** Mean values in one message of process measurements. They fit even with the longest names. */
export const LINK_MEASURED_MEANS_MAX = 512
/** Processes per group that a node reports, or that a group expects. */
export const LINK_PROGRAMS_MAX = 64
/**
 * Applications that a node reports, and services per application. They fit in a message even with the longest texts.
 */
export const LINK_APPS_MAX = 100
export const LINK_APP_SERVICES_MAX = 20
/** Gossip keys (`LINK_KEY_BYTES` each) and seeds in one invitation. */
export const LINK_GOSSIP_KEYS_MAX = 8
export const LINK_GOSSIP_SEEDS_MAX = 16
export const LINK_KEY_BYTES = 32
/** Key envelopes that one agent holds for other nodes, and the sizes of a label and of an envelope. */
export const LINK_ENVELOPES_MAX = 64
export const LINK_ENVELOPE_LABEL_BYTES = 16
export const LINK_ENVELOPE_BYTES_MAX = 160
/** Addresses of centrals in one message. */
export const LINK_CENTRALS_MAX = 8
/** Keys for sealed values in one message. A bundle references one per ConfigSet. */
export const LINK_VALUE_KEYS_MAX = 4_096
/** An Ed25519 signature. */
export const LINK_PROOF_BYTES_MAX = 64
/** Largest bundle that is sent inline with a desired state. */
export const LINK_INLINE_BUNDLE_BYTES_MAX = 8 * 1024
/** Deltas in one desired state, for its committed revision and its candidate, and the size of each. */
export const LINK_DELTAS_MAX = 2
export const LINK_DELTA_BYTES_MAX = 16 * 1024
/** Largest transferable blob: a 16 MiB bundle plus encoding overhead. */
export const LINK_BLOB_BYTES_MAX = 17 * 1024 * 1024
/** Characters in a runner's IDs and names, and in each text of its diagnostics. */
export const RUNNER_TEXT_LENGTH_MAX = 2_048
export const DIAGNOSTIC_LENGTH_MAX = 2_000
