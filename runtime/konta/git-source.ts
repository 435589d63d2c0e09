import { createHash } from 'node:crypto'
import { chmod, copyFile, lstat, readFile, rm } from 'node:fs/promises'
import { join, posix, resolve } from 'node:path'
import { isKonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import { isName } from '../../actors/vocabulary/names.ts'
import { CommitFiles, type Entry, LINK, SUBMODULE, unfit } from '../lib/git/commit-files.ts'
import { composeFilesOf } from './compose-call.ts'
import { pathsNamedBy } from './compose-paths.ts'
import { variablesIn } from './env-file.ts'
import { setModes } from './folder-files.ts'
import { GitCopy, sourceError } from '../lib/git/git-copy.ts'
import { largeFileIn } from './large-files.ts'
import { LAYOUT_FILE, type Layout, PLAIN_LAYOUT, releaseTreeOf } from './release-tree.ts'
import { reasonOf } from '../lib/ports/node/run-command.ts'
import type { RepositorySettings } from './settings.ts'

/** Says in the folder of an application whose values it runs with. */
const GROUP_FILE = 'konor.yaml'
/** As Compose names projects. */
const APP_NAME = /^[a-z0-9][a-z0-9_-]{0,62}$/

/** An application as a commit has it. */
export interface FoundApp {
  readonly name: string
  /** Holds all that its release is made of. */
  readonly tree: string
  /** The group of Konorkestra whose values it runs with, by its file konor.yaml. */
  readonly group?: string
  /** A folder without a compose file: an application only if it was one before. */
  readonly isPlain?: boolean
  /** Why it cannot be run as it is written. */
  readonly problem?: string
  /** The problem is a host that does not answer. */
  readonly mayPass?: boolean
}

/** Where a commit has its applications and its hooks. */
export interface Checkout {
  readonly commit: string
  readonly apps: readonly FoundApp[]
  /** The content of the folder `hooks`; undefined where there is none. */
  readonly hooks?: string
}

/**
 * The repository as a bare copy of its newest commit. Nothing is ever checked out over something else: a release is
 * written beside the others, and named by what is in it.
 */
export class GitSource {
  readonly #settings: RepositorySettings
  readonly #copy: GitCopy

  constructor(settings: RepositorySettings, dataDir: string) {
    this.#settings = settings
    const name = createHash('sha256').update(settings.url).digest('hex').slice(0, 16)
    this.#copy = new GitCopy(resolve(dataDir, 'repositories', `${name}.git`), settings)
  }

  /** The newest commit of the branch, or the one that is asked for. */
  fetch(asked?: string): Promise<string> {
    return this.#copy.mirror(asked)
  }

  async look(commit: string): Promise<Checkout> {
    const { path, url } = this.#settings
    const base = path === 'apps' || path.endsWith('/apps') ? path.slice(0, -5).replace(/\/$/, '') : path
    const files = await CommitFiles.of(this.#copy, url, commit)
    const [appsPath, hooksPath] = [posix.join(base, 'apps'), posix.join(base, 'hooks')]
    const entries = (await files.find(appsPath)).entry?.children
    // A mistyped path is no wish to delete everything: the pass sees no applications, and its guard speaks.
    if (entries === undefined)
      throw sourceError(`folder ${appsPath} not found at commit ${commit.slice(0, 12)}`)
    const apps: FoundApp[] = []
    for (const [name, entry] of entries) {
      const mayBeFolder = entry.children !== undefined || entry.mode === LINK || entry.mode === SUBMODULE
      if (mayBeFolder && !name.startsWith('.'))
        apps.push(await this.#app(files, `${appsPath}/${name}`, entry))
    }
    const hooks = await files.find(hooksPath)
    if (hooks.place !== 'repository')
      throw sourceError(`${hooksPath} is a symbolic link that points outside the repository`)
    if (hooks.entry?.children === undefined) return { commit, apps }
    return { commit, apps, hooks: await releaseTreeOf({ copy: this.#copy, files }, '', hooks.entry) }
  }

  async #app(files: CommitFiles, path: string, entry: Entry): Promise<FoundApp> {
    const name = posix.basename(path)
    try {
      const { entry: folder } = await files.find(path)
      if (folder === undefined)
        throw unfit(`it is a symbolic link to ${await files.text(entry)}, which is not in the repository`)
      const read = (file: string) => textOf(files, file)
      const variables = variablesIn(await read(`${path}/.env`))
      const names = [...(folder.children?.keys() ?? [])]
      const composeFiles = composeFilesOf(names, variables)
      if (composeFiles.length === 0)
        return { name, tree: await this.#treeOf(entry), isPlain: true, problem: 'it has no Compose file' }
      if (!APP_NAME.test(name))
        throw unfit('its folder name is not a valid project name: use a-z, 0-9, - and _')
      const named = await pathsNamedBy({ folder: path, files: composeFiles, variables, read })
      const own = { path: `${path}/.env`, use: 'read' } as const
      const tree = await releaseTreeOf({ copy: this.#copy, files }, path, folder, [own, ...named])
      if (!names.includes(GROUP_FILE)) return { name, tree }
      return { name, tree, ...(await groupIn(await read(`${path}/${GROUP_FILE}`))) }
    } catch (thrown) {
      if (!isKonorError(thrown) || thrown.code !== 'KONOR_APPS_FAILED') throw thrown
      const mayPass = thrown.details['mayPass'] === true
      return { name, tree: await this.#treeOf(entry), problem: thrown.message, mayPass }
    }
  }

  /** The tree of a folder; for anything else, the tree that holds nothing. */
  async #treeOf(entry?: Entry): Promise<string> {
    return entry?.children === undefined ? this.#copy.treeOf([]) : entry.id
  }

  /** What differs between two releases; all of it where there is none before. */
  async difference(before: string | undefined, after: string): Promise<string> {
    const from = before === undefined ? await this.#treeOf() : treeOf(before)
    const result = await this.#copy.run(['diff', '--no-color', '--no-ext-diff', from, treeOf(after)])
    if (result.code !== 0) throw sourceError(`cannot compare the releases: ${reasonOf(result)}`)
    return result.stdout
  }

  /** Writes what a tree holds into an empty folder. */
  async write(tree: string, folder: string): Promise<Layout> {
    await this.#copy.writeTree(tree, folder)
    const file = join(folder, LAYOUT_FILE)
    const hasLayout = (await lstat(file).catch(() => undefined)) !== undefined
    const layout = hasLayout ? (JSON.parse(await readFile(file, 'utf8')) as Layout) : PLAIN_LAYOUT
    await rm(file, { force: true })
    for (const [path, object] of Object.entries(layout.large)) {
      const { mode } = await lstat(join(folder, path))
      await rm(join(folder, path))
      await copyFile(largeFileIn(this.#copy, object), join(folder, path))
      await chmod(join(folder, path), mode)
    }
    await setModes(folder)
    return layout
  }
}

async function textOf(files: CommitFiles, path: string): Promise<string> {
  const { entry } = await files.find(path)
  return entry === undefined || entry.children !== undefined ? '' : files.text(entry)
}

async function groupIn(text: string): Promise<Pick<FoundApp, 'group' | 'problem'>> {
  const { parse } = await import('yaml')
  try {
    const { group } = parse(text) as { readonly group?: unknown }
    if (typeof group === 'string' && isName(group)) return { group }
  } catch {
    // The same is wrong with it: it names no group.
  }
  return { problem: `its ${GROUP_FILE} does not specify a group: expected "group: NAME"` }
}

/**
 * The name of what an application is made of: its tree in Git, and what its group gave it. The same name is the same
 * release, whatever commit it is in.
 */
export function contentOf(tree: string, files: Readonly<Record<string, string>> | undefined): string {
  if (files === undefined) return tree
  const digest = createHash('sha256')
    .update(JSON.stringify(Object.entries(files).sort(([a], [b]) => (a < b ? -1 : 1))))
    .digest('hex')
  return `${tree}-${digest.slice(0, 12)}`
}

export function treeOf(content: string): string {
  return content.split('-', 1)[0] ?? content
}

/** Its folder: short enough to read, long enough to be its own. */
export function folderNameOf(content: string): string {
  const [tree = '', values] = content.split('-')
  return values === undefined ? tree.slice(0, 16) : `${tree.slice(0, 16)}-${values}`
}
