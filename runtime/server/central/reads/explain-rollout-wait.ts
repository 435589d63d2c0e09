import type { NodeRequirement } from '../../../../policies/vocabulary/guards.ts'
import type { PolicyContext } from '../../../../policies/vocabulary/context.ts'
import type { StateConfig } from '../../../../actors/domain/statechart.ts'
import { activeStates, awaitsPromotion } from '../../../core/leader/awaits-user.ts'
import { explainLosses, explainRefill } from '../../../core/leader/waves/explain-losses.ts'
import { unclearRequestsAdvice } from '../../../core/leader/waves/explain-unclear-requests.ts'
import { REQUESTS_UNCLEAR } from '../../../../policies/vocabulary/intents.ts'
import { type ActorRecord, contextAt, contextOf } from '../../../core/kernel/actor-record.ts'
import type { GroupContext } from '../../../../actors/group/context.ts'
import type { JobContext } from '../../../../actors/job/context.ts'
import { CLUSTER, groupAddress, jobAddress, rolloutAddress } from '../../../../actors/domain/addresses.ts'
import { freezeOf, isFrozenFor } from '../../../core/leader/state-queries.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { isoTime } from '../../../lib/text/iso-time.ts'
import { stopCommand } from '../../../core/leader/stop-command.ts'
import { type Explanation, rolloutBlockers, waitOf } from '../../../core/leader/waves/rollout-blockers.ts'

/**
 * Describes in one sentence what a rollout waits for, or returns undefined. Uses the guards of the policy's current
 * state, or else that state's description, so it works for every policy.
 * @param absent Number of the group's absent nodes, which no counter includes.
 */
export function explainRolloutWait(
  view: StateView,
  run: ActorRecord<'policy-run'>,
  absent: number,
): Explanation | undefined {
  const { group, revision, gate } = contextOf(run)
  const rollout = contextAt(view, rolloutAddress(group, revision))
  const losses = explainLosses(view, rollout)
  if (losses !== undefined)
    return { text: losses.text, cause: { code: 'blocked', processes: [], lost: losses.nodes } }
  const own = explainState(view, run, absent)
  if (gate === undefined || own?.cause !== undefined || awaitsPromotion(run)) return own
  const text = explainRefill(rollout) ?? 'the wave is baking again, because a node left it'
  return { text: [text, rolloutBlockers(view, run)?.text].filter(Boolean).join(': ') }
}

function explainState(
  view: StateView,
  run: ActorRecord<'policy-run'>,
  absent: number,
): Explanation | undefined {
  const context = contextOf(run)
  if (context.pauseReason === REQUESTS_UNCLEAR) return { text: unclearRequestsAdvice(context.group) }
  if (context.requests?.status === 'suspect' && awaitsPromotion(run))
    return { text: 'its requests may be worse, so it cannot be promoted until they recover' }
  const states = activeStates(run)
  const { need, isBakeOver } = waitOf(run)
  const blockers = rolloutBlockers(view, run)
  if (need === undefined || (need.done >= need.nodes && isBakeOver)) {
    const parts = [described(view, states, context), blockers?.text].filter(part => part !== undefined)
    return parts.length === 0 ? undefined : { text: parts.join(': '), cause: blockers?.cause }
  }
  if (need.done >= need.nodes) return undefined
  if (context.offered?.nodes === 0) return { text: emptyWaveText(view, context) }
  if (need.able < need.nodes && blockers?.cause === undefined) {
    const named = blockers === undefined ? '' : `. Still blocked: ${blockers.text}`
    return { text: unreachableQuorumText(view, need, context, absent) + named }
  }
  return { ...blockers, text: [progressText(need), blockers?.text].filter(Boolean).join(': ') }
}

function emptyWaveText(view: StateView, { group, revision, counts }: PolicyContext): string {
  if (counts.nodes === 0) return 'the group has no nodes: the rollout continues when a node joins'
  const rollout = contextAt(view, rolloutAddress(group, revision))
  const { to, wanted } = rollout?.cohort ?? {}
  // A repeating wave without a matching node resolves to 0 nodes.
  const why =
    to === 0 || (typeof to === 'object' && (('where' in to && wanted === 0) || counts.offline === 0))
      ? 'no node matched the labels of this wave when it started'
      : `no node is available for this wave: ${counts.offline} of ${counts.nodes} ${areOrIs(counts.offline)} offline`
  return `${why} (to roll back, run ${stopCommand(view, group, rollout)})`
}

