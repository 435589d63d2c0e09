import { nodeAddress } from '../../../../actors/domain/addresses.ts'
import { liveAt } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import type { Condition, Finding } from '../../../monitoring/health/watch-conditions.ts'

/** A rejected agent retries within seconds. One that has not retried for this long has stopped. */
export const CLONE_GONE_AFTER_MS = 60_000

interface Rejection {
  readonly atMs: number
  /** The hosts of the agent that central serves and of the one that it rejected. */
  readonly hosts: readonly [string, string]
  /** An agent that moves to another address can overlap with its own old link once. A clone keeps retrying. */
  readonly isRepeated: boolean
}

/** Raises the `cloned-node` alert while central keeps rejecting a second agent with a node's key. */
export class ClonedNodes implements Condition {
  readonly kind = 'cloned-node'
  readonly #clock: Clock
  readonly #startedMs: number
  readonly #rejections = new Map<string, Rejection>()

  constructor(clock: Clock) {
    this.#clock = clock
    this.#startedMs = clock.monotonicMs()
  }

  rejected(node: string, hosts: Rejection['hosts']): void {
    const isRepeated = this.#rejections.has(node)
    this.#rejections.set(node, { atMs: this.#clock.monotonicMs(), hosts, isRepeated })
  }

  evaluate(view: StateView): readonly Finding[] | undefined {
    const nowMs = this.#clock.monotonicMs()
    // The clones that an earlier leader rejected may not have reconnected yet.
    if (nowMs - this.#startedMs < CLONE_GONE_AFTER_MS) return undefined
    for (const [node, { atMs }] of this.#rejections)
      if (nowMs - atMs >= CLONE_GONE_AFTER_MS || liveAt(view, nodeAddress(node)) === undefined)
        this.#rejections.delete(node)
    return [...this.#rejections]
      .filter(([, { isRepeated }]) => isRepeated)
      .map(
        ([
          node,
          {
            hosts: [served, rejected],
          },
        ]) => ({
          subject: nodeAddress(node),
          summary: `two agents use copies of the data directory of node ${node}. Central serves the one that connects from ${served}. It rejects the one from ${rejected}, which serves stale values`,
          evidence: { served, rejected },
        }),
      )
  }
}
