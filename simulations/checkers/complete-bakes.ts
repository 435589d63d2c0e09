import { durationMs } from '../../actors/domain/duration.ts'
import { type GroupPlan, policyChain } from '../cluster/topology.ts'
import { immediateJobs } from './declared-jobs.ts'
import type { Evidence, ReadRecord, Violation } from './evidence.ts'
import { reportedGroups } from './wire-history.ts'

/** A restart this close to a decision may not have reached central, even without faults. */
const REPORT_LAG_MS = 500
/** Machine clocks drift, so an agent may measure a bake as slightly longer than it was. */
const CLOCK_TOLERANCE = 0.9

/** The moment at which a policy decided that the nodes so far had baked a revision. */
interface Advance {
  readonly group: string
  readonly revision: number
  readonly bakeMs: number
  readonly startedMs: number
  readonly atMs: number
  /** Records from the start of the rollout to the advance. */
  readonly records: readonly ReadRecord[]
}

/**
 * Guarantee 13: no wave starts and nothing commits while a process on the candidate has been up for less than the bake.
 * Without faults, the bake is the time just before the advance. A fault can delay the report of a later restart, so
 * under faults any earlier whole bake counts. An undo, an urgent change and `rollout keep` have no bake.
 */
export function completeBakes(evidence: Evidence): Violation[] {
  return advancesOf(evidence).flatMap(advance => {
    const { group, revision, bakeMs, startedMs, atMs } = advance
    // The permanent loss of a machine is a fault without a span.
    const hasFaults =
      evidence.spans.some(({ fromMs, toMs = Infinity }) => fromMs <= atMs && toMs >= startedMs) ||
      evidence.programs.some(({ end, toMs = 0 }) => end === 'power' && toMs >= startedMs && toMs <= atMs)
    return [...uptimesOf(evidence, advance)].flatMap(([process, runs]) => {
      const counted = hasFaults ? runs : runs.filter(({ toMs }) => toMs >= atMs - REPORT_LAG_MS)
      if (counted.some(({ fromMs, toMs }) => toMs - fromMs >= bakeMs * CLOCK_TOLERANCE)) return []
      return [
        { promise: 13, what: `${group}@${revision} advanced at ${atMs} ms before ${process} had baked` },
      ]
    })
  })
}

function advancesOf({ topology, records }: Evidence): Advance[] {
  const immediate = immediateJobs(records)
  const starts = new Map<string, number>()
  return records.flatMap(({ outputs, atMs }, index) =>
    outputs.flatMap(({ type, data }): Advance[] => {
      const [group, revision] = [String(data['group']), Number(data['revision'])]
      if (type === 'rollout.started' && !immediate.has(String(data['job'])) && data['policy'] !== 'eventual')
        starts.set(`${group}@${revision}`, index)
      const start = starts.get(`${group}@${revision}`)
      const policy = bakingPolicy(topology.groups.find(({ name }) => name === group)?.policy)
      if (start === undefined || policy === undefined) return []
      const isGradualStep =
        type === 'group.committed' || (type === 'rollout.wave' && Number(data['wave']) > 1)
      if (!(policy.uses === 'canary' ? type === 'rollout.handed-over' : isGradualStep)) return []
      const during = records.slice(start, index + 1)
      if (during.some(one => isPromotion(one, group))) return []
      // The nodes that no wave names need no bake.
      const { length } = [policy.with['waves']].flat()
      const hasRest = during.some(one =>
        one.outputs.some(
          event =>
            event.data['group'] === group &&
            event.type === 'rollout.wave' &&
            Number(event.data['wave']) > length,
        ),
      )
      if (type === 'group.committed' && hasRest) return []
      const bakeMs = durationMs(String(policy.with['bake']))
      return [{ group, revision, bakeMs, startedMs: during[0]?.atMs ?? 0, atMs, records: during }]
    }),
  )
}

function bakingPolicy(policy: GroupPlan['policy'] | undefined): GroupPlan['policy'] | undefined {
  const first = policy && policyChain(policy).find(({ uses }) => uses !== 'constrained')
  const bakes = first?.uses === 'gradual' || first?.uses === 'guarded' || first?.uses === 'canary'
  return bakes && first.with['bake'] !== undefined ? first : undefined
}

/** A user may end a bake early. */
function isPromotion({ inputs }: ReadRecord, group: string): boolean {
  return inputs.some(
    ({ route, body }) => route === 'control' && body['group'] === group && body['action'] === 'promote',
  )
}

interface Run {
  readonly fromMs: number
  readonly toMs: number
}

/** The uninterrupted runs on the candidate of each `NODE/PROCESS` that the advance has to wait for. */
function uptimesOf({ topology, observations, programs }: Evidence, advance: Advance): Map<string, Run[]> {
  const { group, revision, startedMs, atMs } = advance
  const awaited = awaitedProcesses(advance)
  const runs = new Map<string, Run[]>()
  for (const { node, process: copy, snapshot, atMs: fromMs } of observations) {
    if (snapshot.group !== group || snapshot.revision !== revision || fromMs > atMs) continue
    const plan = topology.nodes.find(({ name }) => name === node)?.processes.find(({ name }) => name === copy)
    const name = `${node}/${plan?.process ?? copy}`
    const lifetime = programs.findLast(one => one.name === `${node}/${copy}` && one.fromMs <= fromMs)
    if (!awaited.has(name) || lifetime === undefined) continue
    // A process that first starts during the rollout and exits cleanly may be a one-off command.
    if (
      !runs.has(name) &&
      lifetime.end === 'exit' &&
      lifetime.fromMs > startedMs &&
      (lifetime.toMs ?? atMs) < atMs
    )
      continue
    runs.set(name, joined(runs.get(name) ?? [], { fromMs, toMs: Math.min(lifetime.toMs ?? atMs, atMs) }))
  }
  return runs
}

/** Merges overlapping instances of a process into one run. Sightings must be in time order. */
function joined(runs: readonly Run[], run: Run): Run[] {
  const last = runs.at(-1)
  if (last === undefined || last.toMs < run.fromMs) return [...runs, run]
  return [...runs.slice(0, -1), { fromMs: last.fromMs, toMs: Math.max(last.toMs, run.toMs) }]
}

/**
 * Returns the processes that central knew to run the candidate. Excludes nodes that left or that count against the
 * failure budget.
 */
function awaitedProcesses({ group, revision, records }: Advance): ReadonlySet<string> {
  const excused = new Set(
    records
      .flatMap(({ outputs }) => outputs)
      .filter(({ type }) => EXCUSING_EVENTS.has(type))
      .map(({ data }) => String(data['node'])),
  )
  const reported = records
    .flatMap(({ inputs }) => inputs)
    .filter(({ route, body }) => route === 'report' && !excused.has(String(body['node'])))
    .flatMap(({ body }) =>
      reportedGroups(body)
        .filter(
          one =>
            one.group === group && one.progress?.revision === revision && one.progress.phase === 'applied',
        )
        .flatMap(({ programs = [] }) => programs.filter(one => one.revision === revision))
        .map(({ process }) => `${String(body['node'])}/${process}`),
    )
  return new Set(reported)
}

const EXCUSING_EVENTS: ReadonlySet<string> = new Set([
  'subscription.rejected',
  'subscription.left',
  'subscription.absent',
  'node.draining',
  'node.removed',
  'node.liveness',
])
