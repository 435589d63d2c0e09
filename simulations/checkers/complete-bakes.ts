import { hasWaves, RolloutHistory } from './rollout-history.ts'
import { durationMs } from '../../actors/domain/duration.ts'
import { type GroupPlan, policyChain } from '../cluster/topology.ts'
import type { EndOfProgram } from '../world/program.ts'
import { immediateJobs } from './declared-jobs.ts'
import type { Evidence, ReadRecord, Violation } from './evidence.ts'
import { reportedGroups } from './wire-history.ts'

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
 * Guarantee 13: no wave starts and nothing commits while a process that runs the change has finished no bake on any
 * node. An undo, an urgent change and `rollout keep` have no bake. Boundary drills test how many nodes must bake.
 */
export function completeBakes(evidence: Evidence): Violation[] {
  const history = new RolloutHistory(evidence)
  return advancesOf(evidence).flatMap(advance => {
    const { group, revision, atMs } = advance
    const listed = evidence.topology.groups.find(({ name }) => name === group)?.processes
    const all = uptimesOf(evidence, advance)
    const hasVacated = ({ node }: Uptime): boolean =>
      listed === undefined && all.every(one => one.node !== node || one.runs.at(-1)?.end === 'exit')
    const step = history.steps.findLast(
      one => one.group.name === group && one.revision === revision && one.from.atMs < atMs,
    )
    const brokenBefore = step ? history.excusableNodes(step) : []
    const baked = new Set(
      all.filter(one => one.runs.some(run => isWholeBake(advance, run))).map(one => one.process),
    )
    return all
      .filter(one => one.isAwaited && !hasVacated(one) && !brokenBefore.includes(one.node))
      .filter(({ process }) => listed?.includes(process) !== false && !baked.has(process))
      .map(({ node, process }) => ({
        promise: 13,
        what: `${group}@${revision} advanced at ${atMs} ms before ${node}/${process} had baked`,
      }))
  })
}

function isWholeBake({ bakeMs }: Advance, { fromMs, toMs }: Run): boolean {
  return toMs - fromMs >= bakeMs * CLOCK_TOLERANCE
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
      const { length } = [policy.with.waves].flat()
      const hasRest = during.some(one =>
        one.outputs.some(
          event =>
            event.data['group'] === group &&
            event.type === 'rollout.wave' &&
            ('kind' in event.data ? event.data['kind'] === 'rest' : Number(event.data['wave']) > length),
        ),
      )
      if (type === 'group.committed' && hasRest) return []
      const bakeMs = durationMs(String(policy.with.bake))
      const startedMs = during[0]?.atMs ?? 0
      return [{ group, revision, bakeMs, startedMs, atMs, records: during }]
    }),
  )
}

function bakingPolicy(policy: GroupPlan['policy'] | undefined): GroupPlan['policy'] | undefined {
  const first = policy && policyChain(policy).find(({ uses }) => uses !== 'constrained')
  return first !== undefined && hasWaves(first) && first.with.bake !== undefined ? first : undefined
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
  /** Undefined if the run lasted until the advance. */
  readonly end: EndOfProgram | undefined
}

/** The uninterrupted runs on the candidate of one process name on one node. */
interface Uptime {
  readonly node: string
  readonly process: string
  readonly isAwaited: boolean
  readonly runs: readonly Run[]
}

function uptimesOf({ topology, observations, programs }: Evidence, advance: Advance): Uptime[] {
  const { group, revision, bakeMs, startedMs, atMs } = advance
  const awaited = awaitedProcesses(advance)
  const uptimes = new Map<string, Uptime>()
  for (const { node, process: copy, snapshot, atMs: fromMs } of observations) {
    if (snapshot.group !== group || snapshot.revision !== revision || fromMs > atMs) continue
    const plan = topology.nodes.find(({ name }) => name === node)?.processes.find(({ name }) => name === copy)
    const process = plan?.process ?? copy
    const name = `${node}/${process}`
    const lifetime = programs.findLast(one => one.name === `${node}/${copy}` && one.fromMs <= fromMs)
    if (lifetime === undefined) continue
    // A process that first starts during the rollout and exits cleanly may be a one-off command.
    if (
      !uptimes.has(name) &&
      (lifetime.toMs ?? atMs) - fromMs < bakeMs * CLOCK_TOLERANCE &&
      lifetime.end === 'exit' &&
      lifetime.fromMs > startedMs &&
      (lifetime.toMs ?? atMs) < atMs
    )
      continue
    const toMs = Math.min(lifetime.toMs ?? atMs, atMs)
    const known = uptimes.get(name)
    const runs = joined(known?.runs ?? [], { fromMs, toMs, end: toMs < atMs ? lifetime.end : undefined })
    uptimes.set(name, {
      node,
      process,
      isAwaited: awaited.has(name),
      runs,
    })
  }
  return [...uptimes.values()]
}

/** Merges overlapping instances of a process into one run. Sightings must be in time order. */
function joined(runs: readonly Run[], run: Run): Run[] {
  const last = runs.at(-1)
  if (last === undefined || last.toMs < run.fromMs) return [...runs, run]
  return [...runs.slice(0, -1), { ...(last.toMs > run.toMs ? last : run), fromMs: last.fromMs }]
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
