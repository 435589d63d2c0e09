import { KonorError, isKonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import type { CborValue } from '../../actors/vocabulary/canonical/cbor-value.ts'
import { contentOf, GitSource } from './git-source.ts'
import type { WantedApp } from './plan-pass.ts'
import type { KontaSettings, RepositorySettings } from './settings.ts'
import type { KontaState } from './state.ts'

/** An application, with where it comes from and what its group gives it. */
export interface LookedApp extends WantedApp {
  readonly source: GitSource
  readonly repository: string
  readonly group?: string
  /** Its problem is a host that does not answer. */
  readonly mayPass?: boolean
  readonly files?: Readonly<Record<string, string>>
}

export interface LookedRepository {
  readonly name: string
  readonly commit: string
  readonly source: GitSource
  readonly hooks?: string
  /** The group whose entry named the commit. */
  readonly group?: string
}

/** What all repositories want of this server. */
export interface Looked {
  readonly repositories: readonly LookedRepository[]
  readonly apps: readonly LookedApp[]
  /** Repositories that could not be read, and why. */
  readonly unread: ReadonlyMap<string, KonorError>
}

export interface LookOptions {
  readonly values?: GroupValues | undefined
  /** Names of applications that run here: a folder of such a name that lost its compose file was not removed. */
  readonly known: readonly string[]
}

/** Looks into every repository. One that cannot be read holds up no other. */
export async function lookAtRepositories(
  { repositories }: KontaSettings,
  dataDir: string,
  { values, known }: LookOptions,
): Promise<Looked> {
  const found: LookedRepository[] = []
  const apps = new Map<string, LookedApp>()
  const unread = new Map<string, KonorError>()
  for (const settings of repositories)
    try {
      const one = await look(settings, dataDir, { values, known })
      found.push(one.repository)
      for (const app of one.apps)
        apps.set(app.name, apps.has(app.name) ? twin(apps.get(app.name) ?? app) : app)
    } catch (thrown) {
      if (!isKonorError(thrown)) throw thrown
      unread.set(settings.name, thrown)
    }
  return { repositories: found, apps: [...apps.values()], unread }
}

async function look(settings: RepositorySettings, dataDir: string, { values, known }: LookOptions) {
  const { name, commitFrom } = settings
  const source = new GitSource(settings, dataDir)
  const commit = await source.fetch(commitFrom === undefined ? undefined : await commitIn(commitFrom, values))
  const checkout = await source.look(commit)
  const apps = await Promise.all(
    checkout.apps
      .filter(app => app.isPlain !== true || known.includes(app.name))
      .map(async ({ name: app, tree, group, problem, mayPass = false }): Promise<LookedApp> => {
        const common = { name: app, commit, source, repository: name }
        if (problem !== undefined) return { ...common, content: tree, problem, mayPass }
        if (group === undefined) return { ...common, content: tree }
        const given = filesOf(group, await values?.read(group))
        if ('problem' in given) return { ...common, ...given, group, content: tree }
        return { ...common, ...given, group, content: contentOf(tree, given.files) }
      }),
  )
  const { hooks } = checkout
  return {
    repository: {
      name,
      commit,
      source,
      ...(hooks === undefined ? {} : { hooks }),
      ...(commitFrom === undefined ? {} : { group: commitFrom.group }),
    },
    apps,
  }
}

/** What an application gets of its group, or why it gets nothing. */
function filesOf(group: string, reading: GroupReading | undefined) {
  if (reading === undefined) return { problem: `the local agent has no values for group ${group}` }
  try {
    return { files: reading.files() }
  } catch (thrown) {
    if (!isKonorError(thrown)) throw thrown
    return { problem: `cannot write the values of group ${group} to a file: ${thrown.message}` }
  }
}

/** The commit that a group's policy lets this server have. */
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

/** Two repositories that have an application of one name: neither wins, and what runs goes on. */
function twin(app: LookedApp): LookedApp {
  return { ...app, problem: `two repositories have an application named ${app.name}` }
}

/** What an application gets of a group of Konorkestra. */
export interface GroupReading {
  readonly values: Readonly<Record<string, CborValue>>
  /** The same as files, by their names in the folder of the application. Throws when a file cannot hold them. */
  files(): Readonly<Record<string, string>>
}

/** Why the values of a group, or the commit that it names, do not run here. */
export interface GroupProblem {
  readonly reason: string
  /** As when a Git host does not answer: it is tried again, and turns a change down only when its time is over. */
  readonly mayPass: boolean
}

/**
 * Groups of Konorkestra as the agent of this server serves them. Each pass reads what it needs and then says what came
 * of it: that is the acknowledgement on which the group's policy goes on, or back.
 */
export interface GroupValues {
  /** Undefined while the agent has nothing of the group, or is not there. */
  read(group: string): Promise<GroupReading | undefined>
  /**
   * The pass that read them has ended. `isAll`: every repository was read, so a group that no application asked for is
   * followed no more.
   */
  settled(problemOf: (group: string) => GroupProblem | undefined, isAll: boolean): void
  close(): Promise<void>
}

/** Groups whose values, or whose commit, do not run here, and why: their policy hears it. */
export function problemsOf(
  { repositories }: Pick<KontaSettings, 'repositories'>,
  looked: Looked,
  state: KontaState,
  isPatient: boolean,
): Map<string, GroupProblem> {
  const problems = new Map<string, GroupProblem>()
  for (const { name, repository, group, mayPass: isAway = false } of looked.apps) {
    const app = state.apps[name]
    const { state: now = 'blocked', reason = 'it was not checked', pausedAt } = app ?? {}
    // That somebody went back here, or works on it, is no word against what all others may have.
    if (now === 'healthy' || now === 'pinned' || pausedAt) continue
    const from = looked.repositories.find(one => one.name === repository)?.group
    const problem = {
      reason: `${name} is ${now}: ${reason}`,
      mayPass: isPatient && (isAway || Boolean(app?.again)),
    }
    for (const one of [group, from])
      // What is sure says more than what may pass.
      if (one !== undefined && problems.get(one)?.mayPass !== false) problems.set(one, problem)
  }
  for (const { name, commitFrom } of repositories) {
    const error = looked.unread.get(name)
    if (error === undefined || commitFrom === undefined) continue
    // Only where there is a next pass can it be over by then.
    const mayPass = isPatient && error.details['mayPass'] === true
    problems.set(commitFrom.group, { reason: error.message, mayPass })
  }
  return problems
}

type Repositories = Pick<KontaSettings, 'repositories'>

/** A mistyped path has other applications, or those of another server: that is no wish to remove ours. */
export function movedFrom({ places = {} }: KontaState, { repositories }: Repositories): readonly string[] {
  return repositories
    .filter(one => (places[one.name] ?? placeOf(one)) !== placeOf(one))
    .map(({ name }) => name)
}

/** A new place is remembered only when nothing is left of the one before: the pass after this one asks again. */
export function placesOf(
  { places = {}, apps }: KontaState,
  { repositories }: Repositories,
  looked: Pick<Looked, 'apps'>,
): Readonly<Record<string, string>> {
  const left = Object.entries(apps).filter(([app]) => looked.apps.every(({ name }) => name !== app))
  const kept = repositories.flatMap(one => {
    const isOpen = left.some(([, { repository = '' }]) => repository === one.name)
    const place = isOpen ? places[one.name] : placeOf(one)
    return place === undefined ? [] : [[one.name, place] as const]
  })
  return Object.fromEntries(kept)
}

function placeOf({ url, branch, path }: RepositorySettings): string {
  return [url, branch, path].join(' ')
}
