import type { CborValue } from '../../../actors/vocabulary/canonical/cbor-value.ts'
import type { StateConfig } from '../../../actors/vocabulary/chart.ts'
import type { PresetName } from '../../network/gossip/core/config.ts'
import type { ManifestDocument } from '../manifest/manifest-document.ts'

/**
 * Most nodes of one rehearsal, and most seeds of it: what a machine plays in the time that a person waits.
 */
export const REHEARSAL_NODES_MAX = 10_000
export const REHEARSAL_SEEDS_MAX = 10_000
/** Processes of one node in one group that are played; a node that has more is played with so many. */
export const REHEARSAL_PROCESSES_MAX = 16
/** Virtual time after which a run that has not ended is over. */
export const REHEARSAL_HORIZON_MS = 60 * 60_000

/** How slowly processes acknowledge unless somebody says otherwise. */
export const SLOW_P99_MS_DEFAULT = 500

/** How much goes wrong while the change is rolled out. `swarm` draws for each run which kinds take part. */
export const FAULT_PROFILES = ['none', 'light', 'heavy', 'swarm'] as const
export type FaultProfile = (typeof FAULT_PROFILES)[number]

/** `central-crash` takes no node. A loop without a node strikes every node. The others strike one node. */
export const STRIKE_KINDS = [
  'agent-restart',
  'process-crash',
  'node-lost',
  'partition',
  'central-crash',
  'crash-loop',
  'restart-loop',
] as const

/** Strikes of one rehearsal. */
export const STRIKES_MAX = 32

/** A fault that the user names. It happens in every run, `atMs` after the change, and lasts `forMs`. */
export interface Strike {
  readonly kind: (typeof STRIKE_KINDS)[number]
  readonly node?: string
  readonly atMs: number
  readonly forMs: number
}

/**
 * A loop that the change causes. A process ends `atMs` after it loads the change, and its supervisor restarts it
 * `forMs` later. It crashes in a `crash-loop`, and is stopped cleanly in a `restart-loop`.
 */
export type LoopStrike = Strike & { readonly kind: 'crash-loop' | 'restart-loop' }

export function isLoop(strike: Strike): strike is LoopStrike {
  return strike.kind === 'crash-loop' || strike.kind === 'restart-loop'
}

export interface PolicyShape {
  readonly name: string
  readonly uses: string
  readonly with: Readonly<Record<string, CborValue>>
  /** Where an author brings one. */
  readonly machine?: StateConfig
}

export interface GroupShape {
  readonly name: string
  readonly sets: readonly string[]
  /** Name of a declared or built-in policy. */
  readonly policy: string
}

export interface NodeShape {
  readonly name: string
  /** As the journal knows it: the journal alone decides which nodes count. */
  readonly liveness: 'alive' | 'suspect' | 'offline' | 'left'
  /** Group → processes that it reported. */
  readonly groups: Readonly<Record<string, number>>
  /** Groups of which a program is gone on this node, or hears of no change. It stays so in every run. */
  readonly missingIn?: readonly string[]
  /** Waves may go by them. */
  readonly labels?: Readonly<Record<string, string>>
}

/** A cluster without any of its values: what is there, how it is layered and which nodes are alive. */
export interface RehearsalTopology {
  readonly policies: readonly PolicyShape[]
  readonly groups: readonly GroupShape[]
  readonly nodes: readonly NodeShape[]
  /** It decides how soon a crash is known, and how long a new central waits. Default: `lan`. */
  readonly gossip?: PresetName
}

/** A change without its values: what is declared anew, and whose content moves. */
export interface RehearsalChange {
  readonly policies: readonly PolicyShape[]
  readonly groups: readonly GroupShape[]
  /** Paths whose entries change. */
  readonly paths: readonly string[]
}

/** Everything that a rehearsal depends on beside its seed and the program. */
export interface RehearsalSpec {
  readonly topology: RehearsalTopology
  readonly change: RehearsalChange
  readonly faults: FaultProfile
  /** They happen besides what `faults` draws. */
  readonly strikes?: readonly Strike[]
  /** Chance that one process rejects the change, 0 to 1. */
  readonly rejectShare: number
  /** 99 of 100 acknowledgements of processes come within so much. */
  readonly slowP99Ms: number
  readonly horizonMs: number
}

/** What manifests declare, without a single value: names, layers, options and machines of policies. */
export function shapesOf(documents: readonly ManifestDocument[]): RehearsalChange {
  return {
    policies: documents.flatMap(document => (document.kind === 'Policy' ? [policyShape(document)] : [])),
    groups: documents.flatMap(document =>
      document.kind === 'Group'
        ? [{ name: document.name, sets: document.sets, policy: document.policy }]
        : [],
    ),
    paths: documents.flatMap(document => (document.kind === 'ConfigSet' ? [document.path] : [])),
  }
}

/** A declared policy as a rehearsal declares it again. */
export function policyShape({ name, uses, with: options, machine }: Declared): PolicyShape {
  return { name, uses, with: options, ...(machine === undefined ? {} : { machine }) }
}

type Declared = Omit<PolicyShape, 'machine'> & { readonly machine?: PolicyShape['machine'] | undefined }
