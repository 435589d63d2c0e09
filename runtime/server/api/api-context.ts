import type { KonorError } from '../../../actors/domain/errors/konor-error.ts'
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
import type { Pacer } from '../../lib/pacer.ts'

/** Why a request was never sent. */
export interface UnsentReason {
  readonly leaderUrl: string
  readonly code: string
  readonly reason: string
}

/** Visually distinguishes one environment from another. */
export interface Environment {
  readonly label: string
  /** A CSS color, such as `crimson` or `#a02020`. */
  readonly colour?: string
}

/** This central's view of the cluster's centrals. */
export interface Centrals {
  list(): readonly CentralView[]
  /** Returns the REST URLs of all centrals seen so far, including unreachable ones. */
  urls(): readonly string[]
  /** Whether this central is the leader. */
  isLeader(): boolean
  /** Returns the URL for forwarded writes, or undefined if no leader is known. */
  leaderUrl(): string | undefined
  /** Signs text so that only a central of this cluster can produce the signature. */
  seal(text: string): string
  /** Returns the reason why no central can write now, if known, so that writes can fail fast. */
  refusal(): KonorError | undefined
  /** Returns why this follower cannot reach the leader, if its probes have failed for several seconds. */
  whyLeaderUnreachable(): UnsentReason | undefined
  /** Whether a shutdown has stopped waiting for pending requests. */
  isAbandoned(): boolean
  /** Returns for how long this central may have lacked changes, or undefined if it is current. */
  staleMs(): number | undefined
  /** Hands over to `to`, or to any other central, and resolves when that central leads. */
  handOver(caller: Caller, to: string | undefined): Promise<HandOverView>
}

export interface ApiOptions {
  /** How the inspector labels this environment. */
  readonly environment?: Environment
  /** The path of `--public-url`, if any, such as `/konor`. */
  readonly publicPath?: string
  /** The origins whose pages may call the API, such as `https://portal.example`. */
  readonly corsOrigins?: readonly string[]
  /** Authenticates users. If omitted, only API keys are accepted. */
  readonly identity?: IdentityProvider
  /** Receives the spans of writes and changes. If omitted, tracing is off. */
  readonly tracer?: Tracer
  /** Receives audit entries, denied requests and previews. */
  readonly auditLog?: AuditLog | undefined
  /** Allows plain HTTP on non-loopback addresses, for networks that are encrypted by other means. */
  readonly insecureHttp?: boolean
  /** The rate limit per API key. */
  readonly rateLimitPerSecond?: number
}

export interface ApiDependencies {
  readonly control: Control
  readonly logger: Logger
  readonly clock: Clock
  readonly random: Random
  readonly metrics: Metrics
  /** Omitted for a single central. */
  readonly centrals?: Centrals
  /** Omitted if this central runs no rehearsals. */
  readonly rehearsals?: Rehearsals
  readonly kinds: readonly Kind[]
  /** The inspector's files. If omitted, central serves a line that explains how to build it. */
  readonly pages?: PageFiles
  /** Defaults to sessions that end with this process. */
  readonly sessions?: Sessions
  /** The pacer that the leader stops for a mitigation. Defaults to one that never stops. */
  readonly pacer?: Pacer
  readonly options: ApiOptions
}

/** The dependencies and shared server state that every route receives. */
export interface ApiContext extends ApiDependencies {
  readonly pages: PageFiles
  readonly sessions: Sessions
  /** Aborted when the server closes, which ends event streams and waits. */
  readonly closing: AbortSignal
  readonly streams: StreamLimits
  readonly pacer: Pacer
}
