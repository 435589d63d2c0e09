import type { NodeLabels } from '../domain/node-labels.ts'
import { defineStatechart, type On } from '../domain/statechart.ts'
import { emit } from '../domain/instruction.ts'

/** Maximum number of nodes that can join with one token. */
export const TOKEN_USES_MAX = 10_000

export interface TokenContext {
  readonly id: string
  /** A token grants a group, token labels, or both. */
  readonly group?: string
  readonly binds?: NodeLabels
  /** Central stores only the secret's digest. */
  readonly secretDigest: string
  readonly uses: number
  /**
   * The token's nodes are ephemeral and release their use when they are removed. `uses` then limits concurrent nodes.
   */
  readonly ephemeral?: true
  /** Hex-encoded keys that redeemed the token. Redeeming again with the same key consumes no use. */
  readonly redeemedBy: readonly string[]
  readonly expiresAtMs: number
  readonly createdAtMs: number
  readonly by: string
  /** The record that created the token. Absent before fold version 12. */
  readonly createdSeq?: number
  /** The serial of the API key that created the token. A later key with the same name has a different serial. */
  readonly keySerial?: string | undefined
}

type TokenEvent =
  | { readonly type: 'REDEEM'; readonly key: string }
  | { readonly type: 'RELEASE'; readonly keys: readonly string[] }
  | { readonly type: 'REVOKE' }
  | ({ readonly type: 'PASS' } & Pick<TokenContext, 'by' | 'keySerial'>)

type Redeem = On<TokenEvent, 'REDEEM'>

declare module '../domain/instruction.ts' {
  interface Events {
    readonly token: TokenEvent
  }
  interface Inputs {
    readonly token: Omit<TokenContext, 'redeemedBy' | 'createdAtMs'>
  }
}

/**
 * A join token. Expiry depends on the wall clock, so it is checked at redemption. Redemption is idempotent per (token,
 * key), so an agent can retry after a lost response.
 */
export const tokenStatechart = defineStatechart<TokenContext>()({
  kind: 'token',
  name: 'token@1',
  retain: 1_000,
  initialContext: (input, at) => ({
    ...input,
    redeemedBy: [],
    createdAtMs: at.wallMs,
  }),
  config: {
    initial: 'active',
    on: { PASS: { actions: 'replaceCreator' } },
    states: {
      active: {
        entry: 'announceCreated',
        on: {
          REDEEM: [
            { guard: 'isAlreadyRedeemed' },
            { guard: 'isLastUse', target: 'exhausted', actions: 'recordRedemption' },
            { actions: 'recordRedemption' },
          ],
          RELEASE: { actions: 'releaseUses' },
          REVOKE: { target: 'revoked', actions: 'announceRevoked' },
        },
      },
      exhausted: {
        description: 'No use is left. A key that already redeemed the token may redeem it again.',
        on: {
          RELEASE: { target: 'active', actions: 'releaseUses' },
          REVOKE: { target: 'revoked', actions: 'announceRevoked' },
        },
      },
      revoked: { type: 'final' },
    },
  },
  guards: {
    isAlreadyRedeemed: ({ redeemedBy }, event: Redeem) => redeemedBy.includes(event.key),
    isLastUse: ({ redeemedBy, uses }) => redeemedBy.length + 1 >= uses,
  },
  updates: {
    replaceCreator: (_, { by, keySerial }: On<TokenEvent, 'PASS'>) => ({ by, keySerial }),
    recordRedemption: ({ redeemedBy }, event: Redeem) => ({ redeemedBy: [...redeemedBy, event.key] }),
    releaseUses: ({ redeemedBy }, { keys }: On<TokenEvent, 'RELEASE'>) => ({
      redeemedBy: redeemedBy.filter(key => !keys.includes(key)),
    }),
  },
  instructions: {
    // A released use reactivates the token, which must not be announced as new.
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

/** Returns the token's group and labels, omitting whichever is unset. */
export function grantOf({ group, binds }: Pick<TokenContext, 'group' | 'binds'>) {
  return { ...(group !== undefined && { group }), ...(binds && { binds }) }
}
