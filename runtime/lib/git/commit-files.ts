import { isKonorError, KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { GitMirror } from './git-mirror.ts'

export const LINK = '120000'
export const SUBMODULE = '160000'
const FOLDER = '040000'
/** The same limit as Linux has for one path. */
const LINKS_MAX = 40

/** The repository or one of its submodules. */
export interface Module {
  readonly url: string
  readonly commit: string
  /** Path in the repository. Empty for the repository itself. */
  readonly path: string
}

/** A file, folder, symlink or submodule. */
export interface Entry {
  readonly mode: string
  readonly id: string
  readonly sizeBytes: number
  /** The path with symlinks resolved. */
  readonly path: string
  readonly module: Module
  /** Set for a folder. */
  readonly children?: Map<string, Entry>
}

/** The result of resolving a path. */
export interface Destination {
  /** `server`: a symlink has an absolute target. `outside`: the path escapes the repository root. */
  readonly place: 'repository' | 'server' | 'outside'
  /** Undefined if the path does not exist in Git. */
  readonly entry?: Entry | undefined
  readonly path: string
  /** The minimum depth below the root during resolution. It shows which folders the path escaped. */
  readonly depth: number
}

/** The files of a commit as a recursive clone would have them. Submodules are fetched on first access. */
export class CommitFiles {
  readonly #copy: GitMirror
  readonly #root: Entry
  readonly #submodules = new Map<string, Entry>()
  readonly #texts = new Map<string, string>()

  private constructor(copy: GitMirror, root: Entry) {
    this.#copy = copy
    this.#root = root
  }

  static async of(copy: GitMirror, url: string, commit: string): Promise<CommitFiles> {
    return new CommitFiles(copy, await list(copy, { url, commit, path: '' }))
  }

  /** Resolves `path` relative to the folder `from`, as the operating system would. `from` must not contain symlinks. */
  async find(path: string, from = ''): Promise<Destination> {
    const ancestors: (Entry | undefined)[] = [this.#root]
    const names: string[] = []
    const start = pathSegments(from)
    const rest = [...start, ...pathSegments(path)]
    let depth = start.length
    let links = 0
    for (let name = rest.shift(); name !== undefined; name = rest.shift()) {
      if (name === '..') {
        if (names.pop() === undefined) return { place: 'outside', path, depth: -1 }
        ancestors.pop()
        depth = Math.min(depth, names.length)
        continue
      }
      const entry = ancestors.at(-1)?.children?.get(name)
      if (entry?.mode !== LINK) {
        ancestors.push(entry && (await this.entered(entry)))
        names.push(name)
        continue
      }
      if (++links > LINKS_MAX) throw appFailedError(`the symbolic link ${entry.path} forms a loop`)
      const target = await this.text(entry)
      if (target.startsWith('/')) return { place: 'server', path: target, depth }
      rest.unshift(...pathSegments(target))
    }
    return { place: 'repository', entry: ancestors.at(-1), path: names.join('/'), depth }
  }

  /** Returns the content of a file or the target of a symlink. */
  async text({ id }: Entry): Promise<string> {
    const text = this.#texts.get(id) ?? (await this.#copy.read(['cat-file', 'blob', id]))
    this.#texts.set(id, text)
    return text
  }

  /** Resolves a submodule to its root folder. Returns any other entry unchanged. */
  async entered(entry: Entry): Promise<Entry> {
    if (entry.mode !== SUBMODULE) return entry
    const { id: commit, path } = entry
    const known = this.#submodules.get(path)
    if (known !== undefined) return known
    const url = await this.#urlOf(entry)
    try {
      if (!(await this.#copy.hasCompleteCommit(commit))) {
        const name = await this.#copy.read(['hash-object', '--stdin'], { input: path })
        await this.#copy.fetch(url, commit, `refs/submodules/${name.trim()}`)
      }
    } catch (thrown) {
      throw appFailedError(`cannot fetch the submodule ${path}: ${(thrown as Error).message}`, thrown)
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
    if (url === undefined) throw appFailedError(`the submodule ${path} has no URL in .gitmodules`)
    if (!/^\.\.?\//.test(url)) return url
    // Resolve a relative URL such as `../theme.git` as Git does, including against `host:name`.
    return pathSegments(url).reduce(
      (base, part) =>
        part === '..' ? base.replace(/\/?[^/:]*$/, '') : `${base}${base.endsWith(':') ? '' : '/'}${part}`,
      module.url.replace(/\/+$/, ''),
    )
  }
}

async function list(copy: GitMirror, module: Module): Promise<Entry> {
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

export function pathSegments(path: string): string[] {
  return path.split('/').filter(part => part !== '' && part !== '.')
}

/** Creates an error that fails one application without affecting the others. It is transient if `cause` is. */
export function appFailedError(message: string, cause?: unknown): KonorError {
  const details = isKonorError(cause) ? cause.details : {}
  return new KonorError('KONOR_APPS_FAILED', message, { details })
}
