import { CHECKPOINT_RECORDS } from '../../runtime/server/central/operations/journal-maintenance.ts'
import type { PresetName } from '../../runtime/network/gossip/core/config.ts'
import { SeededRandom } from '../../runtime/lib/ports/seeded-random.ts'
import { FAULT_KINDS, type FaultKind } from '../faults/fault.ts'
import { type Feature, FEATURES } from './features.ts'
import type { SharedLogKind } from '../world/simulated-shared-journal.ts'
import { OPERATION_KINDS, type DrawnOperationKind } from '../workload/admin-operation.ts'

/** Presets that a run may draw. `wan` is excluded because its timeouts exceed the fault phase. */
export const GOSSIP_CHOICES = ['off', 'lan', 'safe', 'fast'] as const satisfies readonly (
  | 'off'
  | PresetName
)[]

/** Policies that a run's groups may use. */
export const POLICY_CHOICES = [
  'strong',
  'eventual',
  'gradual',
  'guarded',
  'guarded-strict',
  'canary',
  'constrained',
] as const
export type PolicyChoice = (typeof POLICY_CHOICES)[number]

/** All inputs of a run other than the code. Every run prints them. */
export interface SimulationOptions {
  readonly seed: number
  readonly nodes: number
  readonly groups: number
  /** Policies that groups may use. */
  readonly policies: readonly PolicyChoice[]
  /** Processes per node. */
  readonly processes: number
  /** Duration of the fault phase, in which faults start and admins act. */
  readonly stormMs: number
  /** Allowed fault kinds, and the number of faults. */
  readonly faults: readonly FaultKind[]
  readonly faultCount: number
  /** Allowed admin operation kinds, and the number of operations. */
  readonly deeds: readonly DrawnOperationKind[]
  readonly deedCount: number
  /** Number of conflicts between admins. */
  readonly contentionCount: number
  /** Number of writes that admins then replace, undo or overtake. With any, most groups form a pipeline. */
  readonly correctionCount: number
  /** Number of writes that use the features, each with the operations that follow it. */
  readonly releaseCount: number
  /** The features of the cluster and of the releases. A run without releases uses none. */
  readonly features: readonly Feature[]
  /** Runs a harmless and a harmful write on one group, instead of the faults and operations above. */
  readonly drills: boolean
  /** With `drills`, runs one harmful write during continuous ordinary events, such as deploys and reboots. */
  readonly churn: boolean
  /** Runs writes at the limits of the rollout rules, on a cluster of their own, instead of everything else. */
  readonly boundaries: boolean
  /** Gossip preset for central and agents, or `off`. */
  readonly gossip: (typeof GOSSIP_CHOICES)[number]
  /** One more in this many values is large enough to be sent in chunks. */
  readonly largeOneIn: number
  /** Number of webhooks that receive alerts. */
  readonly receivers: number
  /** Divisor for policy timeouts, so that they expire within the fault phase. */
  readonly haste: number
  /** Restarts central after the fault phase, while the final change may be waiting for a lost machine. */
  readonly restartsInCalm: boolean
  /** Number of records between checkpoints. A low value makes restarts load a checkpoint. */
  readonly checkpointRecords: number
  /** The most groups, documents or messages that central processes between two pauses. */
  readonly sliceSizeMax: number
  /** Number of centrals. One has its own journal, and several share a log. */
  readonly centrals: number
  /** Kind of the shared log. */
  readonly log: SharedLogKind
  /** Number of machines that are lost permanently after the fault phase. */
  readonly lost: number
  /** IDs of the faults and operations to run, or null for all. Shrinking finds the relevant ones. */
  readonly only: readonly string[] | null
}

/** Checkpoint intervals, from very short to the production default. */
const CHECKPOINT_CHOICES = [5, 20, 60, CHECKPOINT_RECORDS]
/** Slice sizes, from 1 to one that changes nothing. */
const SLICE_CHOICES = [1, 1, 2, 3, 8, 1_000, 1_000, 1_000]
/** Numbers of centrals. Repeated entries have more weight. */
const CENTRAL_CHOICES = [1, 1, 1, 1, 1, 1, 1, 2, 2, 3]
/** Kinds of shared log. Repeated entries have more weight. */
const LOG_CHOICES = ['stream', 'stream', 'plain'] as const satisfies readonly SharedLogKind[]
/** Some runs have no faults, so that they reach states that noise would hide. */
const QUIET_ONE_IN = 8
/**
 * Probability that a run includes a kind. Uniform mixes never reach extreme cases (swarm testing, Groce et al., 2012).
 */
