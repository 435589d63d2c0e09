import { existsSync } from 'node:fs'
import { rm, utimes } from 'node:fs/promises'
import { join } from 'node:path'
import { isKonorError, KonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import type { GitCopy } from './git-copy.ts'
import { walk } from './folder-files.ts'

export const LINK = '120000'
export const SUBMODULE = '160000'
const FOLDER = '040000'
/** As many as Linux follows in one path. */
const LINKS_MAX = 40

/** The repository, or one of its submodules. */
export interface Module {
  readonly url: string
  readonly commit: string
  /** Its folder in the repository; empty for the repository itself. */
  readonly path: string
}

/** A file, folder, link or submodule. */
export interface Entry {
  readonly mode: string
  readonly id: string
  readonly sizeBytes: number
  /** Where it is, by a path without links. */
  readonly path: string
  readonly module: Module
  /** Of a folder. */
  readonly children?: Map<string, Entry>
}

/** Where a path leads. */
export interface Destination {
  /** `server`: by a link with an absolute path. `outside`: above the root of the repository. */
  readonly place: 'repository' | 'server' | 'outside'
  /** Undefined where Git has nothing. */
  readonly entry?: Entry | undefined
  readonly path: string
  /** The fewest folders below the root that the way had at any time: it tells which folders were left. */
  readonly depth: number
}

/** The files of a commit as a clone with its submodules has them. A submodule is fetched when a path leads into it. */
export class CommitFiles {
  readonly #copy: GitCopy
  readonly #root: Entry
  readonly #submodules = new Map<string, Entry>()
  readonly #texts = new Map<string, string>()

  private constructor(copy: GitCopy, root: Entry) {
    this.#copy = copy
    this.#root = root
  }

  static async of(copy: GitCopy, url: string, commit: string): Promise<CommitFiles> {
    return new CommitFiles(copy, await list(copy, { url, commit, path: '' }))
  }

  /** Follows `path` from the folder `from`, which has no links in its own path, as the system would. */
  async find(path: string, from = ''): Promise<Destination> {
    const way: (Entry | undefined)[] = [this.#root]
    const names: string[] = []
    const start = partsOf(from)
    const rest = [...start, ...partsOf(path)]
    let depth = start.length
    let links = 0
    for (let name = rest.shift(); name !== undefined; name = rest.shift()) {
      if (name === '..') {
        if (names.pop() === undefined) return { place: 'outside', path, depth: -1 }
        way.pop()
        depth = Math.min(depth, names.length)
        continue
      }
      const entry = way.at(-1)?.children?.get(name)
      if (entry?.mode !== LINK) {
        way.push(entry && (await this.entered(entry)))
        names.push(name)
        continue
      }
      if (++links > LINKS_MAX) throw unfit(`the link ${entry.path} leads in a circle`)
      const target = await this.text(entry)
      if (target.startsWith('/')) return { place: 'server', path: target, depth }
      rest.unshift(...partsOf(target))
    }
    return { place: 'repository', entry: way.at(-1), path: names.join('/'), depth }
  }

  /** Of a file; of a link, its target. */
  async text({ id }: Entry): Promise<string> {
    const text = this.#texts.get(id) ?? (await this.#copy.read(['cat-file', 'blob', id]))
    this.#texts.set(id, text)
    return text
  }

  /** A submodule as the folder that it stands for; anything else as it is. */
  async entered(entry: Entry): Promise<Entry> {
    if (entry.mode !== SUBMODULE) return entry
    const { id: commit, path } = entry
    const known = this.#submodules.get(path)
    if (known !== undefined) return known
    const url = await this.#urlOf(entry)
    try {
      if (!(await this.#copy.hasWhole(commit))) {
        const name = await this.#copy.read(['hash-object', '--stdin'], { input: path })
        await this.#copy.fetch(url, commit, `refs/submodules/${name.trim()}`)
      }
    } catch (thrown) {
      throw unfit(`the submodule ${path} cannot be fetched: ${(thrown as Error).message}`, thrown)
    }
    const folder = await list(this.#copy, { url, commit, path })
    this.#submodules.set(path, folder)
    return folder
  }

  async #urlOf({ path, module }: Entry): Promise<string> {
    const { stdout } = await this.#copy.run([
      'config',
      '-z',
      '--list',
      '--blob',
      `${module.commit}:.gitmodules`,
    ])
    const settings = new Map(stdout.split('\0').map(line => line.split('\n', 2) as [string, string]))
    const own = module.path === '' ? path : path.slice(module.path.length + 1)
    const [key = ''] = [...settings].find(([name, value]) => name.endsWith('.path') && value === own) ?? []
    const url = settings.get(key.replace(/path$/, 'url'))
    if (url === undefined) throw unfit(`${path} is a submodule, and .gitmodules has no address for it`)
    if (!/^\.\.?\//.test(url)) return url
    // As Git reads `../theme.git`: beside the repository, also where that is `host:name`.
    return partsOf(url).reduce(
      (base, part) =>
        part === '..' ? base.replace(/\/?[^/:]*$/, '') : `${base}${base.endsWith(':') ? '' : '/'}${part}`,
      module.url.replace(/\/+$/, ''),
    )
  }
}

async function list(copy: GitCopy, module: Module): Promise<Entry> {
  const id = (await copy.read(['rev-parse', `${module.commit}^{tree}`])).trim()
  const root: Entry = { mode: FOLDER, id, sizeBytes: 0, path: module.path, module, children: new Map() }
  const folders = new Map([['', root]])
  for (const line of (await copy.read(['ls-tree', '-r', '-t', '-l', '-z', id])).split('\0')) {
    const [, mode, id = '', size, own = ''] = /^(\d+) \w+ (\w+) +(\S+)\t(.+)$/s.exec(line) ?? []
    if (mode === undefined) continue
    const path = module.path === '' ? own : `${module.path}/${own}`
    const children = mode === FOLDER ? { children: new Map() } : {}
    const entry = { mode, id, sizeBytes: Number(size) || 0, path, module, ...children }
    const cut = own.lastIndexOf('/')
    folders.get(own.slice(0, Math.max(cut, 0)))?.children?.set(own.slice(cut + 1), entry)
    if (mode === FOLDER) folders.set(own, entry)
  }
  return root
}

export function partsOf(path: string): string[] {
  return path.split('/').filter(part => part !== '' && part !== '.')
}

/** Why one application cannot be made of a commit; the others go on. It may pass if its `cause` may. */
export function unfit(message: string, cause?: unknown): KonorError {
  const details = isKonorError(cause) ? cause.details : {}
  return new KonorError('KONOR_APPS_FAILED', message, { details })
}

/** The sizes that a pointer of Git LFS can have. */
const POINTER_BYTES = { min: 120, max: 1_023 }
/** A pointer in the output of `git cat-file --batch`. */
const POINTER =
  /^(\w+) blob \d+\nversion https:\/\/git-lfs\.github\.com\/spec\/v1\r?\n(?:ext-.*\n)*oid sha256:([0-9a-f]{64})\r?\n/gm
/** An object that no commit has needed for so long is removed when others are fetched; releases have copies. */
const UNUSED_MS = 7 * 24 * 3_600_000
/** Git LFS fetches the files of commits alone, and a commit needs an author. */
const AUTHOR = ['-c', 'user.name=konta', '-c', 'user.email=konta@localhost']

/** Fetches the files for which Git has only a pointer of Git LFS, and tells the object for each of their paths. */
export async function fetchLargeFiles(
  copy: GitCopy,
  files: ReadonlyMap<string, Entry>,
): Promise<Readonly<Record<string, string>>> {
  const small = [...files].filter(
    ([, { sizeBytes }]) => sizeBytes >= POINTER_BYTES.min && sizeBytes <= POINTER_BYTES.max,
  )
  if (small.length === 0) return {}
  const texts = await copy.read(['cat-file', '--batch'], {
    input: small.map(([, { id }]) => `${id}\n`).join(''),
  })
  const objects = new Map([...texts.matchAll(POINTER)].map(([, id, object]) => [id, object]))
  const large = small.flatMap(([path, entry]) => {
    const object = objects.get(entry.id)
    return object === undefined ? [] : [{ path, entry, object }]
  })
  const missing = () => large.filter(({ object }) => !existsSync(largeFileIn(copy, object)))
  const now = new Date()
  for (const { object } of large) await utimes(largeFileIn(copy, object), now, now).catch(() => undefined)
  if (missing().length > 0) await removeUnused(copy, now.getTime() - UNUSED_MS)
  for (const module of new Set(missing().map(({ entry }) => entry.module))) {
    const own = () => missing().flatMap(({ entry }) => (entry.module === module ? [entry] : []))
    const error = await fetchOf(copy, module, own())
    const [left] = own()
    if (left !== undefined)
      throw unfit(`${left.path} is in Git LFS, and cannot be fetched: ${error.message}`, error)
  }
  return Object.fromEntries(large.map(({ path, object }) => [path, object]))
}

async function removeUnused({ folder }: GitCopy, sinceMs: number): Promise<void> {
  const store = join(folder, 'lfs')
  if (!existsSync(store)) return
  for await (const [path, stats] of walk(store)) if (stats.isFile() && stats.mtimeMs < sinceMs) await rm(path)
}

/** Gives the error to tell if a file is missing afterwards. */
async function fetchOf(copy: GitCopy, { url, commit }: Module, pointers: readonly Entry[]): Promise<Error> {
  if ((await copy.run(['lfs', 'version'])).code !== 0) return unfit('install git-lfs on this server')
  const tree = await copy.treeOf(pointers.map(entry => [entry.id, entry] as const))
  const wanted = (await copy.read([...AUTHOR, 'commit-tree', '-m', 'large files', tree])).trim()
  const server = (await copy.run(['config', '--blob', `${commit}:.lfsconfig`, 'lfs.url'])).stdout.trim()
  const origin = url.startsWith('/') ? `file://${url}` : url
  const settings = [`remote.origin.url=${origin}`, 'lfs.storage=lfs']
  if (/^https?:/.test(server)) settings.push(`lfs.url=${server}`)
  const fetch = ['lfs', 'fetch', '--include=', '--exclude=', 'origin', wanted]
  return copy.remote(url, [...settings.flatMap(one => ['-c', one]), ...fetch]).then(
    () => unfit('its host did not send it'),
    (thrown: Error) => thrown,
  )
}

/** Where Git LFS keeps an object that it has fetched and checked. */
export function largeFileIn({ folder }: GitCopy, object: string): string {
  return join(folder, 'lfs', 'objects', object.slice(0, 2), object.slice(2, 4), object)
}
