import type { NodeLabels } from '../vocabulary/node-labels.ts'
import { defineChart } from '../vocabulary/chart.ts'
import { emit } from '../vocabulary/instruction.ts'

/** Most nodes that one token may join. */
export const TOKEN_USES_MAX = 10_000

export interface TokenContext {
  readonly id: string
  /** The group that it adds to a node, the labels that it binds to it, or both. */
  readonly group?: string
  readonly binds?: NodeLabels
  /** Only the digest of the secret is kept. */
  readonly secretDigest: string
  readonly uses: number
  /** Its nodes are meant to end, and give their use back then: `uses` is how many there may be at a time. */
  readonly ephemeral?: true
  /** Keys that redeemed it, in hexadecimal: the same key again takes no further use. */
  readonly redeemedBy: readonly string[]
  readonly expiresAtMs: number
  readonly createdAtMs: number
  readonly by: string
  /** The record that created it. Absent before fold version 12. */
  readonly createdSeq?: number
  /** The serial of the API key that created it. A later key with the same name has another one. */
  readonly keySerial?: string
}

interface Redeem {
  readonly key: string
}

/**
 * A subscription token. Expiry is a matter of the wall clock and decided where it is redeemed; redemption is
 * idempotent per (token, key), so an agent that lost the answer just repeats it.
 */
export const tokenChart = defineChart<TokenContext>({
  kind: 'token',
  name: 'token@1',
  retain: 1_000,
  initialContext: (input, at) => ({
    ...(input as unknown as Omit<TokenContext, 'redeemedBy' | 'createdAtMs'>),
    redeemedBy: [],
    createdAtMs: at.wallMs,
  }),
  config: {
    initial: 'active',
    states: {
      active: {
        entry: 'announceCreated',
        on: {
          REDEEM: [
            { guard: 'isRepeated' },
            { guard: 'isLastUse', target: 'exhausted', actions: 'count' },
            { actions: 'count' },
          ],
          RELEASE: { actions: 'release' },
          REVOKE: { target: 'revoked', actions: 'announceRevoked' },
        },
      },
      exhausted: {
        description: 'No use is left. A key that already redeemed the token may redeem it again.',
        on: {
          RELEASE: { target: 'active', actions: 'release' },
          REVOKE: { target: 'revoked', actions: 'announceRevoked' },
        },
      },
      revoked: { type: 'final' },
    },
  },
  guards: {
    isRepeated: ({ redeemedBy }, event: Redeem) => redeemedBy.includes(event.key),
    isLastUse: ({ redeemedBy, uses }) => redeemedBy.length + 1 >= uses,
  },
  updates: {
    count: ({ redeemedBy }, event: Redeem) => ({ redeemedBy: [...redeemedBy, event.key] }),
    release: ({ redeemedBy }, { keys }: { readonly keys: readonly string[] }) => ({
      redeemedBy: redeemedBy.filter(key => !keys.includes(key)),
    }),
  },
  instructions: {
    // A token that got a use back is active again, and is not new.
    announceCreated: (context, { type }: { readonly type: string }) =>
      type === 'RELEASE'
        ? []
        : emit('token.created', { token: context.id, ...grantOf(context), uses: context.uses }),
    announceRevoked: context => [
      { do: 'reply', body: null },
      emit('token.revoked', { token: context.id, ...grantOf(context) }),
    ],
  },
})

/** What a token gives, without the part that it does not have. */
export function grantOf({ group, binds }: Pick<TokenContext, 'group' | 'binds'>) {
  return { ...(group !== undefined && { group }), ...(binds && { binds }) }
}
