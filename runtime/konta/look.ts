import { KonorError, isKonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import { contentOf } from './content.ts'
import { GitSource } from './git-source.ts'
import type { GroupReading, GroupValues } from './group-values.ts'
import type { WantedApp } from './plan-pass.ts'
import type { KontaSettings, RepositorySettings } from './settings.ts'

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
  if (reading === undefined) return { problem: `the agent here has no values of group ${group}` }
  try {
    return { files: reading.files() }
  } catch (thrown) {
    if (!isKonorError(thrown)) throw thrown
    return { problem: `the values of group ${group} fit into no file: ${thrown.message}` }
  }
}

/** The commit that a group's policy lets this server have. */
async function commitIn(
  { group, key }: NonNullable<RepositorySettings['commitFrom']>,
  values: GroupValues | undefined,
): Promise<string> {
  const commit = (await values?.read(group))?.values[key]
  if (typeof commit === 'string' && /^[0-9a-f]{40,64}$/.test(commit)) return commit
  const found = commit === undefined ? 'is not there' : 'is no whole commit'
  throw new KonorError(
    'KONOR_APPS_SOURCE',
    `the entry ${key} of group ${group}, which says what runs here, ${found}`,
  )
}

/** Two repositories that have an application of one name: neither wins, and what runs goes on. */
function twin(app: LookedApp): LookedApp {
  return { ...app, problem: `two repositories have an application ${app.name}` }
}
