import { CHECKPOINT_RECORDS } from '../../runtime/server/central/operations/journal-upkeep.ts'
import type { PresetName } from '../../runtime/network/gossip/core/config.ts'
import { SeededRandom } from '../../runtime/lib/ports/seeded-random.ts'
import { FAULT_KINDS, type FaultKind } from '../faults/fault.ts'
import type { SharedLogKind } from '../world/simulated-shared-journal.ts'
import { DEED_KINDS, type DrawnDeedKind } from '../workload/deed.ts'

/** Presets that a run may draw; `wan` waits longer than a storm lasts. */
export const GOSSIP_CHOICES = ['off', 'lan', 'safe', 'fast'] as const satisfies readonly (
  | 'off'
  | PresetName
)[]

/** Policies that the groups of a run may have. */
export const POLICY_CHOICES = ['strong', 'eventual', 'gradual', 'canary', 'constrained'] as const
export type PolicyChoice = (typeof POLICY_CHOICES)[number]

/** Everything that a run depends on beside the program itself. Printed with every run. */
export interface SimulationOptions {
  readonly seed: number
  readonly nodes: number
  readonly groups: number
  /** How groups may decide. */
  readonly policies: readonly PolicyChoice[]
  /** Of each node. */
  readonly processes: number
  /** The safety phase: so long faults begin and admins act. */
  readonly stormMs: number
  /** What may go wrong, and how often. */
  readonly faults: readonly FaultKind[]
  readonly faultCount: number
  /** What admins do, and how often. */
  readonly deeds: readonly DrawnDeedKind[]
  readonly deedCount: number
  /** How often admins get in one another's way. */
  readonly contentionCount: number
  /** How central and agents take part in gossip. */
  readonly gossip: (typeof GOSSIP_CHOICES)[number]
  /** One value more in so many is large enough to travel in chunks. */
  readonly largeOneIn: number
  /** Webhooks that are told of alerts. */
  readonly receivers: number
  /** Timeouts of policies are so many times shorter: they pass within a storm. */
  readonly haste: number
  /** Central ends and comes back in the calm, while what was asked last may wait for a machine that is gone. */
  readonly restartsInCalm: boolean
  /** Records between two checkpoints of central: few, so that a restart begins with one. */
  readonly checkpointRecords: number
  /** Centrals: one with a journal of its own, or several on one log. */
  readonly centrals: number
  /** What several share. */
  readonly log: SharedLogKind
  /** Machines that never come back after the storm. */
  readonly lost: number
  /**
   * Ids of the faults and deeds that happen; null: all that were drawn. Shrinking finds those that matter.
   */
  readonly only: readonly string[] | null
}

/** Records between checkpoints: very few, some, and as many as the product takes by itself. */
const CHECKPOINT_CHOICES = [5, 20, 60, CHECKPOINT_RECORDS]
/** How many centrals a run may draw, each as often as it is here. */
const CENTRAL_CHOICES = [1, 1, 1, 1, 1, 1, 1, 2, 2, 3]
/** What several centrals share, each as often as it is here. */
const LOG_CHOICES = ['stream', 'stream', 'plain'] as const satisfies readonly SharedLogKind[]
/** Some runs are quiet in one respect, so that the others reach states that noise would hide. */
const QUIET_ONE_IN = 8
/**
 * A kind takes part in a run with this probability: uniform mixes never reach the extremes (Groce et al.,
 * 2012).
 */
const KIND_SHARE = 0.5
/** One less is the most. */
const CONTENTIONS_END = 6
const RECEIVERS_END = 3
const HASTE_MAX = 6
const FAULTS_MAX = 80
const LARGE_CHOICES = [200, 200, 200, 3]
/** With fewer nodes the loss of one would leave hardly anybody. */
const LOSING_NODES_MIN = 3
/** One run in so many is large and long. */
const LARGE_ONE_IN = 32
const SMALL_SHARE = 0.33
/** What a small run has less of. */
const LASTING = ['stormMs', 'faultCount', 'deedCount'] as const satisfies readonly (keyof SimulationOptions)[]

/** The options of a seed; what is given replaces what was drawn, and moves nothing else. */
export function optionsOfSeed(seed: number, given: Partial<SimulationOptions> = {}): SimulationOptions {
  const random = new SeededRandom(`options ${seed}`)
  const pick = <T>(list: readonly T[]): T => list[random.integer(list.length)] as T
  const nodes = 1 + random.integer(6)
  const centrals = pick(CENTRAL_CHOICES)
  const drawn: SimulationOptions = {
    seed,
    nodes,
    groups: 1 + random.integer(3),
    policies: POLICY_CHOICES,
    processes: random.integer(4),
    stormMs: 20_000 + random.integer(60_000),
    faults: FAULT_KINDS.filter(() => random.fraction() < KIND_SHARE),
    faultCount: random.integer(QUIET_ONE_IN) === 0 ? 0 : 1 + random.integer(FAULTS_MAX),
    // Without a change nothing is ever rolled out.
    deeds: DEED_KINDS.filter(kind => random.fraction() < KIND_SHARE || kind === 'change'),
    deedCount: 3 + random.integer(40),
    contentionCount: random.integer(centrals === 1 ? CONTENTIONS_END : CONTENTIONS_END - 1),
    lost: nodes >= LOSING_NODES_MIN && random.integer(3) === 0 ? 1 : 0,
    gossip: pick(GOSSIP_CHOICES),
    centrals,
    log: pick(LOG_CHOICES),
    checkpointRecords: pick(CHECKPOINT_CHOICES),
    largeOneIn: pick(LARGE_CHOICES),
    receivers: random.integer(RECEIVERS_END),
    haste: random.fraction() < 0.5 ? 1 : 2 + random.integer(HASTE_MAX - 1),
    restartsInCalm: random.fraction() < 0.5,
    only: null,
  }
  return { ...mostlySmall(drawn, random), ...given }
}

