// The messages in which a node asks central which keys a group no longer has, and why.

import * as wire from '../../../actors/domain/wire.ts'

/** They fit in a message even with the longest names. */
export const FORMER_KEYS_MAX = 750

/** A key that an earlier revision had. */
const formerKeyShape = wire.struct({
  key: wire.shortText,
  wasSealed: wire.boolean,
  /** The revision that dropped the key. */
  revision: wire.count,
  /** Set if an undo or rollback returned the key to this revision, before the group had it. Absent for a removal. */
  undoneTo: wire.optional(wire.count),
  /** Set if an undo returned the key to its removal in this earlier revision. */
  removedIn: wire.optional(wire.count),
})
export type FormerKey = wire.Of<typeof formerKeyShape>

export const formerKeysQueryShape = wire.struct({
  t: wire.oneOf('ask-former-keys'),
  group: wire.name,
  revision: wire.count,
})
export type FormerKeysQuery = wire.Of<typeof formerKeysQueryShape>

export const formerKeysAnswerShape = wire.struct({
  ...formerKeysQueryShape.fields,
  t: wire.oneOf('former-keys'),
  keys: wire.list(FORMER_KEYS_MAX, formerKeyShape),
})
export type FormerKeysAnswer = wire.Of<typeof formerKeysAnswerShape>

/** An agent's response to a process. It is empty if central is unreachable. */
export type FormerKeysLookup = { readonly formerKeys?: readonly FormerKey[]; readonly pending?: true }
