import type { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import type { Caller } from '../../core/contract/caller.ts'
import type { Control } from '../../core/contract/control.ts'
import type { CentralView, HandOverView } from '../../core/contract/fleet-views.ts'
import type { IdentityProvider } from '../../core/identity/identity-provider.ts'
import type { Kind } from '../../core/kinds/kind.ts'
import type { AuditLog } from '../../lib/ports/audit-log.ts'
import type { Clock } from '../../lib/ports/clock.ts'
import type { Logger } from '../../lib/ports/logger.ts'
import type { Random } from '../../lib/ports/random.ts'
import type { Tracer } from '../../lib/tracing/tracer.ts'
import type { StreamLimits } from './event-stream.ts'
import type { Rehearsals } from '../../core/rehearsals/rehearsals.ts'
import type { PageFiles } from './page-files.ts'
import type { Metrics } from './metrics/create-metrics.ts'
import type { Sessions } from './sessions/sessions.ts'

/** What tells one environment from another at a glance. */
export interface Environment {
  readonly label: string
  /** As CSS has it: `crimson`, `#a02020`. */
  readonly colour?: string
}

/** The centrals of this cluster, as this one knows them. */
export interface Centrals {
  list(): readonly CentralView[]
  /** Where REST of those is that were ever heard of, also while they are away. */
  urls(): readonly string[]
  /** Whether writes are for this one. */
  leads(): boolean
  /** Where writes are passed on to; undefined while nobody is known to lead. */
  leaderUrl(): string | undefined
  /** A seal over some text that only a central of this cluster can make. */
  seal(text: string): string
  /** Why no central can write now, when that is known: better said at once than waited for. */
  refusal(): KonorError | undefined
  /** At the leader: gives the lead to the central `to`, or to any other one, and resolves when that one leads. */
  handOver(caller: Caller, to: string | undefined): Promise<HandOverView>
}

export interface ApiOptions {
  readonly environment?: Environment
  /** The path of `--public-url`, where it has one: `/konor`. */
  readonly publicPath?: string
  /** The provider that vouches for people; left out: API keys alone let in. */
  readonly identity?: IdentityProvider
  /** Takes the spans of writes; left out: none are made. */
  readonly tracer?: Tracer
  /** Gets denied requests and previews. */
  readonly auditLog?: AuditLog | undefined
  /** Lets HTTP without TLS leave the machine: for a network that is encrypted by other means. */
  readonly insecureHttp?: boolean
  readonly rateLimitPerSecond?: number
}

export interface ApiDependencies {
  readonly control: Control
  readonly logger: Logger
  readonly clock: Clock
  readonly random: Random
  readonly metrics: Metrics
  /** Left out: this central is the only one. */
  readonly centrals?: Centrals
  /** Left out: this central plays none. */
  readonly rehearsals?: Rehearsals
  readonly kinds: readonly Kind[]
  /** The inspector; left out: a line that tells how to build it. */
  readonly pages?: PageFiles
  /** Left out: sessions that end with this process. */
  readonly sessions?: Sessions
  readonly options: ApiOptions
}

/** What every route gets: the dependencies and what the server shares among requests. */
export interface ApiContext extends ApiDependencies {
  readonly pages: PageFiles
  readonly sessions: Sessions
  /** Aborted when the server closes: ends event streams and waits. */
  readonly closing: AbortSignal
  readonly streams: StreamLimits
}
