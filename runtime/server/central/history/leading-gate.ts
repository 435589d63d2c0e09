import { compareOrder } from '../../../../actors/vocabulary/command-order.ts'
import { KonorError } from '../../../../actors/vocabulary/errors/konor-error.ts'
import type { RunningLeader } from '../../../core/leader/leader.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import type { HistoryGate } from '../link-host/survey.ts'
import type { Adoption } from './adoption.ts'
import { holdsAllOf } from '../../../core/leader/own-history.ts'
import type { SecondCentrals } from './second-centrals.ts'

/**
 * For so long after it was told to take over, a central also takes nodes of a later timeline than its own. Timelines
 * are called after the clock, and the clock of this machine may be behind.
 */
export const TAKES_ANY_NODE_MS = 10 * 60_000

export interface LeadingGateOptions {
  readonly leader: Pick<RunningLeader, 'view' | 'position' | 'fence'>
  readonly clock: Clock
  /** This leadership began with a take-over. */
  readonly hasTakenOver: boolean
  readonly adoption: Pick<Adoption, 'adopt'>
  readonly seconds: Pick<SecondCentrals, 'followsAnother' | 'followsThis'>
}

/**
 * The gate of a central that leads. It commands agents whose history it holds, and those of the timelines that it has
 * taken over from. Any other agent has heard more than this journal knows: commanding it would take its values back
 * past every policy.
 */
export function leadingGate({
  leader,
  clock,
  hasTakenOver,
  adoption,
  seconds,
}: LeadingGateOptions): HistoryGate {
  const takesAnyUntilMs = hasTakenOver ? clock.monotonicMs() + TAKES_ANY_NODE_MS : -Infinity
  return {
    hasTakenOver,
    async admit(hello, node) {
      const isOfEarlier = (hello.history ?? hello).timeline < leader.position.timeline
      const isHeld = holdsAllOf(leader, hello)
      const isTakenOver = isOfEarlier && compareOrder(hello, leader.position) <= 0
      if (!isHeld && !isTakenOver && clock.monotonicMs() > takesAnyUntilMs) {
        if (node !== undefined) seconds.followsAnother(node)
        throw new KonorError(
          'KONOR_LINK_OTHER_HISTORY',
          'this node follows another central of the cluster, whose history this central does not have: one of the two centrals is a copy',
        )
      }
      if (node === undefined) return undefined
      seconds.followsThis(node, hello.met)
      await leader.fence({ timeline: hello.timeline, epoch: hello.epoch })
      const canTell = hello.history !== undefined
      return canTell && (isOfEarlier || !isHeld) ? surveyed => adoption.adopt(node, surveyed) : undefined
    },
  }
}
