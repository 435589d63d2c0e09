import type { AccessMode } from '../../../actors/cluster/chart.ts'
import type { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import type { Condition } from '../../monitoring/health/watch-conditions.ts'
import type { AskProbe } from '../../monitoring/checks/probes/probe.ts'
import type { AskPrometheus } from '../../monitoring/checks/prometheus/prometheus.ts'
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
import type { HealthCheck } from './reads/health-view.ts'
import type { CentralAnalyticsOptions } from './open-analytics.ts'
import type { Evaluator } from '../../core/manifest/evaluation.ts'
import type { ServerRegistry } from './module.ts'

/** What a central is made of, and how it meets the world. */
export interface ComposeOptions {
  /** Open, and this central's alone to write; the caller closes it, after everything in `closers`. */
  readonly journal: Journal
  readonly keys: ClusterKeys
  /** The keys that seal values; left out: one that follows from `keys`. */
  readonly ring?: KeyRing
  /** The admin's key: only its digest enters the journal. */
  readonly apiKey: string
  readonly transport: LinkTransport
  /** Where agents are listened for, and what tokens tell them; the second defaults to what was bound. */
  readonly link: string
  readonly advertise?: string
  /** What tokens say instead, where other centrals can be reached, too. */
  addressesFor?(linkAddress: string): string
  readonly version: string
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  readonly faults: Faults
  /** Makes this central a member of gossip; without it links alone say which nodes are alive. */
  readonly gossip?: GossipDoor
  readonly registry: ServerRegistry
  /** As in `WritesContext`. */
  readonly readManifests?: ReadManifests
  /** Runs rules and schemas outside the main thread. Without it they run inline. */
  readonly evaluator?: Evaluator | undefined
  /** Where modules store files. A simulated central has none. */
  readonly dataDir?: string
  /** How the health of nodes is kept and told; left out: in memory, to nobody but readers. */
  readonly analytics?: CentralAnalyticsOptions
  /** What this central raises alerts for while it leads, beside what analytics finds. */
  readonly conditions?: readonly Condition[]
  /** Takes the spans of changes; left out: none are made. */
  readonly tracer?: Tracer | undefined
  /** Gets each audit entry. */
  readonly auditLog?: AuditLog | undefined
  /** Where the checks of policies ask; left out: nobody. */
  readonly askPrometheus?: AskPrometheus
  readonly askProbe?: AskProbe
  /** Puts others around the executors of steps, by kind; left out, they are as they are. */
  executors?(own: Readonly<Record<string, StepExecutor>>): Readonly<Record<string, StepExecutor>>
  /** Records between two checkpoints; default `CHECKPOINT_RECORDS`. */
  readonly checkpointRecords?: number
  /** Applies to the cluster while this central leads. */
  readonly access?: AccessMode | undefined
  /** As `CheckpointerOptions.keepHistoryMs`. */
  readonly keepHistoryMs?: number
  /** How long after the start no node is called suspect; default: the time that detection takes. */
  readonly accusesAfterMs?: number
  onAppended?(appended: Appended): void
  /** As `LeaderOptions.onRefused`. */
  onRefused?(cause: KonorError): void
  /** What else must hold for this central to be ready. */
  readonly healthChecks?: () => readonly HealthCheck[]
  /** Put between people's writes and the leader; left out: nothing. */
  leaderForPeople?(leader: SealingLeader): SealingLeader
  /** What its data directory or its operator says of this start; left out: it goes on as it was. */
  readonly arrival?: Arrival
  /** Called when the central cannot lead any more; it should end then. */
  onDeposed?(cause: unknown): void
}

/** What the next claim has to record. */
export interface Arrival {
  readonly role: 'copied' | 'take-over' | undefined
  /** The claim is durable: `role` is undefined from now on, also after a restart. */
  recorded(): Promise<void>
}

/** How a central becomes a member of gossip. */
export interface GossipDoor {
  readonly preset: PresetName
  open(boot: MemberBoot): Promise<CentralMember>
}

/** What a member of gossip has to know of the central that it is. */
export type MemberBoot = Omit<CentralMemberOptions, 'addresses' | 'preset' | 'sockets'>

/** What must be undone when the central closes, newest first. */
export type Closers = (() => Promise<void> | void)[]

/** Closes what was opened, the newest first. One that fails leaves no other open: its error is thrown at the end. */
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
