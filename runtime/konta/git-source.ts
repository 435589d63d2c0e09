import { createHash } from 'node:crypto'
import { chmod, copyFile, lstat, readFile, rm } from 'node:fs/promises'
import { join, posix, resolve } from 'node:path'
import { isKonorError } from '../../actors/domain/errors/konor-error.ts'
import { isName } from '../../actors/domain/names.ts'
import { CommitFiles, type Entry, LINK, SUBMODULE, appFailedError } from '../lib/git/commit-files.ts'
import { composeFilesOf } from './compose-call.ts'
import { findReferencedPaths } from './compose-paths.ts'
import { variablesIn } from './env-file.ts'
import { setModes } from './folder-files.ts'
import { GitMirror } from '../lib/git/git-mirror.ts'
import { sourceError } from '../lib/git/remote-failure.ts'
import { largeFileIn } from './large-files.ts'
import { LAYOUT_FILE, type Layout, PLAIN_LAYOUT, releaseTreeOf } from './release-tree.ts'
import { reasonOf } from '../lib/ports/node/run-command.ts'
import type { RepositorySettings } from './settings.ts'
import { findMisleadingSpace } from '../lib/text/no-break-spaces.ts'
import { withLineFeeds } from '../lib/text/line-feeds.ts'

/** The file in an application's folder that names the group whose values it uses. */
const GROUP_FILE = 'konor.yaml'
const SETTINGS_FILE = 'konta.yaml'
/** Compose's rule for project names. */
const APP_NAME = /^[a-z0-9][a-z0-9_-]{0,62}$/

/** An application as found in a commit. */
export interface FoundApp {
  readonly name: string
  /** The Git tree with all files of its release. */
  readonly tree: string
  /** The Konorkestra group whose values it uses, from its konor.yaml. */
  readonly group?: string
  /** A folder without a Compose file. It counts as an application only if it was one before. */
  readonly isPlain?: boolean
  /** Why it cannot run as written. */
  readonly problem?: string
  /** Whether the problem is an unreachable host, which may be transient. */
  readonly mayPass?: boolean
}

/** The applications and hooks of a commit. */
export interface Checkout {
  readonly commit: string
  readonly apps: readonly FoundApp[]
  /** The tree of the `hooks` folder, if there is one. */
  readonly hooks?: string
  /** The path of a settings file in the repository. Only the server's own settings count. */
  readonly ignoredSettings?: string | undefined
}

/**
 * A bare clone of the repository's newest commit. Nothing is ever checked out over existing files. Each release gets
 * its own content-addressed folder.
 */
export class GitSource {
  readonly #settings: RepositorySettings
  readonly #copy: GitMirror

  constructor(settings: RepositorySettings, dataDir: string) {
    this.#settings = settings
    const name = createHash('sha256').update(settings.url).digest('hex').slice(0, 16)
    this.#copy = new GitMirror(resolve(dataDir, 'repositories', `${name}.git`), settings)
  }

  /** Fetches the branch's newest commit, or the requested one. */
  fetch(requested?: string): Promise<string> {
    return this.#copy.mirror(requested)
  }

  async inspect(commit: string): Promise<Checkout> {
    const { path, url } = this.#settings
    const base = path === 'apps' || path.endsWith('/apps') ? path.slice(0, -5).replace(/\/$/, '') : path
    const files = await CommitFiles.of(this.#copy, url, commit)
    const [appsPath, hooksPath] = [posix.join(base, 'apps'), posix.join(base, 'hooks')]
    const entries = (await files.find(appsPath)).entry?.children
    // A mistyped path must not delete everything, so a missing folder is an error.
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
    const found = { commit, apps, ignoredSettings: await settingsFileIn(files, [base, '']) }
    if (hooks.entry?.children === undefined) return found
    return { ...found, hooks: await releaseTreeOf({ copy: this.#copy, files }, '', hooks.entry) }
  }

  async #app(files: CommitFiles, path: string, entry: Entry): Promise<FoundApp> {
    const name = posix.basename(path)
    try {
      const { entry: folder } = await files.find(path)
      if (folder === undefined)
        throw appFailedError(
          `it is a symbolic link to ${await files.text(entry)}, which is not in the repository`,
        )
      const read = (file: string) => readYamlFile(files, file)
      const variables = variablesIn(await readTextFile(files, `${path}/.env`))
      const names = [...(folder.children?.keys() ?? [])]
      const composeFiles = composeFilesOf(names, variables)
      if (composeFiles.length === 0)
        return { name, tree: await this.#treeOf(entry), isPlain: true, problem: 'it has no Compose file' }
      if (!APP_NAME.test(name))
        throw appFailedError('its folder name is not a valid project name: use a-z, 0-9, - and _')
      const named = await findReferencedPaths({ folder: path, files: composeFiles, variables, read })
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

  /** Returns a folder's tree, or the empty tree for any other entry. */
  async #treeOf(entry?: Entry): Promise<string> {
    return entry?.children === undefined ? this.#copy.treeOf([]) : entry.id
  }

  /** Diffs two releases. Without an earlier release, diffs against the empty tree. */
  async difference(before: string | undefined, after: string): Promise<string> {
    const from = before === undefined ? await this.#treeOf() : treeOf(before)
    const result = await this.#copy.run(['diff', '--no-color', '--no-ext-diff', from, treeOf(after)])
    if (result.code !== 0) throw sourceError(`cannot compare the releases: ${reasonOf(result)}`)
    return result.stdout
  }

  /** Writes a tree's files into an empty folder. */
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

async function settingsFileIn(files: CommitFiles, folders: readonly string[]): Promise<string | undefined> {
  for (const folder of folders)
    if ((await files.find(folder)).entry?.children?.has(SETTINGS_FILE))
      return posix.join(folder, SETTINGS_FILE)
  return undefined
}

async function readTextFile(files: CommitFiles, path: string): Promise<string> {
  const { entry } = await files.find(path)
  return entry === undefined || entry.children !== undefined ? '' : files.text(entry)
}

async function readYamlFile(files: CommitFiles, path: string): Promise<string> {
  const { Lexer } = await import('yaml')
  const text = withLineFeeds(await readTextFile(files, path))
  const space = findMisleadingSpace(text, Lexer)
  if (space !== undefined) throw appFailedError(`${path}:${space.line}: ${space.message}`)
  return text
}

async function groupIn(text: string): Promise<Pick<FoundApp, 'group' | 'problem'>> {
  const { parse } = await import('yaml')
  try {
    const { group } = parse(text) as { readonly group?: unknown }
    if (typeof group === 'string' && isName(group)) return { group }
  } catch {
    // Invalid YAML gets the same error as a missing group.
  }
  return { problem: `its ${GROUP_FILE} does not specify a group: expected "group: NAME"` }
}

/**
 * Returns an application's content ID: its Git tree plus a digest of its group's values. The same ID is the same
 * release, in any commit.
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

/** Returns a release's folder name: short enough to read, and long enough to be unique. */
export function folderNameOf(content: string): string {
  const [tree = '', values] = content.split('-')
  return values === undefined ? tree.slice(0, 16) : `${tree.slice(0, 16)}-${values}`
}
