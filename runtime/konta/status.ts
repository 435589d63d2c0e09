import { isKonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import type { AppReport } from '../network/links/protocol.ts'
import { Compose } from './compose.ts'
import { driftOf } from './plan-pass.ts'
import type { SeenContainer } from './seen-containers.ts'
import type { KontaSettings } from './settings.ts'
import type { AppState, KontaState, Trouble } from './state.ts'
import { readState } from './state-file.ts'

/** A Git host must be unreachable for this long before it changes an application's state. */
const TRANSIENT_MS = 10 * 60_000

export interface KontaStatus {
  readonly commit: string | null
  readonly checkedAt: string | null
  readonly nextAt: string | null
  /** The repositories that are currently not synced, with the reasons. */
  readonly troubles: readonly (Trouble & { readonly repository: string })[]
  readonly apps: readonly AppReport[]
}

interface Seen {
  readonly containers: readonly SeenContainer[]
  /** Why the containers could not be listed. */
  readonly problem?: string
}

/** Combines the running containers with the stored state. */
export async function readStatus(
  dataDir: string,
  settings: Pick<KontaSettings, 'repositories' | 'intervalMs'>,
  containersOf = (instance: string) => new Compose(instance, dataDir).containers(),
): Promise<KontaStatus> {
  const state = await readState(dataDir)
  const { last_commit: commit, commits = {}, checkedAt, apps, troubles = {} } = state
  const seen = await seenBy(state, containersOf)
  const nextMs = checkedAt === null ? undefined : Date.parse(checkedAt) + settings.intervalMs
  return {
    commit,
    checkedAt,
    nextAt: nextMs === undefined ? null : new Date(nextMs).toISOString(),
    troubles: settings.repositories.flatMap(({ name }) =>
      troubles[name] === undefined ? [] : [{ repository: name, ...troubles[name] }],
    ),
    apps: Object.entries(apps).map(([name, app]) => {
      const { repository = '' } = app
      return {
        name,
        ...stateNow(name, app, seen, troubles[repository]),
        wanted: commits[repository] ?? commit,
        applied: commitThatRuns(app),
        services: seen.containers
          .filter(({ app }) => app === name)
          .map(({ service, health }) => ({ name: service, health })),
      }
    }),
  }
}

async function seenBy(
  { instance, apps }: KontaState,
  containersOf: (instance: string) => Promise<readonly SeenContainer[]>,
): Promise<Seen> {
  if (Object.keys(apps).length === 0) return { containers: [] }
  try {
    return { containers: await containersOf(instance) }
  } catch (thrown) {
    if (!isKonorError(thrown, 'KONOR_APPS_ENGINE')) throw thrown
    return { containers: [], problem: thrown.message }
  }
}

/** Reflects changes since the last sync immediately. */
function stateNow(
  name: string,
  { state, reason, good, pin, applied, pausedAt }: AppState,
  { containers, problem }: Seen,
  trouble: Trouble | undefined,
): Pick<AppReport, 'state' | 'reason'> {
  if (pausedAt) return { state: 'blocked', reason: `paused since ${pausedAt}: run konta resume ${name}` }
  const current = pin ?? good
  const drift = problem ?? (current === null ? undefined : driftOf(name, current, containers))
  // The stored reason claims that the previous release runs again, which may no longer be true.
  if (state === 'failed' && applied !== null && drift !== undefined)
    return { state, reason: `${reason}; now ${drift}` }
  if (state !== 'healthy' && state !== 'pinned') return { state, reason }
  if (drift !== undefined) return { state: 'drifted', reason: drift }
  if (trouble === undefined || state === 'pinned') return { state, reason }
  const isLasting = Date.now() - Date.parse(trouble.since) > TRANSIENT_MS
  return {
    state: isLasting ? 'blocked' : state,
    reason: `not synced since ${trouble.since}: ${trouble.reason}`,
  }
}

/** Returns the running commit instead of the requested one, because a rollback may still be in progress. */
function commitThatRuns({ applied, good, pin, history }: AppState): string | null {
  const releases = [pin, good, ...history.map(({ release }) => release)]
  return (releases.find(one => applied !== null && one?.content === applied) ?? good)?.commit ?? null
}
