import { compareOrder } from '../../../../actors/domain/command-order.ts'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { RunningLeader } from '../../../core/leader/leader.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import type { HistoryGuard } from '../link-host/revision-survey.ts'
import type { Adoption } from './adoption.ts'
import { containsAgentHistory } from '../../../core/leader/own-history.ts'
import type { SplitBrainDetector } from './split-brain.ts'

/**
 * For this long after a takeover, central also accepts nodes from a later journal timeline. Timeline IDs derive from
 * the clock, and this machine's clock may be behind.
 */
const ACCEPT_ANY_NODE_MS = 10 * 60_000

export interface LeaderLinkGuardOptions {
  readonly leader: Pick<RunningLeader, 'view' | 'position' | 'fence'>
  readonly clock: Clock
  /** True if this term started with a takeover. */
  readonly hasTakenOver: boolean
  readonly adoption: Pick<Adoption, 'adopt'>
  readonly seconds: Pick<SplitBrainDetector, 'followsAnother' | 'followsThis'>
}

/**
 * The link guard of a leader. It accepts agents whose history it has, and agents from timelines that it took over. Any
 * other agent is ahead of this journal, and commanding it would revert its values without any policy.
 */
export function leaderLinkGuard({
  leader,
  clock,
  hasTakenOver,
  adoption,
  seconds,
}: LeaderLinkGuardOptions): HistoryGuard {
  const acceptsAnyUntilMs = hasTakenOver ? clock.monotonicMs() + ACCEPT_ANY_NODE_MS : -Infinity
  return {
    hasTakenOver,
    async admit(hello, node) {
      const isOfEarlier = (hello.history ?? hello).timeline < leader.position.timeline
      const isHeld = containsAgentHistory(leader, hello)
      const isTakenOver = isOfEarlier && compareOrder(hello, leader.position) <= 0
      if (!isHeld && !isTakenOver && clock.monotonicMs() > acceptsAnyUntilMs) {
        if (node !== undefined) seconds.followsAnother(node)
        throw new KonorError(
          'KONOR_LINK_OTHER_HISTORY',
          'this node follows another central of the cluster, whose history this central does not have: one of the two centrals is a copy',
        )
      }
      if (node === undefined) return undefined
      seconds.followsThis(node, hello.met)
      await leader.fence({ timeline: hello.timeline, epoch: hello.epoch })
      return isOfEarlier || !isHeld ? surveyed => adoption.adopt(node, surveyed) : undefined
    },
  }
}
