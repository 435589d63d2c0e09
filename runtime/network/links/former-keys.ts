// The messages in which a node asks central which keys a group no longer has, and why.

import type { Revision } from '../../../actors/domain/revision.ts'

/** They fit in a message even with the longest names. */
export const FORMER_KEYS_MAX = 750

/** A key that an earlier revision had. */
export type FormerKey = {
  readonly key: string
  readonly wasSealed: boolean
  /** The revision that dropped the key. */
  readonly revision: Revision
  /** Set if an undo or rollback returned the key to this revision, before the group had it. Absent for a removal. */
  readonly undoneTo?: Revision
  /** Set if an undo returned the key to its removal in this earlier revision. */
  readonly removedIn?: Revision
}

export interface FormerKeysQuery {
  readonly t: 'ask-former-keys'
  readonly group: string
  readonly revision: Revision
}

export interface FormerKeysAnswer extends Omit<FormerKeysQuery, 't'> {
  readonly t: 'former-keys'
  readonly keys: readonly FormerKey[]
}

/** An agent's response to a process. It is empty if central is unreachable or older. */
export type FormerKeysLookup = { readonly formerKeys?: readonly FormerKey[]; readonly pending?: true }
