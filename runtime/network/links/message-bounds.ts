// What one message may hold. The decoder refuses more; `clip-text.ts` cuts texts down before they are sent.

/** Groups in one report or one welcome. */
export const LINK_GROUPS_MAX = 1_024
/**
 * Groups in one answer to a survey, and borrowed ones in a `hello`: with the longest names they still fit in a
 * message.
 */
export const LINK_RUNS_MAX = 256
/** Characters of a reason or a message for people; senders clip what is longer. */
export const LINK_REASON_LENGTH_MAX = 1_024
/** Characters of ids, versions, labels and platform facts. */
export const LINK_TEXT_LENGTH_MAX = 256
/** Bytes of the statistics that an agent says with a ping: those of a gossip packet. */
export const LINK_HEARTBEAT_BYTES_MAX = 192
/** Means in one message of what processes measured: with the longest names it still fits in a message. */
export const LINK_MEASURED_MEANS_MAX = 512
/** Programs of one group that a node tells of, and that a group expects. */
export const LINK_PROGRAMS_MAX = 64
/** Applications that a node tells of, and services of each: with the longest texts they still fit in a message. */
export const LINK_APPS_MAX = 100
export const LINK_APP_SERVICES_MAX = 20
/** Gossip keys of one invitation, of `LINK_KEY_BYTES` each, and seeds. */
export const LINK_GOSSIP_KEYS_MAX = 8
export const LINK_GOSSIP_SEEDS_MAX = 16
export const LINK_KEY_BYTES = 32
/** Parcels of gossip keys that one agent keeps for others; bytes of the label of one, and of one. */
export const LINK_PARCELS_MAX = 64
export const LINK_PARCEL_LABEL_BYTES = 16
export const LINK_PARCEL_BYTES_MAX = 160
/** Addresses of centrals in one message. */
export const LINK_CENTRALS_MAX = 8
/** Keys of sealed values in one message: a bundle names one for each of its ConfigSets. */
export const LINK_VALUE_KEYS_MAX = 4_096
/** An Ed25519 signature. */
export const LINK_PROOF_BYTES_MAX = 64
/** Largest bundle that comes within a desire. */
export const LINK_INLINE_BUNDLE_BYTES_MAX = 8 * 1024
/** Largest blob that is transferred: a bundle of 16 MiB with the overhead of its encoding. */
export const LINK_BLOB_BYTES_MAX = 17 * 1024 * 1024
