import { join } from 'node:path'
import type { ApiDependencies, ApiOptions } from '../api/api-context.ts'
import { createApi } from '../api/create-api.ts'
import type { Metrics } from '../api/metrics/create-metrics.ts'
import { readPageFiles } from '../api/page-files.ts'
import type { TlsFiles } from '../api/renew-certificate.ts'
import { EndedSessions } from '../api/sessions/ended-sessions.ts'
import { Sessions } from '../api/sessions/sessions.ts'
import type { Clock } from '../../lib/ports/clock.ts'
import type { Random } from '../../lib/ports/random.ts'
import type { Control } from '../../core/contract/control.ts'
import type { Leader } from '../../core/leader/leader.ts'
import type { PresetName } from '../../network/gossip/core/config.ts'
import { isGoverned } from '../../core/governance/access.ts'
import { userOf } from '../../core/governance/user.ts'
import { parseManifests } from '../../core/manifest/parse-manifests.ts'
import type { Logger } from '../../lib/ports/logger.ts'
import { Rehearsals } from '../../core/rehearsals/rehearsals.ts'
import type { Rehearser } from '../../core/rehearsals/rehearsal-outcome.ts'
import type { Closers } from './compose-options.ts'
import { readIfExists, writeSecret } from './keys/secret-file.ts'
import { newId } from './writes/writes-context.ts'
import { rehearsalSetup } from './reads/rehearsal-setup.ts'
import type { ServerRegistry } from './module.ts'
import type { Pacer } from '../../lib/pacer.ts'

const ENDED_FILE = 'ended-sessions'

/** The operator's REST settings, which are the same for every kind of central. */
export interface RestOptions extends ApiOptions {
  /** `host:port`. Port 0 picks a free port. */
  readonly http: string
  /** Runs rehearsals. Without it, central returns `KONOR_REHEARSAL_UNAVAILABLE`. */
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

/** The REST backend, which differs between kinds of central. */
export interface RestParts {
  readonly control: Control
  readonly metrics: Metrics
  readonly sessions: Sessions
  readonly tls: TlsFiles | undefined
  readonly pacer?: Pacer
  /** The state that rehearsals start from. Without it, rehearsals are unavailable. */
  readonly state?: Pick<Leader, 'view'>
  /** The other centrals of a shared journal. */
  readonly centrals?: NonNullable<ApiDependencies['centrals']>
}

export interface OpenRest {
  readonly url: string
  /** Closes REST ahead of its position in `closers`. Pending responses finish. */
  close(): Promise<void>
  /** Closes all connections at once. */
  disconnect(): void
}

/**
 * Opens REST and the inspector for a standalone central, a replica, or a central that is read-only because its disk is
 * full. Throws `KONOR_API_INSECURE_BIND` and `KONOR_API_LISTEN_FAILED`.
 */
export async function openRest(options: RestOptions, parts: RestParts, closers: Closers): Promise<OpenRest> {
  const { logger, clock, random, registry } = options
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
    options,
  })
  const close = (): Promise<void> => api.close()
  closers.push(close)
  return { url: await api.listen(options.http, tls), close, disconnect: () => api.disconnect() }
}

/**
 * Opens browser sessions that survive restarts. They are encrypted with a cluster secret, and ended sessions are
 * stored in a file.
 */
export function openSessions(
  dataDir: string,
  secret: Uint8Array,
  clock: Clock,
  random: Random,
  openEnded: (saved: string, save: (text: string) => Promise<void>) => EndedSessions = (saved, save) =>
    new EndedSessions(clock, saved, save),
): Sessions {
  const saved = Buffer.from(readIfExists(join(dataDir, ENDED_FILE)) ?? []).toString('utf8')
  const ended = openEnded(saved, text => writeSecret(dataDir, ENDED_FILE, Buffer.from(text)))
  return new Sessions({ secret, clock, random, ended })
}

/** Opens rehearsals. Each one models the cluster as the journal describes it when the rehearsal starts. */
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
    callerOf(principal) {
      const user = userOf(leader.view, principal)
      return isGoverned(leader.view) || user.isStrict ? user : { identity: '', isOperator: true }
    },
    async setupOf(sources, principal) {
      const documents = parseManifests(sources, registry.kinds, { deferChecks: true })
      const { diff } = await control.preview(sources, { principal, scopes: ['read'] }, { request: false })
      const scene = rehearsalSetup(leader.view, documents, diff)
      if (gossip === undefined) return scene
      const clusterNodes = leader.view.count('node') - leader.view.ended('node').length
      return { ...scene, topology: { ...scene.topology, gossip, clusterNodes } }
    },
  })
}
