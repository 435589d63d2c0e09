import type { PolicyOptions } from '../../../actors/domain/policy-options.ts'
import { type Layering, layeringField } from '../../../actors/domain/layering.ts'
import type { StateConfig } from '../../../actors/domain/statechart.ts'
import type { GroupContext } from '../../../actors/group/context.ts'
import type { PresetName } from '../../network/gossip/core/config.ts'
import type { ManifestDocument } from '../manifest/manifest-document.ts'
import type { AfterSpec } from '../../../actors/domain/group-order.ts'
import { type GroupsBefore, upstreamOf } from '../kinds/group/order.ts'

/** Maximum nodes and seeds per rehearsal, so that one machine can finish it while a user waits. */
export const REHEARSAL_NODES_MAX = 10_000
export const REHEARSAL_SEEDS_MAX = 10_000
/** Maximum number of simulated processes per node and group. Higher counts are capped. */
export const REHEARSAL_PROCESSES_MAX = 16
/** Virtual time limit of one run. */
export const REHEARSAL_HORIZON_MS = 60 * 60_000

/** Default 99th percentile of process acknowledgement latency. */
export const SLOW_P99_MS_DEFAULT = 500

/** Intensity of random faults during the rollout. `swarm` picks a random subset of fault kinds for each run. */
export const FAULT_PROFILES = ['none', 'light', 'heavy', 'swarm'] as const
export type FaultProfile = (typeof FAULT_PROFILES)[number]

/**
 * `central-crash` accepts no node. A fault that the change causes affects every node, unless it names one. The other
 * kinds affect one node. Without a node, `node-lost` and `partition` are faults that the change causes.
 */
export const INJECTED_FAULT_KINDS = [
  'agent-restart',
  'process-crash',
  'node-lost',
  'partition',
  'central-crash',
  'crash-loop',
  'restart-loop',
  'unhealthy',
] as const

/** Maximum number of injected faults per rehearsal. */
export const INJECTED_FAULTS_MAX = 32

/** A fault that the user specifies. It occurs in every run, `atMs` after the change, and lasts `forMs`. */
export interface InjectedFault {
  readonly kind: (typeof INJECTED_FAULT_KINDS)[number]
  readonly node?: string
  readonly atMs: number
  readonly forMs: number
}

/**
 * A restart loop that the change causes. A process exits `atMs` after it loads the change, and its supervisor restarts
 * it `forMs` later. It crashes in a `crash-loop`, and stops cleanly in a `restart-loop`.
 */
export type LoopFault = InjectedFault & { readonly kind: 'crash-loop' | 'restart-loop' }

export function isLoop(fault: InjectedFault): fault is LoopFault {
  return fault.kind === 'crash-loop' || fault.kind === 'restart-loop'
}

/** Whether the fault takes down each node that loads the change. It does so if it names no node. */
export function harmsHost({ kind, node }: InjectedFault): boolean {
  return node === undefined && (kind === 'node-lost' || kind === 'partition')
}

/** Whether the fault starts `atMs` after a process loads the change, unless a rollback comes first. */
export function isCausedByChange(fault: InjectedFault): boolean {
  return isLoop(fault) || fault.kind === 'unhealthy' || harmsHost(fault)
}

export interface PolicyShape {
  readonly name: string
  readonly uses: string
  readonly with: PolicyOptions
  /** Set for a custom statechart. */
  readonly machine?: StateConfig
}

export interface GroupShape {
  readonly name: string
  readonly sets: readonly string[]
  /** Name of a declared or built-in policy. */
  readonly policy: string
  readonly after?: AfterSpec
  /** Has only `overrides`. */
  readonly layering?: Layering
  readonly processes?: readonly string[]
}

/** One process instance. Its fault lasts through every run. */
export interface ProcessShape {
  readonly process: string
  readonly fault?: 'missing' | 'failing' | 'unhealthy'
}