/** Most runs are small and short, and as dense as the others: what chance brings together it brings together sooner. */
function mostlySmall(options: SimulationOptions, random: SeededRandom): SimulationOptions {
  if (random.integer(LARGE_ONE_IN) === 0) return options
  const shares = LASTING.map(name => [name, Math.ceil(options[name] * SMALL_SHARE)])
  const nodes = Math.ceil(options.nodes / 2)
  const lost = nodes < LOSING_NODES_MIN ? 0 : options.lost
  return { ...options, ...Object.fromEntries(shares), nodes, lost }
}

/** `nodes=3 groups=1 …`: all that was drawn, in the form in which it can be given. */
export function describeOptions(options: SimulationOptions): string {
  return Object.entries(options)
    .filter(([name]) => name !== 'seed' && name !== 'only')
    .map(([name, value]) => [SHOWN_NAMES.get(name) ?? name, value] as const)
    .map(([name, value]) => `${name}=${Array.isArray(value) ? value.join('+') || 'none' : String(value)}`)
    .join(' ')
}

/** Options that `--set` and the output call by another name than JSON does. `--set` accepts both. */
const SHOWN_NAMES: ReadonlyMap<string, string> = new Map([
  ['deeds', 'operations'],
  ['deedCount', 'operationCount'],
])

function fieldOf(name: string): string {
  return [...SHOWN_NAMES].find(([, shown]) => shown === name)?.[0] ?? name
}

/** The smallest and the largest that each number may be given as: far beyond what anybody can wait for. */
const COUNTS: Readonly<Record<string, readonly [least: number, most: number]>> = {
  nodes: [1, 1_000],
  groups: [1, 100],
  processes: [0, 100],
  stormMs: [0, 86_400_000],
  faultCount: [0, 10_000],
  deedCount: [0, 10_000],
  contentionCount: [0, 1_000],
  largeOneIn: [1, 1_000_000],
  lost: [0, 1_000],
  receivers: [0, 10],
  haste: [1, 100],
  checkpointRecords: [1, 1_000_000],
  centrals: [1, 7],
}

/** Which numbers an option may be given; undefined when it is none that is a number. */
export function rangeOf(name: string): { readonly least: number; readonly most: number } | undefined {
  const range = Object.hasOwn(COUNTS, fieldOf(name)) ? COUNTS[fieldOf(name)] : undefined
  return range && { least: range[0], most: range[1] }
}

/** Options of older versions: a run that was written down with one can still be asked for, and goes without it. */
const FORMER: ReadonlySet<string> = new Set(
  (
    'gossipFaults journalFaults effectFaults nodeFaults centralFaults logFaults gossipFaultCount journalFaultCount ' +
    'effectFaultCount nodeFaultCount centralFaultCount logFaultCount linkFaultCount socketFaultCount ' +
    'transferFaultCount backupFaultCount coincidenceCount upgrades paperRecords'
  ).split(' '),
)

/** Reads one `NAME=VALUE` as `describeOptions` writes it; undefined when it says nothing that can be set. */
export function readOption(text: string): Partial<SimulationOptions> | undefined {
  const [typed = '', value = ''] = text.split('=')
  const name = fieldOf(typed)
  if (FORMER.has(name)) return {}
  const range = rangeOf(name)
  if (range !== undefined) {
    const isIn = /^\d{1,9}$/.test(value) && Number(value) >= range.least && Number(value) <= range.most
    return isIn ? { [name]: Number(value) } : undefined
  }
  if (name === 'gossip') return GOSSIP_CHOICES.flatMap(gossip => (gossip === value ? [{ gossip }] : []))[0]
  if (name === 'log') return LOG_CHOICES.flatMap(log => (log === value ? [{ log }] : []))[0]
  if (name === 'restartsInCalm' && (value === 'true' || value === 'false'))
    return { [name]: value === 'true' }
  const kinds = value === 'none' ? [] : value.split('+')
  if (name === 'faults') return listOf(FAULT_KINDS, kinds, 'faults')
  if (name === 'policies' && value !== 'none') return listOf(POLICY_CHOICES, kinds, 'policies')
  return name === 'deeds' ? listOf(DEED_KINDS, kinds, 'deeds') : undefined
}

function listOf(known: readonly string[], kinds: readonly string[], name: string): object | undefined {
  return kinds.every(kind => known.includes(kind)) ? { [name]: kinds } : undefined
}
