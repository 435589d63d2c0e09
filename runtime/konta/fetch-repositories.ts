import { KonorError, isKonorError } from '../../actors/domain/errors/konor-error.ts'
import type { CborValue } from '../../actors/domain/canonical/cbor-value.ts'
import { contentOf, GitSource } from './git-source.ts'
import type { WantedApp } from './plan-pass.ts'
import type { KontaSettings, RepositorySettings } from './settings.ts'
import type { KontaState } from './state.ts'

/** An application with its source and the values from its group. */
export interface FetchedApp extends WantedApp {
  readonly source: GitSource
  readonly repository: string
  readonly group?: string
  /** Whether its problem is an unreachable host, which may be transient. */
  readonly mayPass?: boolean
  readonly files?: Readonly<Record<string, string>>
}

export interface FetchedRepository {
  readonly name: string
  readonly commit: string
  readonly source: GitSource
  readonly hooks?: string
  readonly ignoredSettings?: string | undefined
  /** The group whose entry selected the commit. */
  readonly group?: string
}

/** The desired state of this server, from all repositories. */
export interface Fetched {
  readonly repositories: readonly FetchedRepository[]
  readonly apps: readonly FetchedApp[]
  /** Repositories that could not be read, with their errors. */
  readonly unread: ReadonlyMap<string, KonorError>
}

export interface FetchOptions {
  readonly values?: GroupValues | undefined
  /**
   * Names of the applications on this server. If such a folder loses its Compose file, it does not count as removed.
   */
  readonly known: readonly string[]
}

/** Fetches and inspects every repository. An unreadable one does not block the others. */
export async function fetchRepositories(
  { repositories }: KontaSettings,
  dataDir: string,
  { values, known }: FetchOptions,
): Promise<Fetched> {
  const found: FetchedRepository[] = []
  const apps = new Map<string, FetchedApp>()
  const unread = new Map<string, KonorError>()
  for (const settings of repositories)
    try {
      const one = await fetchRepository(settings, dataDir, { values, known })
      found.push(one.repository)
      for (const app of one.apps)
        apps.set(app.name, apps.has(app.name) ? withNameConflict(apps.get(app.name) ?? app) : app)
    } catch (thrown) {
      if (!isKonorError(thrown)) throw thrown
      unread.set(settings.name, thrown)
    }
  return { repositories: found, apps: [...apps.values()], unread }
}

async function fetchRepository(
  settings: RepositorySettings,
  dataDir: string,
  { values, known }: FetchOptions,
) {
  const { name, commitFrom } = settings
  const source = new GitSource(settings, dataDir)
  const commit = await source.fetch(commitFrom === undefined ? undefined : await commitIn(commitFrom, values))
  const checkout = await source.inspect(commit)
  const apps = await Promise.all(
    checkout.apps
      .filter(app => app.isPlain !== true || known.includes(app.name))
      .map(async ({ name: app, tree, group, problem, mayPass = false }): Promise<FetchedApp> => {
        const common = { name: app, commit, source, repository: name }
        if (problem !== undefined) return { ...common, content: tree, problem, mayPass }
        if (group === undefined) return { ...common, content: tree }
        const given = filesOf(group, await values?.read(group))
        if ('problem' in given) return { ...common, ...given, group, content: tree }
        return { ...common, ...given, group, content: contentOf(tree, given.files) }
      }),
  )
  const { hooks, ignoredSettings } = checkout
  return {
    repository: {
      name,
      commit,
      source,
      ignoredSettings,
      ...(hooks === undefined ? {} : { hooks }),
      ...(commitFrom === undefined ? {} : { group: commitFrom.group }),
    },
    apps,
  }
}

/** Returns the files with a group's values, or why they are unavailable. */
function filesOf(group: string, reading: GroupReading | undefined) {
  if (reading === undefined) return { problem: `the local agent has no values for group ${group}` }
  try {
    return { files: reading.files() }
  } catch (thrown) {
    if (!isKonorError(thrown)) throw thrown
    return { problem: `cannot write the values of group ${group} to a file: ${thrown.message}` }
  }
}

