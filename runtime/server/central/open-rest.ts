import { join } from 'node:path'
import type { ApiDependencies, Environment } from '../api/api-context.ts'
import { createApi } from '../api/create-api.ts'
import type { Metrics } from '../api/metrics/create-metrics.ts'
import { readPageFiles } from '../api/page-files.ts'
import type { TlsFiles } from '../api/renew-certificate.ts'
import { EndedSessions } from '../api/sessions/ended-sessions.ts'
import { Sessions } from '../api/sessions/sessions.ts'
import type { AuditLog } from '../../lib/ports/audit-log.ts'
import type { Clock } from '../../lib/ports/clock.ts'
import type { Random } from '../../lib/ports/random.ts'
import type { Control } from '../../core/contract/control.ts'
import type { Leader } from '../../core/leader/leader.ts'
import type { PresetName } from '../../network/gossip/core/config.ts'
import type { IdentityProvider } from '../../core/identity/identity-provider.ts'
import { isGoverned } from '../../core/governance/access.ts'
import { personOf } from '../../core/governance/person.ts'
import { parseManifests } from '../../core/manifest/parse-manifests.ts'
import type { Logger } from '../../lib/ports/logger.ts'
import { Rehearsals } from '../../core/rehearsals/rehearsals.ts'
import type { Rehearser } from '../../core/rehearsals/rehearsal-outcome.ts'
import type { Tracer } from '../../lib/tracing/tracer.ts'
import type { Closers } from './compose-options.ts'
import { readIfThere, writeSecret } from './keys/secret-file.ts'
import { newId } from './writes/writes-context.ts'
import { rehearsalScene } from './reads/rehearsal-scene.ts'
import type { ServerRegistry } from './module.ts'

const ENDED_FILE = 'ended-sessions'

/** What the operator says of REST. It is the same for every kind of central. */
export interface RestOptions {
  /** `host:port`; port 0 takes a free one. */
  readonly http: string
  readonly insecureHttp?: boolean
  /** Signs people in; left out: API keys alone let in. */
  readonly identity?: IdentityProvider
  /** Takes the spans of changes; left out: none are made. */
  readonly tracer?: Tracer
  /** Gets audit entries, denied requests and previews. */
  readonly auditLog?: AuditLog | undefined
  /** How the inspector tells this environment from others. */
  readonly environment?: Environment
  /** The path below which people reach it behind a proxy. */
  readonly publicPath?: string
  /** Requests of one API key per second. */
  readonly rateLimitPerSecond?: number
  /** Plays rehearsals; without it this central answers `KONOR_REHEARSAL_UNAVAILABLE`. */
  readonly rehearser?: Rehearser
  readonly gossipPreset?: PresetName
  readonly registry: ServerRegistry
  /** A file that exports the modules' kinds as `KINDS`. Without it, large manifests are parsed on the main thread. */
  readonly kindsUrl?: URL
  readonly version: string
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
}

/** What stands behind REST, which differs between the kinds of central. */
export interface RestParts {
  readonly control: Control
  readonly metrics: Metrics
  readonly sessions: Sessions
  readonly tls: TlsFiles | undefined
  /** The state that rehearsals begin from; left out: none are played. */
  readonly state?: Pick<Leader, 'view'>
  /** The other centrals of a shared log. */
  readonly centrals?: NonNullable<ApiDependencies['centrals']>
}

export interface OpenRest {
  readonly url: string
  /** Closes REST before its turn in `closers` comes. Answers under way finish. */
  close(): Promise<void>
}

/**
 * Opens REST and the inspector: for a central alone, for one of several, and for one that only reads since its disk is
 * full. Throws `KONOR_API_INSECURE_BIND`, `KONOR_API_LISTEN_FAILED`.
 */
export async function openRest(options: RestOptions, parts: RestParts, closers: Closers): Promise<OpenRest> {
  const { logger, clock, random, registry } = options
  const { insecureHttp = false, environment, publicPath, identity, tracer, rateLimitPerSecond } = options
  const { state, tls, ...served } = parts
  const rehearsals = state && openRehearsals(options, state, parts.control)
  if (rehearsals !== undefined) closers.push(() => rehearsals.close())
  const api = await createApi({
    ...served,
    logger,
    clock,
    random,
    kinds: registry.kinds,
    pages: await readPageFiles(),
    ...(rehearsals === undefined ? {} : { rehearsals }),
    options: {
      insecureHttp,
      auditLog: options.auditLog,
      ...(environment === undefined ? {} : { environment }),
      ...(publicPath === undefined ? {} : { publicPath }),
      ...(identity === undefined ? {} : { identity }),
      ...(tracer === undefined ? {} : { tracer }),
      ...(rateLimitPerSecond === undefined ? {} : { rateLimitPerSecond }),
    },
  })
  const close = (): Promise<void> => api.close()
  closers.push(close)
  return { url: await api.listen(options.http, tls), close }
}

/** Sessions of browsers that outlive this process: sealed with what the cluster keeps, the ended ones in a file. */
export function openSessions(
  dataDir: string,
  secret: Uint8Array,
  clock: Clock,
  random: Random,
  openEnded: (saved: string, save: (text: string) => Promise<void>) => EndedSessions = (saved, save) =>
    new EndedSessions(clock, saved, save),
): Sessions {
  const saved = Buffer.from(readIfThere(join(dataDir, ENDED_FILE)) ?? []).toString('utf8')
  const ended = openEnded(saved, text => writeSecret(dataDir, ENDED_FILE, Buffer.from(text)))
  return new Sessions({ secret, clock, random, ended })
}

/**
 * The rehearsals of this central: the cluster that they play on is what its journal knows at their beginning.
 */
function openRehearsals(
  { rehearser, clock, random, logger, version, gossipPreset: gossip, registry }: RestOptions,
  leader: Pick<Leader, 'view'>,
  control: Control,
): Rehearsals | undefined {
  if (rehearser === undefined) return undefined
  return new Rehearsals({
    rehearser,
    clock,
    logger,
    version,
    newId: () => newId(clock, random),
    // Without access control all keys count as one caller.
    callerOf: principal =>
      isGoverned(leader.view) ? personOf(leader.view, principal) : { identity: '', isOperator: true },
    async sceneOf(sources, principal) {
      const documents = parseManifests(sources, registry.kinds, { deferChecks: true })
      const { diff } = await control.preview(sources, { principal, scopes: ['read'] })
      const scene = rehearsalScene(leader.view, documents, diff)
      return gossip === undefined ? scene : { ...scene, topology: { ...scene.topology, gossip } }
    },
  })
}
