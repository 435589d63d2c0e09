import type { SeededRandom } from '../../runtime/lib/ports/seeded-random.ts'
import type { Topology } from '../cluster/topology.ts'
import type { Behaviour } from '../cluster/simulated-process.ts'
import {
  BEHAVIOURS,
  type AdminOperation,
  type OperationDetail,
  type DrawnOperationKind,
} from './admin-operation.ts'

export interface OperationPlanOptions {
  readonly kinds: readonly DrawnOperationKind[]
  readonly count: number
  readonly withinMs: number
  /** Additionally makes one in this many values large. */
  readonly largeOneIn?: number
}

/** Relative weight of each kind. */
const WEIGHTS: Readonly<Record<DrawnOperationKind, number>> = {
  change: 12,
  apply: 4,
  'remove-key': 1,
  rollback: 3,
  control: 4,
  cancel: 2,
  freeze: 1,
  drain: 1,
  'remove-node': 1,
  'join-node': 2,
  leave: 1,
  'revoke-token': 1,
  'stop-process': 2,
  race: 3,
  twice: 2,
  'late-token': 1,
  'join-again': 1,
  rejoin: 1,
  'delete-path': 1,
  'delete-group': 1,
  'retry-job': 1,
}

/** Kinds that grow the cluster, and kinds that shrink it. Each phase of a run may favour one set. */
const GROWING_KINDS: ReadonlySet<DrawnOperationKind> = new Set(['change', 'apply', 'join-node', 'rejoin'])
const SHRINKING_KINDS: ReadonlySet<DrawnOperationKind> = new Set([
  'remove-key',
  'drain',
  'remove-node',
  'leave',
  'delete-path',
  'delete-group',
  'stop-process',
])
const FAVOURED_WEIGHT = 4
const PHASES_MAX = 4

/** One in this many values is large enough to be sent in chunks. */
const LARGE_ONE_IN = 20
const LARGE_BYTES_MAX = 200_000
/** One in this many runs has one multi-megabyte value. More would cost memory without adding coverage. */
const HUGE_ONE_IN = 50
const HUGE_BYTES_MAX = 15 * 1024 * 1024
/** Number of keys that admins race for. It is small so that they collide. */
const RACE_KEYS = 3
/** One in this many values makes processes misbehave. */
const BAD_VALUE_ONE_IN = 3
/** One in this many otherwise harmless values makes processes crash repeatedly. */
const CRASHING_ONE_IN = 6
/** One in this many admins acts without checking that the operation applies. */
const UNCHECKED_ONE_IN = 4
const CRASHING_BEHAVIOURS: readonly Behaviour[] = ['crash-later', 'crash-later', 'crash-loop']
const SUPERVISED_BEHAVIOURS: readonly Behaviour[] = ['crash-slowly', 'fail-probe']

export function isSupervisedLoop(operation: AdminOperation): boolean {
  return (
    operation.kind === 'change' &&
    SUPERVISED_BEHAVIOURS.some(behaviour => operation.behave.startsWith(behaviour))
  )
}

/** Draws the operations of one run, sorted by time. Each uses its own random stream, so none affects another. */
export function drawOperations(
  random: SeededRandom,
  topology: Topology,
  { kinds, count, withinMs, largeOneIn }: OperationPlanOptions,
): readonly AdminOperation[] {
  if (kinds.length === 0) return []
  const phases = drawPhases(random.fork('phases'), kinds)
  const huge = random.fork('huge')
  const hugeIndex = huge.integer(HUGE_ONE_IN) === 0 ? huge.integer(count) : -1
  const hugeBytes = huge.integer(HUGE_BYTES_MAX)
  const sizeOf = (index: number): number | undefined => {
    if (index === hugeIndex) return hugeBytes
    const large = random.fork(`large ${index}`)
    return largeOneIn !== undefined && large.integer(largeOneIn) === 0
      ? large.integer(LARGE_BYTES_MAX)
      : undefined
  }
  const operations = Array.from({ length: count }, (_, index): AdminOperation => {
    const own = random.fork(`deed ${index}`)
    const atMs = own.integer(withinMs)
    const kind = own.pick(phases[Math.floor((atMs * phases.length) / withinMs)] ?? kinds)
    const retryMode = own.fraction() < 0.7 ? 'retries' : 'once'
    const crashing = mayCrashLater(
      own.fork('frail'),
      drawDetail(own, kind, topology, index),
      topology,
      CRASHING_BEHAVIOURS,
    )
    const drawn = mayCrashLater(own.fork('supervised'), crashing, topology, SUPERVISED_BEHAVIOURS)
    const detail = mayAddSafeguards(own.fork('care'), drawn, topology)
    const sizeBytes = detail.kind === 'change' ? sizeOf(index) : undefined
    return { id: `d${index + 1}`, atMs, retryMode, ...detail, ...(sizeBytes && { sizeBytes }) }
  })
  return operations.toSorted((a, b) => a.atMs - b.atMs)
}

/** Draws the weighted list of kinds for each phase of the run. */
function drawPhases(
  random: SeededRandom,
  kinds: readonly DrawnOperationKind[],
): readonly (readonly DrawnOperationKind[])[] {
  return Array.from({ length: 1 + random.integer(PHASES_MAX) }, () => {
    const favoured = random.pick([GROWING_KINDS, SHRINKING_KINDS, new Set<DrawnOperationKind>()])
    return kinds.flatMap(kind =>
      Array.from({ length: WEIGHTS[kind] * (favoured.has(kind) ? FAVOURED_WEIGHT : 1) }, () => kind),
    )
  })
}

