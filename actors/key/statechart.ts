import { defineStatechart } from '../domain/statechart.ts'
import { emit } from '../domain/instruction.ts'

/** Maximum number of revoked keys whose names are retained for readers of the audit log. */
const KEYS_KEPT_MAX = 1_000

export interface KeyContext {
  /** The principal appears as `key/NAME` in the audit log, jobs and team member lists. */
  readonly name: string
  /** Distinguishes successive keys with the same name. */
  readonly serial: string
  /** Central stores only the key's digest. */
  readonly digest: string
  readonly readOnly: boolean
  readonly teams: readonly string[]
  readonly isOperator?: true
  /** The record that created the key. A key without it is exempt from strict access until the cluster is strict. */
  readonly createdSeq?: number
  /** The owner, as named by the identity provider or another key. Absent if no user owns the key. */
  readonly person?: string
  /** Wall-clock time. Null means that the key never expires. */
  readonly expiresAtMs: number | null
  readonly createdAtMs: number
  readonly by: string
}

declare module '../domain/instruction.ts' {
  interface Events {
    readonly key: { readonly type: 'REVOKE' }
  }
  interface Inputs {
    readonly key: Omit<KeyContext, 'createdAtMs'>
  }
}

/**
 * An API key of a user or service. Expiry depends on the wall clock, so it is checked when the key is used. The root
 * key is stored in the cluster actor instead.
 */
export const keyStatechart = defineStatechart<KeyContext>()({
  kind: 'key',
  name: 'key@1',
  retain: KEYS_KEPT_MAX,
  initialContext: (input, at) => ({
    ...input,
    createdAtMs: at.wallMs,
  }),
  config: {
    initial: 'active',
    states: {
      active: {
        entry: 'announceCreated',
        on: { REVOKE: { target: 'revoked', actions: 'announceRevoked' } },
      },
      revoked: { type: 'final' },
    },
  },
  guards: {},
  updates: {},
  instructions: {
    announceCreated: ({ name, readOnly }) => emit('key.created', { key: name, readOnly }),
    announceRevoked: ({ name }) => [{ do: 'reply', body: null }, emit('key.revoked', { key: name })],
  },
})
