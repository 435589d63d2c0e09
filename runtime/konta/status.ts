import { isKonorError } from '../../actors/domain/errors/konor-error.ts'
import type { AppReport } from '../network/links/protocol.ts'
import { Compose } from './compose.ts'
import { hasEarlierRelease } from './control-app.ts'
import { crashLoopOf } from './crash-loops.ts'
import { driftOf, reportedDriftOf } from './plan-pass.ts'
import type { ObservedContainer } from './observed-containers.ts'
import type { KontaSettings } from './settings.ts'
import type { AppState, KontaState, Release, RepositoryProblem } from './state.ts'
import { readState } from './state-file.ts'

/** A Git host must be unreachable for this long before it changes an application's state. */
const TRANSIENT_MS = 10 * 60_000

export interface KontaStatus {
  readonly commit: string | null
  readonly checkedAt: string | null
  readonly nextAt: string | null
  /** The repositories that are currently not synced, with the reasons. */
  readonly troubles: readonly (RepositoryProblem & { readonly repository: string })[]
  readonly apps: readonly AppReport[]
}

interface ContainerListing {
  readonly containers: readonly ObservedContainer[]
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
  const seen = await listContainers(state, containersOf)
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
        ...currentStateOf(name, app, seen, troubles[repository]),
        wanted: commits[repository] ?? commit,
        applied: runningCommitOf(app),
        ...(!hasEarlierRelease(app) && { noRollback: true }),
        services: seen.containers
          .filter(({ app }) => app === name)
          .map(({ service, health }) => ({ name: service, health })),
      }
    }),
  }
}

async function listContainers(
  { instance, apps }: KontaState,
  containersOf: (instance: string) => Promise<readonly ObservedContainer[]>,
): Promise<ContainerListing> {
  if (Object.keys(apps).length === 0) return { containers: [] }
  try {
    return { containers: await containersOf(instance) }
  } catch (thrown) {
    if (!isKonorError(thrown, 'KONOR_APPS_ENGINE')) throw thrown
    return { containers: [], problem: thrown.message }
  }
}

/** Reflects changes since the last sync immediately. */
function currentStateOf(
  name: string,
  { state, reason, good, pin, applied, pausedAt, crashes }: AppState,
  { containers, problem }: ContainerListing,
  repositoryProblem: RepositoryProblem | undefined,
): Pick<AppReport, 'state' | 'reason'> {
  if (pausedAt) return { state: 'blocked', reason: `paused since ${pausedAt}: run konta resume ${name}` }
  const current = pin ?? good
  const drift =
    problem ??
    (current === null
      ? undefined
      : (driftOf(name, current, containers) ??
        reportedDriftOf(name, current, containers) ??
        crashLoopOf(name, crashes, containers)))
  // The stored reason claims that the previous release runs again, which may no longer be true.
  if (state === 'failed' && applied !== null && drift !== undefined)
    return { state, reason: `${reason}; now ${drift}` }
  if (state !== 'healthy' && state !== 'pinned') return { state, reason }
  if (drift !== undefined) return { state: 'drifted', reason: drift }
  const notes = [pin === null && good?.leftovers, extraNetworkNote(name, current, containers)]
  if (repositoryProblem === undefined || state === 'pinned')
    return { state, reason: reason || notes.filter(Boolean).join('; ') }
  const isPersistent = Date.now() - Date.parse(repositoryProblem.since) > TRANSIENT_MS
  return {
    state: isPersistent ? 'blocked' : state,
    reason: `not synced since ${repositoryProblem.since}: ${repositoryProblem.reason}`,
  }
}

/** Some proxies connect containers to their own network. A repair would recreate those containers in every sync. */
function extraNetworkNote(
  app: string,
  release: Release | null,
  containers: readonly ObservedContainer[],
): string {
  for (const { service, networks } of containers.filter(one => one.app === app)) {
    const wanted = release?.traits?.[service]?.attached?.networks ?? []
    const extra = wanted.length === 0 ? undefined : networks.find(name => !wanted.includes(name))
    if (extra !== undefined)
      return `${service} is also on network ${extra}, which its Compose file does not list`
  }
  return ''
}

/** Returns the running commit instead of the requested one, because a rollback may still be in progress. */
function runningCommitOf({ applied, good, pin, history }: AppState): string | null {
  const releases = [pin, good, ...history.map(({ release }) => release)]
  return (releases.find(one => applied !== null && one?.content === applied) ?? good)?.commit ?? null
}
