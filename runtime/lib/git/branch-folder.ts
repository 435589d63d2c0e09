import { createHash } from 'node:crypto'
import { pathSegments } from './commit-files.ts'
import { GitMirror, HISTORY_COMMITS_MAX, type Remote } from './git-mirror.ts'
import { sourceError } from './remote-failure.ts'

export const FOLDER_FILES_MAX = 1_000
/** Larger files are not read. */
const TEXT_BYTES_MAX = 2 * 1024 * 1024
const REF = 'refs/konor/branch'
const OTHER_REF = 'refs/konor/other'
const FILE = '100644'

/** The folder's `*.yaml` files at one commit. */
export interface FolderSnapshot {
  /** Undefined in an empty repository. */
  readonly head: string | undefined
  /** Maps each file name to its blob. */
  readonly files: ReadonlyMap<string, { readonly id: string; readonly sizeBytes: number }>
}

export interface Author {
  readonly name: string
  readonly email: string
}

/**
 * Reads and writes one folder of a branch through a bare clone. It never checks out files, so a symlink or Git
 * attribute in the repository cannot redirect a write.
 */
export class BranchFolder {
  readonly #copy: GitMirror
  readonly #remote: Remote
  readonly #folder: string

  constructor(copyFolder: string, remote: Remote, folder: string) {
    if (pathSegments(folder).some(part => /^\.(\.|git)$/i.test(part)))
      throw sourceError(`${folder} is not a folder inside the repository`)
    this.#copy = new GitMirror(copyFolder, remote)
    this.#remote = remote
    this.#folder = folder
  }

  /** Fetches the branch head and lists the folder. */
  async fetchHead(): Promise<FolderSnapshot> {
    const { url, branch } = this.#remote
    await this.#copy.prepare()
    const newest = await this.#copy.newestIfAny()
    if (newest === undefined) {
      // If other branches exist, a missing branch is probably a typo.
      if ((await this.#copy.heads()).size > 0) throw this.#copy.noBranch()
      return { head: undefined, files: new Map() }
    }
    await this.#copy.prepare(newest)
    await this.#copy.fetch(url, `refs/heads/${branch}`, REF)
    return this.snapshotAt((await this.#copy.read(['rev-parse', '--verify', REF])).trim())
  }

  /** Lists the folder at a commit that the clone already has. */
  async snapshotAt(head: string): Promise<FolderSnapshot> {
    let entries = await this.#list(head)
    for (const part of pathSegments(this.#folder)) {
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

  /** Returns an empty string if the file is missing or too large. */
  async text({ files }: FolderSnapshot, name: string): Promise<string> {
    const file = files.get(name)
    return file && file.sizeBytes <= TEXT_BYTES_MAX ? this.#copy.read(['cat-file', 'blob', file.id]) : ''
  }

  /** Fetches the history that `lastChange` and `follows` need. */
  async deepen({ head }: FolderSnapshot): Promise<void> {
    const { url, branch } = this.#remote
    if (head !== undefined) await this.#copy.fetch(url, `refs/heads/${branch}`, REF, HISTORY_COMMITS_MAX)
  }

  /**
   * Returns the last commit that changed one file, or any file. If the change predates the fetched history, returns
   * the oldest fetched commit.
   */
  async lastChange({ head }: FolderSnapshot, name?: string) {
    if (head === undefined) return undefined
    const files =
      name === undefined
        ? `:(glob)${this.#folder.replaceAll(/[*?[\]\\]/g, '\\$&')}/*.yaml`
        : `:(literal)${this.#folder}/${name}`
    const output = await this.#copy.read(['log', '-1', '--format=%H%n%P%n%an', head, '--', files])
    const [commit = '', parents, author = ''] = output.split('\n')
    return commit === '' ? undefined : { commit, author, isOldest: parents === '' }
  }

  async follows({ head }: FolderSnapshot, commit: string): Promise<boolean> {
    return (
      head !== undefined && (await this.#copy.run(['merge-base', '--is-ancestor', commit, head])).code === 0
    )
  }

  /** Returns the head of a branch according to the remote, without a fetch. */
  async headOf(branch: string): Promise<string | undefined> {
    await this.#copy.prepare()
    return this.#copy.newestIfAny(branch)
  }

  /** Returns whether another branch, whose head is `tip`, has unmerged changes outside the folder. */
  async hasOtherWork(at: FolderSnapshot, branch: string, tip: string): Promise<boolean> {
    if (at.head === undefined) return true
    await this.deepen(at)
    await this.#copy.fetch(this.#remote.url, `refs/heads/${branch}`, OTHER_REF, HISTORY_COMMITS_MAX)
    const base = await this.#copy.run(['merge-base', at.head, tip])
    if (base.code !== 0) return true
    const changedSince = async (commit: string): Promise<readonly string[]> =>
      (await this.#copy.read(['diff-tree', '-r', '-z', '--name-only', commit, tip])).split('\0').slice(0, -1)
    // After a squash merge or a rebase, only the content shows that a change is merged.
    const differing = new Set(await changedSince(at.head))
    const changed = await changedSince(base.stdout.trim())
    return changed.some(path => differing.has(path) && !path.startsWith(`${this.#folder}/`))
  }

  /** Sets another branch to `commit`, or deletes it for null. Fails unless its head is `tip`. */
  replace(branch: string, commit: string | null, tip: string | undefined): Promise<void> {
    return this.#copy.replace(branch, commit, tip)
  }

  /** Pushes the result of `commit` to the branch. */
  async push(...args: Parameters<BranchFolder['commit']>): Promise<string> {
    const commit = await this.commit(...args)
    await this.#copy.push(commit)
    return commit
  }

  /** Creates one commit on top of `head` that sets these files to these texts. A null text deletes the file. */
  async commit(
    { head }: FolderSnapshot,
    texts: ReadonlyMap<string, string | null>,
    message: string,
    by: Author,
  ) {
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
    return (await copy.read(['commit-tree', tree, ...parent], { env, input: message })).trim()
  }

  async #list(tree: string) {
    return (await this.#copy.read(['ls-tree', '-l', '-z', tree])).split('\0').flatMap(line => {
      const [, type, id = '', size, name = ''] = /^\d+ (\w+) (\w+) +(\S+)\t(.+)$/s.exec(line) ?? []
      return type === undefined ? [] : [{ type, id, sizeBytes: Number(size) || 0, name }]
    })
  }
}

/** Returns the Git blob ID of a text, using the repository's hash algorithm. */
export function idOfText({ head }: FolderSnapshot, text: string): string {
  const hash = createHash(head?.length === 64 ? 'sha256' : 'sha1')
  return hash.update(`blob ${Buffer.byteLength(text)}\0${text}`).digest('hex')
}
