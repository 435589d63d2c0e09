import { posix } from 'node:path'
import { type CommitFiles, type Entry, LINK, pathSegments, appFailedError } from '../lib/git/commit-files.ts'
import type { ReferencedPath } from './compose-paths.ts'
import type { GitMirror } from '../lib/git/git-mirror.ts'
import { isWithin } from './folder-files.ts'
import { fetchLargeFiles } from './large-files.ts'
import { PLACEHOLDERS } from './persistent-mounts.ts'

/** Stores the layout in the tree of a release that is more than one folder's files. */
export const LAYOUT_FILE = '.konta-release.json'
/** konta's data directory, relative to a release that is only the application's folder. */
const DATA_DIR = '../../..'
/** Symlinks can multiply the number of files. */
const FILES_MAX = 1_000_000
/** Attributes that make Git convert a file on checkout. */
const CONVERTING_ATTRIBUTES = /eol=crlf|\bident\b|working-tree-encoding/
const IS_CONVERTED = /\0(eol\0crlf|ident\0set|working-tree-encoding\0(?!unspecified|unset)[^\0]+)\0/

/** The layout of a release. All paths are relative to its root. */
export interface Layout {
  /** The application's folder. Empty if the release is that folder. */
  readonly app: string
  /** Paths whose secrets are decrypted. An enclosing folder has other applications' secrets, which stay encrypted. */
  readonly open: readonly string[]
  /**
   * Folders in which a variable selects a path. Their other secrets are dropped, so that none is used while still
   * encrypted.
   */
  readonly choices?: readonly string[]
  /** Git LFS object IDs, by the path of their pointer. */
  readonly large: Readonly<Record<string, string>>
}

export const PLAIN_LAYOUT: Layout = { app: '', open: [''], large: {} }

export interface TreeSource {
  readonly copy: GitMirror
  readonly files: CommitFiles
}

/**
 * Returns a Git tree with everything that a folder needs: its submodules, its symlink targets elsewhere in the
 * repository, and the paths that its Compose files reference. A self-contained folder yields its own tree. Otherwise
 * the tree has the layout of a clone, so that `../../common` resolves the same way.
 */
export async function releaseTreeOf(
  source: TreeSource,
  path: string,
  folder: Entry,
  named: readonly ReferencedPath[] = [],
): Promise<string> {
  const { copy, files } = source
  if (folder.children?.has(LAYOUT_FILE) === true)
    throw appFailedError(`the name ${LAYOUT_FILE} is reserved for konta`)
  const own = new ReleaseEntries(files)
  await own.add('', folder)
  const around = await referencedOutsidePaths(files, path, named)
  const attributes = await attributesAbove(files, path)
  const isNested = around.length > 0 || (await isConverted(source, attributes, own.entries))
  const moved = named.find(one => isNested && isServerPath(path, one))
  if (moved !== undefined)
    throw appFailedError(
      `${fromFolder(path, moved.path)} is mounted together with other repository paths and would resolve to a different folder on the server: mount an absolute path`,
    )
  const all = isNested ? new ReleaseEntries(files) : own
  if (isNested) {
    for (const [place, entry] of attributes) await all.add(place, entry)
    for (const one of around) await all.add(one.path, one.entry, one.use === 'context')
    await all.add(path, folder)
  }
  const large = await fetchLargeFiles(copy, all.entries)
  if (!isNested && Object.keys(large).length === 0)
    return own.isChanged ? copy.treeOf(own.entries) : folder.id
  const choices = around.filter(one => one.isChoice === true && one.use !== 'context').map(one => one.path)
  const opened = around.filter(
    one =>
      one.use !== 'context' &&
      !choices.includes(one.path) &&
      ![one.path, one.entry.path].some(place => containsOtherApps(path, place, one.entry)),
  )
  const open = [path, ...opened.map(one => one.path)]
  const layout: Layout = isNested
    ? { app: path, open, ...(choices.length === 0 ? {} : { choices }), large }
    : { ...PLAIN_LAYOUT, large }
  const id = await copy.read(['hash-object', '-w', '--stdin'], {
    input: `${JSON.stringify(layout, null, 2)}\n`,
  })
  return copy.treeOf([...all.entries, [LAYOUT_FILE, { mode: '100644', id: id.trim() }]])
}

/**
 * Returns the referenced paths outside the folder that exist in Git. Build contexts come first, because they may
 * contain the others.
 */
async function referencedOutsidePaths(files: CommitFiles, folder: string, named: readonly ReferencedPath[]) {
  const needed: (ReferencedPath & { readonly entry: Entry })[] = []
  for (const one of named) {
    const { path, use } = one
    const { place, entry, path: target } = await files.find(path)
    if (place === 'server' && (use !== 'mount' || !isWithin(folder, path)))
      throw appFailedError(`${path} links to ${target} on the server, and konta does not follow such links`)
    if (isWithin(folder, path) || place !== 'repository') continue
    if (isServerPath(folder, one)) {
      const written = fromFolder(folder, path)
      if (written === DATA_DIR || entry === undefined) continue
      throw appFailedError(
        `${written} is both in Git and in konta's data directory: mount an absolute path, or a link in the application's folder`,
      )
    }
    const closed = entry === undefined ? (await files.find(`${path}.age`)).entry : undefined
    if (closed !== undefined) needed.push({ path: `${path}.age`, use, entry: closed })
    const isEmpty = entry?.children && [...entry.children.keys()].every(name => PLACEHOLDERS.includes(name))
    if (entry !== undefined && isEmpty !== true)
      needed.push({ ...one, path: pathSegments(path).join('/'), entry })
  }
  return needed.sort((a, b) => Number(b.use === 'context') - Number(a.use === 'context'))
}

