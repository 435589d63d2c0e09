import type { StateView } from '../../core/kernel/kernel-state.ts'
import type { AccessMode } from '../../../actors/cluster/statechart.ts'
import type { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { Condition } from '../../monitoring/health/watch-conditions.ts'
import type { RunProbe } from '../../monitoring/checks/probes/probe.ts'
import type { QueryPrometheus } from '../../monitoring/checks/prometheus/prometheus.ts'
import type { Appended, SealingLeader } from '../../core/leader/leader.ts'
import type { StepExecutor } from '../../core/leader/step-runner.ts'
import type { PresetName } from '../../network/gossip/core/config.ts'
import type { Journal } from '../../journal/journal.ts'
import type { LinkTransport } from '../../network/links/link.ts'
import type { ReadManifests } from '../../core/manifest/parse-manifests.ts'
import type { AuditLog } from '../../lib/ports/audit-log.ts'
import type { Clock } from '../../lib/ports/clock.ts'
import type { Faults } from '../../lib/ports/fault-points.ts'
import type { Logger } from '../../lib/ports/logger.ts'
import type { Random } from '../../lib/ports/random.ts'
import type { KeyRing } from '../../lib/sealing/key-ring.ts'
import type { Tracer } from '../../lib/tracing/tracer.ts'
import type { ClusterKeys } from './keys/cluster-keys.ts'
import type { CentralMember, CentralMemberOptions } from './membership/central-member.ts'
import type { CentralSetup } from './protection/central-rules.ts'
import type { HealthCheck } from './reads/health-view.ts'
import type { CentralAnalyticsOptions } from './open-analytics.ts'
import type { Evaluator } from '../../core/manifest/evaluation.ts'
import type { ServerRegistry } from './module.ts'
import type { Pacer } from '../../lib/pacer.ts'
import type { SliceLimit } from '../../core/kernel/slices.ts'

/** A central's settings and injected dependencies. */
export interface ComposeOptions extends SliceLimit {
  /** An open journal that only this central writes to. The caller closes it after everything in `closers`. */
  readonly journal: Journal
  readonly keys: ClusterKeys
  /** The keys that seal values. Defaults to a key derived from `keys`. */
  readonly ring?: KeyRing
  /** The root key. Only its digest enters the journal. */
  readonly apiKey: string
  readonly transport: LinkTransport
  /** The listen address for agents. `advertise` is the address in tokens, and defaults to the bound address. */
  readonly link: string
  readonly advertise?: string
  /** Overrides the address in tokens if other centrals are reachable too. */
  addressesFor?(linkAddress: string): string
  readonly version: string
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  readonly faults: Faults
  /** Joins this central to gossip. Without it, only links determine liveness. */
  readonly gossip?: GossipOpener
  readonly registry: ServerRegistry
  /** Shared with the REST API, so that a mitigation stops its long reads too. */
  readonly pacer?: Pacer
  /** As in `WritesContext`. */
  readonly readManifests?: ReadManifests
  /** Runs rules and schemas outside the main thread. Without it they run inline. */
  readonly evaluator?: Evaluator | undefined
  /** Where modules store files. A simulated central has none. */
  readonly dataDir?: string
  /** How node health is stored and reported. Defaults to memory only, with no notifications. */
  readonly analytics?: CentralAnalyticsOptions
  /** Extra alert conditions that this central evaluates while it is the leader. */
  readonly conditions?: readonly Condition[]
  /** Receives the spans of changes. Without it, none are created. */
  readonly tracer?: Tracer | undefined
  /** Receives each audit entry. */
  readonly auditLog?: AuditLog | undefined
  /** Backends for policy checks. Without them, those checks cannot run. */
  readonly askPrometheus?: QueryPrometheus
  readonly askProbe?: RunProbe
  /** Wraps the step executors, by kind. */
  executors?(own: Readonly<Record<string, StepExecutor>>): Readonly<Record<string, StepExecutor>>
  /** The number of records between checkpoints. Defaults to `CHECKPOINT_RECORDS`. */
  readonly checkpointRecords?: number
  /** Applies to the cluster while this central is the leader. */
  readonly access?: AccessMode | undefined
  /** Defaults to true. Tests of upgraded clusters pass false to keep the access rules from before 0.10.0. */
  readonly closesAccess?: boolean
  /** As `CheckpointerOptions.keepHistoryMs`. */
  readonly keepHistoryMs?: number
  /** How long after startup no node is marked suspect. Defaults to the failure detection bound. */
  readonly livenessGraceMs?: number
  onAppended?(appended: Appended): void
  /** As `LeaderOptions.onAppending`. */
  onAppending?(append: Promise<unknown>): void
  /** As `LeaderOptions.onRefused`. */
  onRefused?(cause: KonorError): void
  /** Extra readiness checks. */
  readonly healthChecks?: () => readonly HealthCheck[]
  /** What `konor doctor` checks about this central. */
  readonly setup?: () => CentralSetup
  /** Wraps the leader for user writes. */
  leaderForUsers?(leader: SealingLeader): SealingLeader
  /** Set if the data directory is a copy or the operator requested a takeover. Omitted for a normal restart. */
  readonly arrival?: StartMode
  /** Throws if central must not run on this folded state. Called before each claim. */
  checkCluster?(view: StateView): void
  /** Called when this central loses leadership. The caller should then stop it. */
  onDeposed?(cause: unknown): void
}

/** The start mode that the next claim must record. */
export interface StartMode {
  readonly role: 'copied' | 'take-over' | undefined
  /** How the freeze of a takeover ends. Undefined if the takeover does not freeze the cluster. */
  readonly thaws?: 'automatically' | 'manually' | undefined
  /** Called once the claim is durable. `role` is undefined afterwards, also across restarts. */
  recorded(): Promise<void>
}

/** Opens a central's gossip membership. */
export interface GossipOpener {
  readonly preset: PresetName
  open(boot: MemberBoot): Promise<CentralMember>
}

/** What a gossip member needs to know about its central. */
export type MemberBoot = Omit<CentralMemberOptions, 'addresses' | 'preset' | 'sockets'>

/** Cleanup functions, which run in reverse order when the central closes. */
export type Closers = (() => Promise<void> | void)[]

/** Runs all closers in reverse order, even if some fail. Throws the first error at the end. */
export async function closeAll(closers: Closers): Promise<void> {
  const errors: unknown[] = []
  for (const closeOne of closers.splice(0).toReversed()) {
    try {
      await closeOne()
    } catch (thrown) {
      errors.push(thrown)
    }
  }
  if (errors.length > 0) throw errors[0]
}