function drawDetail(
  random: SeededRandom,
  kind: DrawnOperationKind,
  topology: Topology,
  index: number,
): OperationDetail {
  const { groups, nodes } = topology
  const paths = [...new Set(groups.flatMap(group => group.sets))]
  const group = random.pick(groups).name
  const node = random.pick(nodes)
  const forMs = 500 + random.integer(8_000)
  switch (kind) {
    case 'change':
      return {
        kind,
        path: random.pick(paths),
        value: index,
        behave: behave(random, topology),
        sizeBytes: size(random),
      }
    case 'apply':
      return { kind, paths: some(random, paths), value: index }
    case 'remove-key':
      return { kind, path: random.pick(paths) }
    case 'rollback':
      return { kind, group, back: random.integer(4) }
    case 'control':
      return { kind, group, action: random.pick(['pause', 'resume', 'promote', 'abort', 'retry']) }
    case 'cancel':
      return {
        kind,
        which: random.fraction(),
        mode: random.pick(['stop-after-current', 'abort-and-observe']),
      }
    case 'freeze':
      return { kind, forMs }
    case 'drain':
    case 'remove-node':
      return { kind, node: node.name }
    case 'join-node':
      return { kind, node: `late-${index}`, groups: some(random, groups).map(({ name }) => name) }
    case 'leave':
      return { kind, node: node.name, forMs }
    case 'revoke-token':
      return { kind, which: random.fraction() }
    case 'stop-process':
      return { kind, process: processOf(random, topology), forMs }
    default:
      return drawEdgeOperation(random, kind, topology, index)
  }
}

type EdgeKind =
  | 'race'
  | 'twice'
  | 'late-token'
  | 'join-again'
  | 'rejoin'
  | 'delete-path'
  | 'delete-group'
  | 'retry-job'

function drawEdgeOperation(
  random: SeededRandom,
  kind: EdgeKind,
  topology: Topology,
  index: number,
): OperationDetail {
  const { groups, nodes } = topology
  const path = random.pick(groups.flatMap(({ sets }) => sets))
  const group = random.pick(groups).name
  const node = random.pick(nodes).name
  const forMs = 500 + random.integer(8_000)
  switch (kind) {
    case 'race': {
      const key = `r${random.integer(RACE_KEYS)}`
      return { kind, key, admins: 2 + random.integer(4), gapMs: random.integer(50) }
    }
    case 'twice':
      return { kind, path, value: index, gapMs: random.integer(400) }
    case 'late-token':
      return { kind, node: `tardy-${index}`, group, forMs }
    case 'join-again':
      return { kind, node, group }
    case 'rejoin':
      return { kind, node, forMs }
    case 'delete-path':
      return { kind, path }
    case 'delete-group':
      return { kind, group, forMs }
    case 'retry-job':
      return { kind, which: random.fraction() }
  }
}

function behave(random: SeededRandom, topology: Topology): string {
  if (random.integer(BAD_VALUE_ONE_IN) > 0) return 'accept'
  return scopeBehaviour(random, random.pick(BEHAVIOURS), topology)
}

/** Applies a behaviour to all processes, or to those with one name. */
function scopeBehaviour(random: SeededRandom, behaviour: Behaviour, topology: Topology): string {
  const [, only = ''] = processOf(random, topology).split('/')
  return random.fraction() < 0.5 || only === '' ? behaviour : `${behaviour}:${only}`
}

/** Uses a separate random stream, so that it does not shift the draws of other behaviours. */
function mayCrashLater(
  random: SeededRandom,
  detail: OperationDetail,
  topology: Topology,
  behaviours: readonly Behaviour[],
): OperationDetail {
  if (detail.kind !== 'change' || detail.behave !== 'accept' || random.integer(CRASHING_ONE_IN) > 0)
    return detail
  return { ...detail, behave: scopeBehaviour(random, random.pick(behaviours), topology) }
}

/**
 * Makes most admins find a target first, and half of all applies all-or-nothing. Also uses a separate random stream.
 */
function mayAddSafeguards(
  random: SeededRandom,
  detail: OperationDetail,
  topology: Topology,
): OperationDetail {
  switch (detail.kind) {
    case 'control':
    case 'cancel':
    case 'retry-job': {
      // No policy that a run draws waits for a promotion, so there is no target to find and central rejects it.
      if (random.integer(UNCHECKED_ONE_IN) === 0 || isPromotion(detail)) return detail
      const look = { pausesForMs: 500 + random.integer(6_000) }
      // Turn a resume into a pause. That admin resumes afterwards, and there is rarely another paused rollout.
      if (detail.kind === 'control' && detail.action === 'resume') return { ...detail, action: 'pause', look }
      return { ...detail, look }
    }
    case 'apply':
      return random.integer(2) === 0
        ? detail
        : { ...detail, allOrNothing: { behave: behave(random, topology) } }
    default:
      return detail
  }
}

function isPromotion(detail: OperationDetail): boolean {
  return detail.kind === 'control' && detail.action === 'promote'
}

function processOf(random: SeededRandom, { nodes }: Topology): string {
  const all = nodes.flatMap(node => node.processes.map(({ name }) => `${node.name}/${name}`))
  return all[random.integer(Math.max(1, all.length))] ?? ''
}

function size(random: SeededRandom): number {
  return random.integer(LARGE_ONE_IN) === 0 ? random.integer(LARGE_BYTES_MAX) : random.integer(100)
}

function some<T>(random: SeededRandom, list: readonly T[]): readonly T[] {
  const chosen = list.filter(() => random.fraction() < 0.5)
  return chosen.length === 0 ? [random.pick(list)] : chosen
}