export interface NodeShape {
  readonly name: string
  /** Liveness according to the journal, which is the only authority on which nodes count. */
  readonly liveness: 'alive' | 'suspect' | 'offline' | 'left'
  /** Number of reported processes per group. */
  readonly groups: Readonly<Record<string, number>>
  /** The instances per group. The default is healthy ones with generated names. */
  readonly processes?: Readonly<Record<string, readonly ProcessShape[]>>
  /** Overrides match these labels. */
  readonly tokenLabels?: Readonly<Record<string, string>>
  /** Waves may select by these labels. */
  readonly labels?: Readonly<Record<string, string>>
}

/** A cluster without configuration values: its resources, their layering, and node liveness. */
export interface RehearsalTopology {
  readonly policies: readonly PolicyShape[]
  readonly groups: readonly GroupShape[]
  readonly nodes: readonly NodeShape[]
  /** Absent nodes do not count, but a change of their overrides may wait for them. */
  readonly absent?: readonly NodeShape[]
  /** Determines how fast a crash is detected and how long a new central waits. Default: `lan`. */
  readonly gossip?: PresetName
  /** Number of nodes in the whole cluster, which also determines those times. Default: the length of `nodes`. */
  readonly clusterNodes?: number
}

/** A change without its values: the redeclared resources and the modified paths. */
export interface RehearsalChange {
  readonly policies: readonly PolicyShape[]
  readonly groups: readonly GroupShape[]
  /** Paths whose entries change. */
  readonly paths: readonly string[]
}

/** All inputs of a rehearsal except the seed and the software version. */
export interface RehearsalSpec {
  readonly topology: RehearsalTopology
  readonly change: RehearsalChange
  readonly faults: FaultProfile
  /** Injected faults, in addition to the random ones from `faults`. */
  readonly strikes?: readonly InjectedFault[]
  /** Probability that a process rejects the change, from 0 to 1. */
  readonly rejectShare: number
  /** 99th percentile of process acknowledgement latency. */
  readonly slowP99Ms: number
  readonly horizonMs: number
}

/** Extracts the structure of manifests without any value: names, layers, policy options and statecharts. */
export function rehearsalChangeOf(documents: readonly ManifestDocument[]): RehearsalChange {
  return {
    policies: documents.flatMap(document => (document.kind === 'Policy' ? [policyShape(document)] : [])),
    groups: documents.flatMap(document => (document.kind === 'Group' ? [groupShape(document)] : [])),
    paths: documents.flatMap(document => (document.kind === 'ConfigSet' ? [document.path] : [])),
  }
}

/**
 * Restricts the order of groups to those in a rehearsal. A group then comes directly after the included groups that
 * came before it indirectly.
 */
export function restrictGroupOrder(
  groups: readonly GroupShape[],
  included: ReadonlySet<string>,
  before: GroupsBefore,
): readonly GroupShape[] {
  return groups.map(({ after, ...group }) => {
    const upstream = upstreamOf(group.name, before).filter(name => included.has(name))
    return after === undefined || upstream.length === 0
      ? group
      : { ...group, after: { ...after, groups: upstream } }
  })
}

/** Returns the parts of a declared policy that a rehearsal needs to redeclare it. */
export function policyShape({ name, uses, with: options, machine }: Declared): PolicyShape {
  return { name, uses, with: options, ...(machine === undefined ? {} : { machine }) }
}

type Declared = Omit<PolicyShape, 'machine'> & { readonly machine?: PolicyShape['machine'] | undefined }

type DeclaredGroup = Pick<GroupContext, keyof GroupShape>

/** Returns the parts of a declared group that a rehearsal needs to redeclare it. */
export function groupShape({ name, sets, policy, after, layering, processes }: DeclaredGroup): GroupShape {
  const overrides = layeringField({ overrides: layering?.overrides })
  return { name, sets, policy, ...(after && { after }), ...overrides, ...(processes && { processes }) }
}
