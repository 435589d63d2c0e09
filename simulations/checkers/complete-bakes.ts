import type { Excuse } from '../../actors/domain/node-condition.ts'
import { RolloutHistory } from './rollout-history.ts'
import { durationMs } from '../../actors/domain/duration.ts'
import { type GroupPlan, policyChain } from '../cluster/topology.ts'
import type { EndOfProgram } from '../world/program.ts'
import { immediateJobs } from './declared-jobs.ts'
import type { Evidence, ReadRecord, Violation } from './evidence.ts'
import { RETURN_MS, toleratedIn } from './policy-terms.ts'
import { NOTICE_MS } from './soak-history.ts'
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
  /** When the wave that ends began. */
  readonly offeredMs: number
  readonly atMs: number
  /** Records from the start of the rollout to the advance. */
  readonly records: readonly ReadRecord[]
}

/**
 * Guarantee 13: no wave starts and nothing commits until each process name has finished a bake on two thirds of the
 * wave's nodes. A process that crashed, or restarted twice without a bake, must finish its own or use the failure
 * budget. A fault can delay the report of a restart, so under faults any earlier whole bake counts. An undo, an urgent
 * change and `rollout keep` have no bake.
 */
export function completeBakes(evidence: Evidence): Violation[] {
  const history = new RolloutHistory(evidence)
  return advancesOf(evidence).flatMap(advance => {
    const { group, revision, startedMs, atMs } = advance
    // The permanent loss of a machine is a fault without a span.
    const hasFaults =
      evidence.spans.some(({ fromMs, toMs = Infinity }) => fromMs <= atMs && toMs >= startedMs) ||
      evidence.programs.some(({ end, toMs = 0 }) => end === 'power' && toMs >= startedMs && toMs <= atMs)
    const listed = evidence.topology.groups.find(({ name }) => name === group)?.processes
    const all = uptimesOf(evidence, advance)
    const isDown = ({ runs }: Uptime): boolean =>
      runs.every(({ toMs }) => toMs < atMs - RETURN_MS - NOTICE_MS)
    const hasVacated = ({ node }: Uptime): boolean =>
      listed === undefined && all.every(one => one.node !== node || one.runs.at(-1)?.end === 'exit')
    const awaited = all.filter(one => one.isAwaited && !hasVacated(one))
    const step = history.steps.findLast(
      one => one.group.name === group && one.revision === revision && one.from.atMs < atMs,
    )
    const excusable = step ? history.excusableNodes(step) : []
    // Central must have excused the node, and the node must really have been broken.
    const excused = advance.records
      .flatMap(({ inputs }) => inputs)
      .filter(({ body }) => String(body['key']).startsWith(`rollout/${group}/${revision}#cohort.`))
      .flatMap(({ body }) => (body['event'] as { readonly excused?: readonly Excuse[] }).excused ?? [])
      .filter(({ node }) => excusable.includes(node))
    const judged = awaited.filter(one => excused.every(({ node }) => node !== one.node))
    const troubled = judged.filter(one => {
      const lastBake = one.runs.findLastIndex(run => isWholeBake(advance, run))
      if (hasFaults && lastBake >= 0) return false
      const since = one.runs.slice(Math.max(0, lastBake)).filter(({ toMs }) => toMs < atMs - REPORT_LAG_MS)
      if (since.some(({ end }) => end === 'crash')) return true
      if (listed?.includes(one.process) === false) return false
      if (!hasFaults && isDown(one)) return true
      return lastBake < 0 && one.runs.length > 2
    })
    const fitsBudget = step && new Set(troubled.map(({ node }) => node)).size <= toleratedIn(history, step)
    const isUnproven = ({ process, runs }: Uptime): boolean =>
      listed?.includes(process) !== false &&
      !runs.some(run => isWholeBake(advance, run)) &&
      !hasTwoThirds(advance, process, awaited, all)
    const owing = judged.filter(one => isUnproven(one) || (!fitsBudget && troubled.includes(one)))
    return owing.map(({ node, process }) => ({
      promise: 13,
      what: `${group}@${revision} advanced at ${atMs} ms before ${node}/${process} had baked`,
    }))
  })
}

function isWholeBake({ bakeMs }: Advance, { fromMs, toMs }: Run): boolean {
  return toMs - fromMs >= bakeMs * CLOCK_TOLERANCE
}

/** A wave keeps the size of its offer. A node that joins or recovers later adds no place, but its bake counts. */
function hasTwoThirds(
  advance: Advance,
  name: string,
  awaited: readonly Uptime[],
  all: readonly Uptime[],
): boolean {
  const isAdded = ({ runs }: Uptime): boolean => runs.every(({ fromMs }) => fromMs >= advance.offeredMs)
  const places = awaited.filter(
    one =>
      one.process === name &&
      isAdded(one) &&
      one.startedMs <= advance.offeredMs &&
      one.runs.some(({ fromMs }) => fromMs < advance.offeredMs + NOTICE_MS),
  )
  const baked = all.filter(one => one.process === name && one.runs.some(run => isWholeBake(advance, run)))
  return baked.length > 0 && 3 * baked.filter(isAdded).length >= 2 * places.length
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
      const offer = during
        .slice(0, -1)
        .findLast(one =>
          one.outputs.some(event => event.type === 'rollout.wave' && event.data['group'] === group),
        )
      return [
        { group, revision, bakeMs, startedMs, offeredMs: offer?.atMs ?? startedMs, atMs, records: during },
      ]
    }),
  )
}

function bakingPolicy(policy: GroupPlan['policy'] | undefined): GroupPlan['policy'] | undefined {
  const first = policy && policyChain(policy).find(({ uses }) => uses !== 'constrained')
  const bakes = first?.uses === 'gradual' || first?.uses === 'guarded' || first?.uses === 'canary'
  return bakes && first.with.bake !== undefined ? first : undefined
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
  /** When the first instance that read the candidate started. */
  readonly startedMs: number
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
      startedMs: lifetime.fromMs,
      ...known,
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