/** Returns the commit that a group's policy has released to this server. */
async function commitIn(
  { group, key }: NonNullable<RepositorySettings['commitFrom']>,
  values: GroupValues | undefined,
): Promise<string> {
  const commit = (await values?.read(group))?.values[key]
  if (typeof commit === 'string' && /^[0-9a-f]{40,64}$/.test(commit)) return commit
  const found = commit === undefined ? 'does not exist' : 'is not a full commit hash'
  throw new KonorError(
    'KONOR_APPS_SOURCE',
    `the entry ${key} of group ${group}, which selects the commit to deploy, ${found}`,
  )
}

/** If two repositories have an application with the same name, neither wins and the running release stays. */
function withNameConflict(app: FetchedApp): FetchedApp {
  return { ...app, problem: `two repositories have an application named ${app.name}` }
}

/** The values that an application gets from a Konorkestra group. */
export interface GroupReading {
  readonly values: Readonly<Record<string, CborValue>>
  /** The values as files, by name in the application's folder. Throws if a format cannot represent them. */
  files(): Readonly<Record<string, string>>
}

/** Why a group's values, or the commit that it selects, do not run on this server. */
export interface GroupProblem {
  readonly reason: string
  /**
   * Whether the problem may be transient, such as an unreachable Git host. It is retried, and rejects a change only at
   * the deadline.
   */
  readonly mayPass: boolean
}

/**
 * The Konorkestra groups that the local agent serves. Each sync reads the values that it needs and then reports the
 * result. That report is the acknowledgement on which the group's policy advances or rolls back.
 */
export interface GroupValues {
  /** Returns undefined if the agent has no values for the group or is not running. */
  read(group: string): Promise<GroupReading | undefined>
  /**
   * Reports that a sync has finished. `isAll` means that every repository was read, so groups that no application uses
   * are no longer followed.
   */
  settled(problemOf: (group: string) => GroupProblem | undefined, isAll: boolean): void
  close(): Promise<void>
}

/** Returns the groups whose values or commit do not run on this server, with the reason for their policy. */
export function problemsOf(
  { repositories }: Pick<KontaSettings, 'repositories'>,
  fetched: Fetched,
  state: KontaState,
  willRetry: boolean,
): Map<string, GroupProblem> {
  const problems = new Map<string, GroupProblem>()
  for (const { name, repository, group, mayPass: isUnreachable = false } of fetched.apps) {
    const app = state.apps[name]
    const { state: now = 'blocked', reason = 'it was not checked', pausedAt } = app ?? {}
    // A local rollback or pause must not reject the change for all other servers.
    if (now === 'healthy' || now === 'pinned' || pausedAt) continue
    const from = fetched.repositories.find(one => one.name === repository)?.group
    const problem = {
      reason: `${name} is ${now}: ${reason}`,
      mayPass: willRetry && (isUnreachable || Boolean(app?.again)),
    }
    for (const one of [group, from])
      // A definite problem takes precedence over a transient one.
      if (one !== undefined && problems.get(one)?.mayPass !== false) problems.set(one, problem)
  }
  for (const { name, commitFrom } of repositories) {
    const error = fetched.unread.get(name)
    if (error === undefined || commitFrom === undefined) continue
    // A problem counts as transient only if there will be another sync.
    const mayPass = willRetry && error.details['mayPass'] === true
    problems.set(commitFrom.group, { reason: error.message, mayPass })
  }
  return problems
}

type Repositories = Pick<KontaSettings, 'repositories'>

/**
 * Returns the repositories whose location changed. A mistyped path has other applications, or another server's, and
 * must not cause ours to be removed.
 */
export function movedRepositories(
  { places = {} }: KontaState,
  { repositories }: Repositories,
): readonly string[] {
  return repositories
    .filter(one => (places[one.name] ?? locationOf(one)) !== locationOf(one))
    .map(({ name }) => name)
}

/** Stores a new location only when no application from the old one remains, so the next sync checks again. */
export function locationsToStore(
  { places = {}, apps }: KontaState,
  { repositories }: Repositories,
  fetched: Pick<Fetched, 'apps'>,
): Readonly<Record<string, string>> {
  const left = Object.entries(apps).filter(([app]) => fetched.apps.every(({ name }) => name !== app))
  const kept = repositories.flatMap(one => {
    const isOpen = left.some(([, { repository = '' }]) => repository === one.name)
    const location = isOpen ? places[one.name] : locationOf(one)
    return location === undefined ? [] : [[one.name, location] as const]
  })
  return Object.fromEntries(kept)
}

function locationOf({ url, branch, path }: RepositorySettings): string {
  return [url, branch, path].join(' ')
}
