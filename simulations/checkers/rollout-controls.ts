import type { OperationResult } from '../workload/admins.ts'
import { type JournalEvent, PROMPT_MS, timeOf } from './change-history.ts'
import { asViolations, type Evidence, type Violation } from './evidence.ts'
import { isLastWave } from './policy-terms.ts'
import {
  hasWaves,
  isPausedAfter,
  isPausedAt,
  RolloutHistory,
  type Step,
  stepName,
} from './rollout-history.ts'

/** The events of which each accepted control must cause one, in the record that accepts it. */
const EFFECTS: Readonly<Record<string, readonly string[]>> = {
  'rollout.pause': ['rollout.paused'],
  'rollout.resume': ['rollout.resumed'],
  'rollout.abort': ['rollout.undone', 'rollout.stopped'],
  'rollout.promote': ['rollout.wave', 'rollout.handed-over', 'group.committed'],
}

/** Guarantee 20: a running rollout accepts the controls that apply to it, and each takes effect at once. */
export function rolloutControls(evidence: Evidence): Violation[] {
  const history = new RolloutHistory(evidence)
  return asViolations(20, [
    ...history.ofType('audit').flatMap(audit => withoutEffect(history, audit)),
    ...history.ofType('audit').flatMap(audit => afterCancellation(history, audit)),
    ...evidence.answers.flatMap(answer => wronglyRefused(history, answer)),
  ])
}

function withoutEffect(history: RolloutHistory, { seq, atMs, data }: JournalEvent): string[] {
  const action = String(data['action'])
  const effects = EFFECTS[action]
  const step = history.steps.find(
    ({ group, from, to }) =>
      data['resource'] === `group/${group.name}` && from.seq < seq && seq <= (to?.seq ?? Infinity),
  )
  if (effects === undefined || step === undefined || data['outcome'] !== 'accepted') return []
  if (action === 'rollout.promote' && isLastWave(step) && !isBaking(history, step, atMs)) return []
  if (action === 'rollout.resume' && refillsWave(history, step, seq)) return []
  // A rollout that is already paused only records that a user paused it too.
  if (action === 'rollout.pause' && isPausedAfter(step, seq - 1)) return []
  const hasEffect = history.ofType(...effects).some(one => one.seq === seq && one.group === step.group.name)
  return hasEffect ? [] : [`${stepName(step)} accepted ${action} ${timeOf(atMs)}, which had no effect`]
}

/** A resume of a rollout that is not paused has no event. It selects nodes for the places of lost ones. */
function refillsWave({ evidence }: RolloutHistory, step: Step, seq: number): boolean {
  const key = `rollout/${step.group.name}/${step.revision}#cohort.`
  const selects = evidence.records.some(
    ({ record, inputs }) =>
      record.seq >= seq && inputs.some(({ body }) => String(body['key']).startsWith(key)),
  )
  return selects && !isPausedAfter(step, seq - 1)
}

/** A canceled job starts in no further group. An abort also ends its rollouts at once. */
function afterCancellation(history: RolloutHistory, { seq, atMs, data }: JournalEvent): string[] {
  if (data['action'] !== 'job.cancel' || data['outcome'] !== 'accepted') return []
  const id = String(data['resource']).slice('job/'.length)
  const starts = history.eventsOf({ id }, 'rollout.started').filter(one => one.data['policy'] !== '')
  const isAbort = Object(data['detail']).mode === 'abort-and-observe'
  const continued = [
    ...starts.filter(
      start => start.seq > seq && !starts.some(one => one.group === start.group && one.seq <= seq),
    ),
    ...history.steps
      .filter(
        ({ start, from, to }) => isAbort && start.job === id && from.seq < seq && (to?.seq ?? Infinity) > seq,
      )
      .map(({ start }) => start),
  ]
  return continued.map(
    ({ group }) => `job ${id} was canceled ${timeOf(atMs)}, but rolled out in ${group} afterwards`,
  )
}

function wronglyRefused(history: RolloutHistory, { operation, period, refusal }: OperationResult): string[] {
  if (operation.kind !== 'control' || operation.look !== undefined || refusal === undefined) return []
  if (period === undefined || operation.by !== undefined || !history.isUndisturbed(period)) return []
  const { fromMs, toMs } = period
  const step = history.steps.find(
    one => one.group.name === operation.group && one.from.atMs < fromMs && one.toMs > toMs,
  )
  if (step === undefined || step.pauses.some(({ atMs }) => atMs >= fromMs && atMs <= toMs)) return []
  const isPaused = isPausedAt(step, fromMs)
  // After its bake, a canary only waits for the result of its checks.
  const isEnding = step.policy.uses === 'canary' && step.toMs - toMs < PROMPT_MS
  const applies = {
    pause: !isPaused,
    resume: isPaused,
    abort: true,
    promote:
      !isPaused && (step.policy.uses === 'constrained' || (isBaking(history, step, fromMs) && !isEnding)),
    retry: false,
  }
  return applies[operation.action]
    ? [`${stepName(step)} refused ${operation.id} ${timeOf(toMs)}: ${refusal}`]
    : []
}

/** Returns whether all nodes of a wave have certainly applied the candidate. */
function isBaking(history: RolloutHistory, step: Step, atMs: number): boolean {
  const reactions = history.reactionsIn(step)
  const sinceMs = step.pauses.findLast(one => one.atMs <= atMs)?.atMs ?? step.from.atMs
  return (
    hasWaves(step.policy) &&
    atMs > sinceMs + PROMPT_MS &&
    reactions.length > 0 &&
    reactions.every(({ behaviour }) => ['accept', 'errors', 'mute'].includes(behaviour)) &&
    history.isSteady(step.group.name, { fromMs: step.start.atMs, toMs: atMs })
  )
}
