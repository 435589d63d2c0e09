import { type BoundaryRun, downstreamOf, type Expectation } from '../drills/boundaries/boundary.ts'
import { ChangeHistory, PROMPT_MS, timeOf } from './change-history.ts'
import { asViolations, type Evidence, type Violation } from './evidence.ts'
import { violatedRules } from './rules.ts'

const OUTCOMES: Readonly<Record<string, Expectation['outcome']>> = {
  'group.committed': 'commits',
  'rollout.undone': 'rolls back',
  'rollout.paused': 'pauses',
  'rollout.stopped': 'stops',
}

/** Guarantee 20: a change arrives at the limit of a rule, and stops one step beyond it. Neither is early or late. */
export function exactLimits(evidence: Evidence): Violation[] {
  if (evidence.boundaryRuns.length === 0) return []
  const history = new ChangeHistory(evidence)
  return asViolations(
    20,
    evidence.boundaryRuns.flatMap(run => [
      ...brokenExpectations(history, run),
      ...brokenAfterwards(history, run),
    ]),
  )
}

function brokenExpectations(
  history: ChangeHistory,
  { id, boundary, writtenMs, loadsMs }: BoundaryRun,
): string[] {
  const [fromS, toS] = boundary.withinS
  const group = boundary.soak === undefined ? id : downstreamOf(id)
  const job = history.jobs.find(({ operation }) => operation?.id === id)
  const untilMs = writtenMs + toS * 1_000
  // A pause names no job.
  const event = history
    .ofType(...Object.keys(OUTCOMES))
    .find(one => one.group === group && [job?.id, ''].includes(one.job) && one.atMs <= untilMs)
  const outcome = job === undefined ? 'is refused' : (OUTCOMES[event?.type ?? ''] ?? 'waits')
  const atMs = event?.atMs ?? untilMs
  const [batches, wanted] = [batchSizes(loadsMs).join('+'), boundary.batches?.join('+')]
  return violatedRules(`${id} (${boundary.title}), written ${timeOf(writtenMs)},`, {
    [`${boundary.outcome} after ${fromS} to ${toS} s, but it ${outcome} ${timeOf(atMs)}`]:
      outcome === boundary.outcome && atMs >= writtenMs + fromS * 1_000 - PROMPT_MS,
    [`reaches ${wanted} nodes, but it reached ${batches}`]: wanted === undefined || batches === wanted,
  })
}

function brokenAfterwards(history: ChangeHistory, { id, boundary, writtenMs }: BoundaryRun): string[] {
  if (boundary.afterwards === undefined) return []
  const { untilS, alertsFromS, commits = 1 } = boundary.afterwards
  const job = history.jobs.find(({ operation }) => operation?.id === id)
  const during = (type: string) =>
    history.ofType(type).filter(({ atMs }) => atMs >= writtenMs && atMs <= writtenMs + untilS * 1_000)
  const alert = during('alert.raised').find(
    ({ data }) => data['kind'] === 'failing-group' && data['subject'] === `group/${id}`,
  )
  const kinds = during('group.committed').flatMap(({ group, data }) =>
    group === id ? String(data['kind']) : [],
  )
  const changes = kinds.filter(kind => kind === 'apply' || kind === 'retry').length
  return violatedRules(`${id} (${boundary.title}), written ${timeOf(writtenMs)},`, {
    'raises no alert, but it raised failing-group': alertsFromS !== undefined || alert === undefined,
    [`is named by failing-group after ${alertsFromS} to ${untilS} s, but it was not`]:
      alertsFromS === undefined ||
      (alert !== undefined &&
        alert.atMs >= writtenMs + alertsFromS * 1_000 &&
        String(alert.data['summary']).includes(`konor job undo ${job?.id}`)),
    [`leads to ${commits} commits, but it led to ${changes}`]: changes === commits,
    'stays committed, but it was rolled back': boundary.outcome !== 'commits' || kinds.length === changes,
  })
}

/** The nodes of one wave load a value at nearly the same time. */
function batchSizes(loadsMs: readonly number[]): number[] {
  const starts = loadsMs.flatMap((atMs, index) =>
    atMs - (loadsMs[index - 1] ?? -Infinity) > PROMPT_MS ? index : [],
  )
  return starts.map((start, index) => (starts[index + 1] ?? loadsMs.length) - start)
}