const KIND_SHARE = 0.5
/** Exclusive upper bounds. */
const CONTENTIONS_END = 6
const RECEIVERS_END = 3
const CORRECTIONS_ONE_IN = 3
const CORRECTIONS_MAX = 3
const TIMEOUT_DIVISOR_MAX = 6
const FAULTS_MAX = 80
const LARGE_CHOICES = [200, 200, 200, 3]
/** Minimum cluster size for losing a node permanently. */
const LOSING_NODES_MIN = 3
/** One in this many runs is large and long. */
const LARGE_ONE_IN = 32
const RELEASES_SHARE = 0.65
/** Long enough for a closed calendar to open again. */
const RELEASES_MS = 100_000
/** One in this many runs with releases has a large fleet. */
const FLEET_ONE_IN = 12
const FLEET_NODES_MAX = 30
const SMALL_SHARE = 0.33
/** The last digit of a seed decides whether it runs drills. */
const DRILLS_BY_DIGIT: Readonly<Record<number, 'boundaries' | 'plain' | 'churn'>> = {
  0: 'boundaries',
  4: 'plain',
  6: 'churn',
  9: 'plain',
}
/** A user who sets any other option wants a run in which it has an effect. */
const DRILL_OPTIONS: ReadonlySet<string> = new Set([
  'nodes',
  'centrals',
  'log',
  'gossip',
  'checkpointRecords',
  'sliceSizeMax',
  'only',
])
/** The options that a small run scales down. */
const SCALED_OPTIONS = [
  'stormMs',
  'faultCount',
  'deedCount',
] as const satisfies readonly (keyof SimulationOptions)[]

/** Draws the options of a seed. `given` overrides drawn values without affecting the others. */
export function optionsOfSeed(seed: number, given: Partial<SimulationOptions> = {}): SimulationOptions {
  const random = new SeededRandom(`options ${seed}`)
  const nodes = 1 + random.integer(6)
  const centrals = random.pick(CENTRAL_CHOICES)
  const drawn: SimulationOptions = {
    seed,
    nodes,
    groups: 1 + random.integer(3),
    policies: POLICY_CHOICES,
    processes: random.integer(4),
    stormMs: 20_000 + random.integer(60_000),
    faults: FAULT_KINDS.filter(() => random.fraction() < KIND_SHARE),
    faultCount: random.integer(QUIET_ONE_IN) === 0 ? 0 : 1 + random.integer(FAULTS_MAX),
    // Always include `change`, or nothing would roll out.
    deeds: OPERATION_KINDS.filter(kind => random.fraction() < KIND_SHARE || kind === 'change'),
    deedCount: 3 + random.integer(40),
    contentionCount: random.integer(centrals === 1 ? CONTENTIONS_END : CONTENTIONS_END - 1),
    lost: nodes >= LOSING_NODES_MIN && random.integer(3) === 0 ? 1 : 0,
    gossip: random.pick(GOSSIP_CHOICES),
    centrals,
    log: random.pick(LOG_CHOICES),
    checkpointRecords: random.pick(CHECKPOINT_CHOICES),
    sliceSizeMax: new SeededRandom(`slices ${seed}`).pick(SLICE_CHOICES),
    largeOneIn: random.pick(LARGE_CHOICES),
    receivers: random.integer(RECEIVERS_END),
    haste: random.fraction() < 0.5 ? 1 : 2 + random.integer(TIMEOUT_DIVISOR_MAX - 1),
    restartsInCalm: random.fraction() < 0.5,
    correctionCount: 0,
    releaseCount: 0,
    features: [],
    drills: false,
    churn: false,
    boundaries: false,
    only: null,
  }
  const names = Object.keys(given)
  const kind = names.every(name => DRILL_OPTIONS.has(name)) ? DRILLS_BY_DIGIT[seed % 10] : undefined
  const churn = given.churn ?? kind === 'churn'
  const drills = { ...drawn, ...drawDrillOptions(new SeededRandom(`drills ${seed}`), churn), churn }
  if (given.boundaries ?? (kind === 'boundaries' && names.every(name => name === 'only')))
    return { ...drills, boundaries: true, gossip: 'off', centrals: 1, ...given }
  if (given.drills ?? (kind === 'plain' || kind === 'churn')) return { ...drills, ...given }
  const corrections = drawCorrectionOptions(new SeededRandom(`corrections ${seed}`))
  const base = { ...mostlySmall(drawn, random), ...corrections }
  return { ...base, ...drawReleaseOptions(new SeededRandom(`releases ${seed}`), base), ...given }
}