/**
 * Whether a mount refers to a server folder: konta's data directory, its `shared` folder, or a folder above the
 * repository.
 */
function isServerPath(folder: string, { path, use }: ReferencedPath): boolean {
  const written = fromFolder(folder, path)
  return (
    use === 'mount' &&
    (isWithin('..', path) || written === DATA_DIR || isWithin(`${DATA_DIR}/shared`, written))
  )
}

/** Converts a path from the repository root to a path relative to `folder`. */
function fromFolder(folder: string, path: string): string {
  if (isWithin('..', path)) return posix.join(...pathSegments(folder).map(() => '..'), path)
  return posix.relative(`/${folder}`, `/${path}`)
}

/** Whether a path is a folder that encloses the application, or a sibling application's folder. */
function containsOtherApps(folder: string, place: string, { children }: Entry): boolean {
  const isSibling = posix.dirname(place) === posix.dirname(folder)
  return children !== undefined && (place === '' || isWithin(place, folder) || isSibling)
}

async function attributesAbove(files: CommitFiles, path: string): Promise<ReadonlyMap<string, Entry>> {
  const found = new Map<string, Entry>()
  const parts = pathSegments(path)
  for (const depth of parts.keys()) {
    const place = [...parts.slice(0, depth), '.gitattributes'].join('/')
    const { entry } = await files.find(place)
    const isFile = entry !== undefined && entry.children === undefined
    if (isFile && CONVERTING_ATTRIBUTES.test(await files.text(entry))) found.set(place, entry)
  }
  return found
}

/** Whether the attributes of parent folders convert any of these files. */
async function isConverted(
  { copy }: TreeSource,
  attributes: ReadonlyMap<string, Entry>,
  entries: ReadonlyMap<string, Entry>,
): Promise<boolean> {
  if (attributes.size === 0) return false
  const tree = await copy.treeOf(attributes)
  const input = [...entries.values()].map(({ path }) => `${path}\0`).join('')
  return copy.withIndex(async env => {
    await copy.read(['read-tree', tree], { env })
    const args = ['check-attr', '--cached', '--stdin', '-z', 'eol', 'ident', 'working-tree-encoding']
    return IS_CONVERTED.test(await copy.read(args, { env, input }))
  })
}

/**
 * Collects files by their path in a release. A symlink that points outside the added folder is replaced by its target.
 */
class ReleaseEntries {
  readonly entries = new Map<string, Entry>()
  /** Whether the files differ from the folder's tree in Git. */
  isChanged = false
  readonly #files: CommitFiles

  constructor(files: CommitFiles) {
    this.#files = files
  }

  /** `keepsLinks` preserves symlinks, as Docker does in a build context. */
  add(place: string, entry: Entry, keepsLinks = false): Promise<void> {
    return this.#add(place, entry, keepsLinks ? [] : [entry.path])
  }

  /** `tops` are the added folders and symlink targets on the path to this entry. */
  async #add(place: string, given: Entry, tops: readonly string[]): Promise<void> {
    const entry = await this.#files.entered(given)
    if (entry !== given) this.isChanged = true
    if (entry.mode === LINK && (await this.#isReplaced(place, entry, tops))) return
    if (entry.children !== undefined) {
      for (const [name, child] of entry.children) await this.#add(posix.join(place, name), child, tops)
      return
    }
    if (this.entries.size >= FILES_MAX) throw appFailedError(`it has more than ${FILES_MAX} files`)
    // Order matters if a symlink and a folder have the same path.
    this.entries.delete(place)
    this.entries.set(place, entry)
  }

  async #isReplaced(place: string, link: Entry, tops: readonly string[]): Promise<boolean> {
    const top = tops.at(-1)
    if (top === undefined) return false
    const from = posix.dirname(link.path)
    const found = await this.#files.find(posix.basename(link.path), from)
    // A symlink with an absolute path is also retained. It may be meant for a container, and konta never follows it.
    if (found.depth >= pathSegments(top).length) return false
    const where = `the symbolic link ${link.path} points to ${await this.#files.text(link)}`
    if (found.place !== 'repository') throw appFailedError(`${where}, which is outside the repository`)
    const entry = found.entry ?? (await this.#files.find(`${found.path}.age`)).entry
    if (entry === undefined) throw appFailedError(`${where}, which is not in Git`)
    if (entry.path === '' || tops.some(one => isWithin(entry.path, one)))
      throw appFailedError(`${where}, which contains the link itself`)
    this.isChanged = true
    await this.#add(found.entry === undefined ? `${place}.age` : place, entry, [...tops, entry.path])
    return true
  }
}
