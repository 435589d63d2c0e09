import { defineChart } from '../vocabulary/chart.ts'
import { emit } from '../vocabulary/instruction.ts'

/** Revoked keys whose names stay known, for readers of the audit. */
export const KEYS_KEPT_MAX = 1_000

export interface KeyContext {
  /** Its principal: `key/NAME` in the audit, in jobs, and in the members of teams. */
  readonly name: string
  /** Tells the keys apart that had this name one after the other. */
  readonly serial: string
  /** Only the digest of the key is kept. */
  readonly digest: string
  readonly readOnly: boolean
  readonly teams: readonly string[]
  /** Whose it is, as the identity provider or another key calls them. Left out: nobody's but its own. */
  readonly person?: string
  /** Wall clock; null: it does not expire. */
  readonly expiresAtMs: number | null
  readonly createdAtMs: number
  readonly by: string
}

/**
 * An API key of a person or a service. Expiry is a matter of the wall clock, and decided where the key is used. The
 * first key of a cluster is none of these: the cluster itself holds it.
 */
export const keyChart = defineChart<KeyContext>({
  kind: 'key',
  name: 'key@1',
  retain: KEYS_KEPT_MAX,
  initialContext: (input, at) => ({
    ...(input as unknown as Omit<KeyContext, 'createdAtMs'>),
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
