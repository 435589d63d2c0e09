import type { GroupView } from '../../runtime/core/contract/views.ts'
import type { ViewSample } from '../workload/on-call.ts'
import { PROMPT_MS, timeOf } from './change-history.ts'
import { asViolations, type Evidence, type Violation } from './evidence.ts'
import { isPausedAfter, RolloutHistory } from './rollout-history.ts'

/** Guarantee 21: what the API shows of a group agrees with its events, and with what its processes did. */
export function accurateGroups(evidence: Evidence): Violation[] {
  const history = new RolloutHistory(evidence)
  if (history.events.length === 0) return []
  const sampled = evidence.views.flatMap(sample =>
    sample.groups
      .flatMap(group => [wrongRollout, wrongHealth].flatMap(check => check(history, sample, group)))
      .map(problem => `${problem} ${timeOf(sample.atMs)}`),
  )
  return asViolations(21, [...sampled.slice(0, 1), ...undeclaredGroups(history)])
}

function undeclaredGroups(history: RolloutHistory): string[] {
  const declared = new Set(history.ofType('group.declared').map(({ group }) => group))
  return history
    .ofType('rollout.started')
    .filter(({ group }) => !declared.has(group) && !history.evidence.isFork)
    .map(({ group }) => `no event declared ${group}`)
}

function wrongRollout(history: RolloutHistory, { seq }: ViewSample, view: GroupView): string[] {
  const { name, state, committed, candidate, rollout, reason } = view
  const step = history.stepAt(name, seq)
  const commit = history.commitBefore(name, seq + 1)
  const shown: Readonly<Record<string, readonly [shown: unknown, actual: unknown]>> = {
    'presence of a reason': [reason !== undefined, state === 'paused' || state === 'degraded'],
    ...(committed !== null && { 'committed revision': [committed.revision, commit?.revision] }),
    ...(step && {
      state: [state, isPausedAfter(step, seq) ? 'paused' : 'rolling'],
      candidate: [candidate?.revision, step.revision],
    }),
    // A repeating wave is announced with its selection, which a rollback can precede.
    ...(step &&
      step.wave > 0 &&
      !(step.plan && step.to?.seq === seq + 1 && step.to.type === 'rollout.undone') && {
        wave: [rollout?.wave?.index, step.wave],
      }),
  }
  return Object.entries(shown)
    .filter(([, [one, other]]) => one !== other)
    .map(([field, [one, other]]) => `${name} showed the ${field} ${String(one)} instead of ${String(other)}`)
}

/** A group without a rollout is degraded if, and only if, a process rejected its committed revision. */
function wrongHealth(
  history: RolloutHistory,
  { seq, atMs }: ViewSample,
  { name, state }: GroupView,
): string[] {
  const commit = history.commitBefore(name, seq + 1)
  const start = history.ofType('rollout.started').findLast(one => one.group === name && one.seq <= seq)
  if (commit === undefined || commit.atMs > atMs - PROMPT_MS || (start?.revision ?? 0) > commit.revision)
    return []
  const fromMs = start?.revision === commit.revision ? start.atMs : commit.atMs
  if (!history.isSteady(name, { fromMs, toMs: atMs })) return []
  const harmfulReactions = history.evidence.reactions.filter(
    one =>
      one.group === name &&
      one.revision === commit.revision &&
      !['accept', 'errors', 'mute'].includes(one.behaviour),
  )
  const isRejected = harmfulReactions.some(
    one => one.behaviour === 'reject' && one.phase === 'change' && one.atMs < atMs - PROMPT_MS,
  )
  if (
    harmfulReactions.some(({ behaviour }) => behaviour !== 'reject') ||
    isRejected !== harmfulReactions.length > 0
  )
    return []
  return state === (isRejected ? 'degraded' : 'steady')
    ? []
    : [
        `${name} was ${state}, and ${isRejected ? 'a' : 'no'} process had rejected revision ${commit.revision}`,
      ]
}