/** Gossip and several centrals are rare, because they multiply the cost of a drill's long waits. */
function drawDrillOptions(random: SeededRandom, hasChurn: boolean): Partial<SimulationOptions> {
  const unused = {
    stormMs: 0,
    faults: [],
    faultCount: 0,
    deeds: [],
    deedCount: 0,
    contentionCount: 0,
    lost: 0,
  }
  return {
    ...unused,
    drills: true,
    nodes: 4 + random.integer(hasChurn ? 7 : 3),
    groups: 1,
    processes: 1,
    receivers: 0,
    checkpointRecords: random.pick([60, CHECKPOINT_RECORDS]),
    gossip: random.integer(16) === 0 ? 'lan' : 'off',
    centrals: random.integer(8) === 0 ? 2 : 1,
  }
}

/**
 * Turns some runs into a series of releases. Most of those have no faults and no unrelated operations, because only an
 * undisturbed rollout has to meet its deadlines.
 */
function drawReleaseOptions(random: SeededRandom, base: SimulationOptions): Partial<SimulationOptions> {
  if (random.fraction() >= RELEASES_SHARE) return {}
  const quiet = { faultCount: 0, deedCount: 0, contentionCount: 0, correctionCount: 0, lost: 0 }
  const { faultCount, deedCount, correctionCount } = base
  const noise = random.pick([
    {},
    {},
    {},
    {},
    { faultCount },
    { faultCount: 2, deedCount },
    { correctionCount },
  ])
  const nodes =
    random.integer(FLEET_ONE_IN) === 0 ? 10 + random.integer(FLEET_NODES_MAX - 9) : 3 + random.integer(4)
  const isDistributed = 'faultCount' in noise && nodes < 10
  return {
    ...quiet,
    ...noise,
    ...(!isDistributed && { gossip: 'off', centrals: 1, receivers: 0 }),
    nodes,
    groups: nodes < 10 ? random.pick([1, 2, 2, 3]) : 1 + random.integer(2),
    processes: 1,
    stormMs: RELEASES_MS,
    releaseCount: 4 + random.integer(5),
    features: FEATURES.filter(() => random.fraction() < KIND_SHARE),
  }
}

/**
 * Adds corrections to some runs. Half of those have no other operations and few faults, because a whole-file apply or a
 * fault excuses much of what the checkers would otherwise report.
 */
function drawCorrectionOptions(random: SeededRandom): Partial<SimulationOptions> {
  if (random.integer(CORRECTIONS_ONE_IN) > 0) return {}
  const correctionCount = 1 + random.integer(CORRECTIONS_MAX)
  if (random.integer(2) === 0) return { correctionCount }
  const cluster = { nodes: 3, groups: 2 + random.integer(2), processes: 2, lost: 0 }
  const faultCount = random.pick([0, 0, 2])
  return { correctionCount, ...cluster, stormMs: 30_000, faultCount, deedCount: 0, contentionCount: 0 }
}

/** Scales down most runs while keeping their event density, so that rare coincidences are found sooner. */
function mostlySmall(options: SimulationOptions, random: SeededRandom): SimulationOptions {
  if (random.integer(LARGE_ONE_IN) === 0) return options
  const shares = SCALED_OPTIONS.map(name => [name, Math.ceil(options[name] * SMALL_SHARE)])
  const nodes = Math.ceil(options.nodes / 2)
  const lost = nodes < LOSING_NODES_MIN ? 0 : options.lost
  return { ...options, ...Object.fromEntries(shares), nodes, lost }
}

/** Formats the options as `nodes=3 groups=1 …`, in the form that `--set` accepts. */
export function describeOptions(options: SimulationOptions): string {
  return Object.entries(options)
    .filter(([name]) => name !== 'seed' && name !== 'only')
    .map(([name, value]) => [SHOWN_NAMES.get(name) ?? name, value] as const)
    .map(([name, value]) => `${name}=${Array.isArray(value) ? formatList(value) : String(value)}`)
    .join(' ')
}

function formatList(kinds: readonly string[]): string {
  return kinds.map(shownKind).join('+') || 'none'
}