function described(
  view: StateView,
  states: readonly StateConfig[],
  context: PolicyContext,
): string | undefined {
  const { group, revision, calendar, verdict, findings = [] } = context
  const stateDescription = states.find(({ description }) => description !== undefined)?.description
  if (stateDescription === undefined) return undefined
  const why = calendar?.open === false ? calendar.reason : null
  const found =
    verdict === undefined || verdict === null || findings.length === 0 ? [] : [findings.join('; ')]
  const text = stateDescription.replaceAll(/`(konor rollout [a-z]+)`/g, (_, command: string) =>
    command === 'konor rollout abort'
      ? stopCommand(view, group, contextAt(view, rolloutAddress(group, revision)))
      : `${command} ${group}`,
  )
  return [text, ...(why === null ? [] : [why]), ...found].join(': ')
}

function progressText({ phase, nodes, done }: NodeRequirement): string {
  return `${phase} on ${done} of ${nodes} required ${nodes === 1 ? 'node' : 'nodes'}`
}

function unreachableQuorumText(
  view: StateView,
  { nodes }: NodeRequirement,
  { group, revision, counts }: PolicyContext,
  absent: number,
): string {
  const live = counts.nodes - counts.offline
  const gone = counts.offline + absent
  const refused = counts.rejected === 0 ? '' : `, ${counts.rejected} rejected the revision`
  const stop = `run ${stopCommand(view, group, contextAt(view, rolloutAddress(group, revision)))}`
  // Policies ignore absent nodes, so only a policy with a fixed count can require more nodes than exist.
  const remedy =
    counts.offline > 0
      ? `Start the missing nodes, remove those that will not return (konor node remove NAME), or ${stop}`
      : `Start more nodes, or ${stop} and lower the policy's node count`
  const status = `${live} ${areOrIs(live)} live, ${gone} ${areOrIs(gone)} offline${refused}`
  return `the policy requires ${nodes} ${nodes === 1 ? 'node' : 'nodes'}: ${status}. ${remedy}`
}

function areOrIs(count: number): string {
  return count === 1 ? 'is' : 'are'
}

/** Describes when the freeze started and how to end it. Returns undefined if there is no freeze. */
function freezeText(view: StateView): string | undefined {
  const freeze = freezeOf(view)
  if (freeze === null) return undefined
  const since = isoTime(freeze.atMs).slice(0, 16).replace('T', ' ')
  if (freeze.thaws === 'automatically')
    return `frozen since ${since} UTC by a takeover, until every node has reported the restored values (to continue, check konor diff, then run konor thaw)`
  return `frozen since ${since} UTC by ${freeze.by} (to continue, run konor thaw)`
}

/**
 * Describes what a freeze blocks in a group: its candidate, or a job that awaits admission. Rollbacks are not blocked.
 */
export function frozenGroup(view: StateView, { name, candidate }: GroupContext): string | undefined {
  const text = freezeText(view)
  if (text === undefined) return undefined
  if (candidate !== null)
    return isFrozenFor(view, contextAt(view, rolloutAddress(name, candidate.revision))) ? text : undefined
  const waiting = contextAt(view, CLUSTER)?.waiting ?? []
  const job = waiting.find(id => contextAt(view, jobAddress(id))?.groups.includes(name))
  return job === undefined ? undefined : `job ${job} is waiting: ${text}`
}

/** Describes the freeze if it blocks the job's admission or one of its candidates. */
export function frozenJob(view: StateView, { id, outcomes, passesFreeze }: JobContext): string | undefined {
  const text = freezeText(view)
  if (text === undefined || passesFreeze === true) return undefined
  const awaitsAdmission = contextAt(view, CLUSTER)?.waiting.includes(id) === true
  const isHeld = outcomes.some(
    ({ group, outcome }) =>
      outcome === 'pending' && contextAt(view, groupAddress(group))?.candidate?.job === id,
  )
  return awaitsAdmission || isHeld ? text : undefined
}
