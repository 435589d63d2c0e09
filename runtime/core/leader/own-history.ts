import type { ClusterContext } from '../../../actors/cluster/statechart.ts'
import { CLUSTER } from '../../../actors/domain/addresses.ts'
import type { RevisionRef } from '../../../actors/domain/counts.ts'
import { compareOrder } from '../../../actors/domain/command-order.ts'
import {
  type Claim,
  type HistoryMark,
  containsMark,
  type RecoveryReason,
} from '../../../actors/domain/history.ts'
import { groupNamed } from './state-queries.ts'
import type { PositionedState } from './leader.ts'
import { contextOf } from '../kernel/actor-record.ts'
import type { StateView } from '../kernel/kernel-state.ts'
import type { AgentHello } from '../../network/links/protocol.ts'
import { bundleDigests } from '../../../actors/domain/layering.ts'

/** The explanation for each recovery mode reason. */
const RECOVERY_REASONS: Readonly<Record<RecoveryReason, string>> = {
  restored: 'its data was restored from a backup',
  copied: 'its journal is a copy',
  outrun: 'most nodes follow another central with a newer history',
}

export function claimsOf(view: StateView): readonly Claim[] {
  return clusterOf(view)?.claims ?? []
}

/** Returns a message that explains recovery mode, or undefined if central is not in recovery mode. */
export function recoveryModeMessage(view: StateView): string | undefined {
  const why = clusterOf(view)?.looking
  return why && `central is in read-only recovery mode: ${RECOVERY_REASONS[why]}`
}

/** Returns the current history position, as a field for messages to agents. */
export function historyField({ view, position }: PositionedState): { readonly history?: HistoryMark } {
  const claim = claimsOf(view).at(-1)
  return claim === undefined ? {} : { history: { timeline: position.timeline, claim, seq: position.seq } }
}

/** Returns whether this journal contains everything that an agent has received. */
export function containsAgentHistory(
  { view, position }: Omit<PositionedState, 'registry'>,
  hello: AgentHello,
): boolean {
  if (compareOrder(hello, position) > 0) return false
  if (hello.borrowed?.some(one => lacksRevision(view, one.group, one)) === true) return false
  return !hello.history || containsMark(claimsOf(view), position.seq, hello.history)
}

/**
 * Returns whether a revision that was committed elsewhere is missing from this journal. Returns false if it is older
 * than the retained revisions.
 */
export function lacksRevision(view: StateView, group: string, { revision, digest }: RevisionRef): boolean {
  const revisions = groupNamed(view, group)?.revisions ?? []
  if (revision < (revisions.at(-1)?.revision ?? Infinity)) return false
  return !revisions.some(
    one => one.revision === revision && bundleDigests(one).includes(digest) && one.outcome !== 'pending',
  )
}

function clusterOf(view: StateView): ClusterContext | undefined {
  const record = view.get(CLUSTER)
  return record && contextOf(record)
}
