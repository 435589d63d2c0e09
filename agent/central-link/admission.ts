import type { Token } from '../../actors/domain/token.ts'
import type { Refused } from '../../runtime/network/links/protocol.ts'
import type { Clock } from '../../runtime/lib/ports/clock.ts'
import type { HeldToken, NodeState } from '../store/node-state.ts'

/** Central removes a lost ephemeral node within two minutes, unless a rollout keeps it. */
const NAME_WAIT_MS_MAX = 10 * 60_000

/** Tracks, across links, whether central knows this node and whether an ephemeral node can still join. */
export class Admission {
  /** The ephemeral tokens of this start, or their renewals. The node redeems them after central has removed it. */
  tokens: readonly Token[]
  readonly #clock: Clock
  #nameTakenSinceMs: number | undefined
  #isUnknown = false

  constructor(tokens: readonly Token[], clock: Clock) {
    this.tokens = tokens
    this.#clock = clock
  }

  /** True from the moment central rejects the node's identity until the next welcome. */
  get isUnknown(): boolean {
    return this.#isUnknown
  }

  rejectedAsUnknown(): void {
    this.#isUnknown = true
  }

  /** Replaces each token with the one in its position, unless that is for another cluster or group. */
  renew(latest: readonly Token[]): void {
    this.tokens = this.tokens.map((token, index) => {
      const next = latest[index]
      const isRenewal = next?.cluster === token.cluster && next.group === token.group
      return isRenewal && Buffer.compare(next.key, token.key) === 0 ? next : token
    })
  }

  welcomed(): void {
    this.#isUnknown = false
    this.#nameTakenSinceMs = undefined
  }

  /**
   * Returns the last ephemeral token if central has rejected all of them since this start. Tokens from earlier starts
   * do not count, because their secrets are gone.
   */
  refusedToken({ tokens }: NodeState): HeldToken | undefined {
    const held = tokens.filter(({ id }) => this.tokens.some(token => token.id === id))
    return held.every(({ state }) => state === 'refused') ? held.at(-1) : undefined
  }

  /** Returns whether to retry a redemption. A pod reuses the name of its predecessor, which central will remove. */
  waitsForName({ code, about }: Refused): boolean {
    if (code !== 'KONOR_ENGINE_NAME_TAKEN' || !this.tokens.some(({ id }) => id === about)) return false
    const nowMs = this.#clock.monotonicMs()
    this.#nameTakenSinceMs ??= nowMs
    return nowMs - this.#nameTakenSinceMs < NAME_WAIT_MS_MAX
  }
}