/** Options whose name in `--set` and the output differs from their JSON name. */
const SHOWN_NAMES: ReadonlyMap<string, string> = new Map([
  ['deeds', 'operations'],
  ['deedCount', 'operationCount'],
  ['stormMs', 'faultPhaseMs'],
  ['haste', 'timeoutDivisor'],
  ['restartsInCalm', 'restartsAfterFaults'],
])

/** Faults and operations whose name in `--set` and the output differs from their JSON name. */
const SHOWN_KINDS: ReadonlyMap<string, string> = new Map<FaultKind | DrawnOperationKind, string>([
  ['garble', 'datagram-corrupt'],
  ['spoilt-bundles', 'corrupt-bundles'],
  ['parting', 'exit-on-change'],
  ['journal-unclear', 'journal-ambiguous'],
  ['log-answers-lost', 'log-responses-lost'],
  ['log-words-lost', 'log-heartbeats-lost'],
  ['log-forgets', 'log-no-dedup'],
  ['twice', 'duplicate-request'],
  ['late-token', 'expired-token'],
  ['join-again', 'duplicate-name'],
])

/** Returns the name under which the output shows a fault or operation kind. */
export function shownKind(kind: string): string {
  return SHOWN_KINDS.get(kind) ?? kind
}

/** Returns the JSON name for a name in `--set`. A JSON name that is shown differently is invalid there. */
function jsonName(shownNames: ReadonlyMap<string, string>, name: string): string {
  return [...shownNames].find(([, shown]) => shown === name)?.[0] ?? (shownNames.has(name) ? '' : name)
}

/** Allowed range of each numeric option. The maximums far exceed any practical run. */
const COUNTS: Readonly<Record<string, readonly [least: number, most: number]>> = {
  nodes: [1, 1_000],
  groups: [1, 100],
  processes: [0, 100],
  stormMs: [0, 86_400_000],
  faultCount: [0, 10_000],
  deedCount: [0, 10_000],
  contentionCount: [0, 1_000],
  correctionCount: [0, 1_000],
  releaseCount: [0, 1_000],
  largeOneIn: [1, 1_000_000],
  lost: [0, 1_000],
  receivers: [0, 10],
  haste: [1, 100],
  checkpointRecords: [1, 1_000_000],
  sliceSizeMax: [1, 1_000],
  centrals: [1, 7],
}

/** Returns an option's allowed range, or undefined if it is not numeric. */
export function rangeOf(name: string): { readonly least: number; readonly most: number } | undefined {
  const field = jsonName(SHOWN_NAMES, name)
  const range = Object.hasOwn(COUNTS, field) ? COUNTS[field] : undefined
  return range && { least: range[0], most: range[1] }
}

/** Parses one `NAME=VALUE` in the format of `describeOptions`. Returns undefined if it is invalid. */
export function readOption(text: string): Partial<SimulationOptions> | undefined {
  const [typed = '', value = ''] = text.split('=')
  const name = jsonName(SHOWN_NAMES, typed)
  const range = rangeOf(typed)
  if (range !== undefined) {
    const isIn = /^\d{1,9}$/.test(value) && Number(value) >= range.least && Number(value) <= range.most
    return isIn ? { [name]: Number(value) } : undefined
  }
  if (name === 'gossip') return GOSSIP_CHOICES.flatMap(gossip => (gossip === value ? [{ gossip }] : []))[0]
  if (name === 'log') return LOG_CHOICES.flatMap(log => (log === value ? [{ log }] : []))[0]
  if (
    ['restartsInCalm', 'drills', 'churn', 'boundaries'].includes(name) &&
    (value === 'true' || value === 'false')
  )
    return { [name]: value === 'true' }
  const kinds = value === 'none' ? [] : value.split('+').map(kind => jsonName(SHOWN_KINDS, kind))
  if (name === 'features') return listOf(FEATURES, kinds, 'features')
  if (name === 'faults') return listOf(FAULT_KINDS, kinds, 'faults')
  if (name === 'policies' && value !== 'none') return listOf(POLICY_CHOICES, kinds, 'policies')
  return name === 'deeds' ? listOf(OPERATION_KINDS, kinds, 'deeds') : undefined
}

function listOf(known: readonly string[], kinds: readonly string[], name: string): object | undefined {
  return kinds.every(kind => known.includes(kind)) ? { [name]: kinds } : undefined
}
