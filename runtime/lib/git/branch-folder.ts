import { createHash } from 'node:crypto'
import { partsOf } from './commit-files.ts'
import { GitCopy, type Remote, sourceError } from './git-copy.ts'

/** Commits that are fetched to find the one that changed a file. */
const HISTORY_COMMITS_MAX = 500
export const FOLDER_FILES_MAX = 1_000
/** Of a larger file the text is not read. */
const TEXT_BYTES_MAX = 2 * 1024 * 1024
const REF = 'refs/konor/branch'
const FILE = '100644'

/** The files `*.yaml` of the folder at one commit. */
export interface FolderAt {
  /** Undefined in an empty repository. */
  readonly head: string | undefined
  /** Name → the id of its content. */
  readonly files: ReadonlyMap<string, { readonly id: string; readonly sizeBytes: number }>
}

export interface Author {
  readonly name: string
  readonly email: string
}

/**
 * One folder of a branch, read and written in a bare copy. Nothing is ever checked out, so no link or attribute of
 * the repository can lead a write elsewhere.
 */
export class BranchFolder {
  readonly #copy: GitCopy
  readonly #remote: Remote
  readonly #folder: string

  constructor(copyFolder: string, remote: Remote, folder: string) {
    if (partsOf(folder).some(part => /^\.(\.|git)$/i.test(part)))
      throw sourceError(`${folder} is not a folder inside the repository`)
    this.#copy = new GitCopy(copyFolder, remote)
    this.#remote = remote
    this.#folder = folder
  }

  /** Fetches the newest commit of the branch. */
  async look(): Promise<FolderAt> {
    const { url, branch } = this.#remote
    await this.#copy.prepare()
    const newest = await this.#copy.newestIfAny()
    if (newest === undefined) {
      // Beside other branches, a missing one is more likely mistyped than wanted.
      if (!(await this.#copy.isEmpty())) throw this.#copy.noBranch()
      return { head: undefined, files: new Map() }
    }
    await this.#copy.prepare(newest)
    await this.#copy.fetch(url, `refs/heads/${branch}`, REF)
    const head = (await this.#copy.read(['rev-parse', '--verify', REF])).trim()
    let entries = await this.#list(head)
    for (const part of partsOf(this.#folder)) {
      const found = entries.find(({ name }) => name === part)
      if (found !== undefined && found.type !== 'tree')
        throw sourceError(`${part} of ${this.#folder} is a file, a link or a submodule: expected a folder`)
      entries = found === undefined ? [] : await this.#list(found.id)
    }
    const files = entries.filter(({ name }) => name.endsWith('.yaml'))
    const odd = files.find(({ type }) => type !== 'blob')
    if (odd !== undefined) throw sourceError(`${this.#folder}/${odd.name} is a folder: expected a file`)
    if (files.length > FOLDER_FILES_MAX)
      throw sourceError(`${this.#folder} has ${files.length} files: the limit is ${FOLDER_FILES_MAX}`)
    return { head, files: new Map(files.map(({ name, id, sizeBytes }) => [name, { id, sizeBytes }])) }
  }

  /** Empty for a file that is missing, or too large. */
  async text({ files }: FolderAt, name: string): Promise<string> {
    const file = files.get(name)
    return file && file.sizeBytes <= TEXT_BYTES_MAX ? this.#copy.read(['cat-file', 'blob', file.id]) : ''
  }

  /** Fetches the history behind the newest commit, which `lastChange` and `follows` read. */
  async deepen({ head }: FolderAt): Promise<void> {
    const { url, branch } = this.#remote
    if (head !== undefined) await this.#copy.fetch(url, `refs/heads/${branch}`, REF, HISTORY_COMMITS_MAX)
  }

  /** Of one file, or of all. Where the change is older than what was fetched, it is the oldest commit that was. */
  async lastChange({ head }: FolderAt, name?: string) {
    if (head === undefined) return undefined
    const files =
      name === undefined
        ? `:(glob)${this.#folder.replaceAll(/[*?[\]\\]/g, '\\$&')}/*.yaml`
        : `:(literal)${this.#folder}/${name}`
    const said = await this.#copy.read(['log', '-1', '--format=%H%n%P%n%an', head, '--', files])
    const [commit = '', parents, author = ''] = said.split('\n')
    return commit === '' ? undefined : { commit, author, isOldest: parents === '' }
  }

  async follows({ head }: FolderAt, commit: string): Promise<boolean> {
    return (
      head !== undefined && (await this.#copy.run(['merge-base', '--is-ancestor', commit, head])).code === 0
    )
  }

  /** Pushes one commit on top of `head`, in which these files have these texts; null removes one. */
  async push({ head }: FolderAt, texts: ReadonlyMap<string, string | null>, message: string, by: Author) {
    const copy = this.#copy
    const lines: string[] = []
    for (const [name, input] of texts) {
      const id = input === null ? undefined : await copy.read(['hash-object', '-w', '--stdin'], { input })
      lines.push(
        `${id ? `${FILE} ${id.trim()}` : `0 ${'0'.repeat(head?.length ?? 40)}`}\t${this.#folder}/${name}\0`,
      )
    }
    const tree = await copy.withIndex(async env => {
      await copy.read(['read-tree', head ?? '--empty'], { env })
      await copy.read(['update-index', '-z', '--index-info'], { env, input: lines.join('') })
      return (await copy.read(['write-tree'], { env })).trim()
    })
    const env = {
      GIT_AUTHOR_NAME: by.name,
      GIT_AUTHOR_EMAIL: by.email,
      GIT_COMMITTER_NAME: by.name,
      GIT_COMMITTER_EMAIL: by.email,
    }
    const parent = head === undefined ? [] : ['-p', head]
    const commit = (await copy.read(['commit-tree', tree, ...parent], { env, input: message })).trim()
    await copy.push(commit)
    return commit
  }

  async #list(tree: string) {
    return (await this.#copy.read(['ls-tree', '-l', '-z', tree])).split('\0').flatMap(line => {
      const [, type, id = '', size, name = ''] = /^\d+ (\w+) (\w+) +(\S+)\t(.+)$/s.exec(line) ?? []
      return type === undefined ? [] : [{ type, id, sizeBytes: Number(size) || 0, name }]
    })
  }
}

/** The id that a text has in the repository of that commit. */
export function idOfText({ head }: FolderAt, text: string): string {
  const hash = createHash(head?.length === 64 ? 'sha256' : 'sha1')
  return hash.update(`blob ${Buffer.byteLength(text)}\0${text}`).digest('hex')
}
