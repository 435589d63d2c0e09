import { posix } from 'node:path'
import { type CommitFiles, type Entry, LINK, partsOf, unfit } from '../lib/git/commit-files.ts'
import type { NamedPath } from './compose-paths.ts'
import type { GitCopy } from '../lib/git/git-copy.ts'
import { fetchLargeFiles } from './large-files.ts'
import { PLACEHOLDERS } from './own-folders.ts'

/** Holds the layout in the tree of a release that is more than the files of one folder. */
export const LAYOUT_FILE = '.konta-release.json'
/** Konta's data directory, from a release that is the folder of its application. */
const DATA_DIR = '../../..'
/** Links can make many files of few. */
const FILES_MAX = 1_000_000
/** Attributes by which Git writes a file otherwise than it stores it. */
const CONVERTS = /eol=crlf|\bident\b|working-tree-encoding/
const IS_CONVERTED = /\0(eol\0crlf|ident\0set|working-tree-encoding\0(?!unspecified|unset)[^\0]+)\0/

/** What is where in a release; all paths are from its root. */
export interface Layout {
  /** The folder of the application; empty where the release is that folder. */
  readonly app: string
  /** Where secrets are opened. A folder around the application has those of others, which stay closed. */
  readonly open: readonly string[]
  /** Folders in which a variable chooses. Their other secrets are left out, so that none is used unopened. */
  readonly choices?: readonly string[]
  /** The objects of Git LFS, by the paths of their pointers. */
  readonly large: Readonly<Record<string, string>>
}

export const PLAIN_LAYOUT: Layout = { app: '', open: [''], large: {} }

export interface TreeSource {
  readonly copy: GitCopy
  readonly files: CommitFiles
}

/**
 * The tree of Git that holds all that a folder needs: its submodules, what its links lead to elsewhere in the
 * repository, and the paths that its compose files name. For a folder that needs nothing else it is that folder's own
 * tree. With paths outside of it, all lies as it does in a clone, so that `../../common` means the same.
 */
export async function releaseTreeOf(
  source: TreeSource,
  path: string,
  folder: Entry,
  named: readonly NamedPath[] = [],
): Promise<string> {
  const { copy, files } = source
  if (folder.children?.has(LAYOUT_FILE) === true) throw unfit(`the name ${LAYOUT_FILE} is reserved for konta`)
  const own = new Gathered(files)
  await own.add('', folder)
  const around = await neededAround(files, path, named)
  const attributes = await attributesAbove(files, path)
  const isNested = around.length > 0 || (await isConverted(source, attributes, own.entries))
  const moved = named.find(one => isNested && isOfServer(path, one))
  if (moved !== undefined)
    throw unfit(
      `${fromFolder(path, moved.path)} is mounted together with other repository paths and would resolve to a different folder on the server: mount an absolute path`,
    )
  const all = isNested ? new Gathered(files) : own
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
      ![one.path, one.entry.path].some(place => holdsOthers(path, place, one.entry)),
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

/** What Git has of the named paths outside of the folder; build contexts first, as the others may lie in them. */
async function neededAround(files: CommitFiles, folder: string, named: readonly NamedPath[]) {
  const needed: (NamedPath & { readonly entry: Entry })[] = []
  for (const one of named) {
    const { path, use } = one
    const { place, entry, path: target } = await files.find(path)
    if (place === 'server' && (use !== 'mount' || !isWithin(folder, path)))
      throw unfit(`${path} links to ${target} on the server, and konta does not follow such links`)
    if (isWithin(folder, path) || place !== 'repository') continue
    if (isOfServer(folder, one)) {
      const written = fromFolder(folder, path)
      if (written === DATA_DIR || entry === undefined) continue
      throw unfit(
        `${written} is both in Git and in konta's data directory: mount an absolute path, or a link in the application's folder`,
      )
    }
    const closed = entry === undefined ? (await files.find(`${path}.age`)).entry : undefined
    if (closed !== undefined) needed.push({ path: `${path}.age`, use, entry: closed })
    const isEmpty = entry?.children && [...entry.children.keys()].every(name => PLACEHOLDERS.includes(name))
    if (entry !== undefined && isEmpty !== true) needed.push({ ...one, path: partsOf(path).join('/'), entry })
  }
  return needed.sort((a, b) => Number(b.use === 'context') - Number(a.use === 'context'))
}

/** Whether a mount means a folder of the server: konta's data directory, its `shared`, or one above the repository. */
function isOfServer(folder: string, { path, use }: NamedPath): boolean {
  const written = fromFolder(folder, path)
  return (
    use === 'mount' &&
    (isWithin('..', path) || written === DATA_DIR || isWithin(`${DATA_DIR}/shared`, written))
  )
}

/** A path from the root of the repository, as the application in `folder` writes it. */
function fromFolder(folder: string, path: string): string {
  if (isWithin('..', path)) return posix.join(...partsOf(folder).map(() => '..'), path)
  return posix.relative(`/${folder}`, `/${path}`)
}

/** Whether a place is a folder around the application, or that of another one beside it. */
function holdsOthers(folder: string, place: string, { children }: Entry): boolean {
  const isBeside = posix.dirname(place) === posix.dirname(folder)
  return children !== undefined && (place === '' || isWithin(place, folder) || isBeside)
}

async function attributesAbove(files: CommitFiles, path: string): Promise<ReadonlyMap<string, Entry>> {
  const found = new Map<string, Entry>()
  const parts = partsOf(path)
  for (const depth of parts.keys()) {
    const place = [...parts.slice(0, depth), '.gitattributes'].join('/')
    const { entry } = await files.find(place)
    const isFile = entry !== undefined && entry.children === undefined
    if (isFile && CONVERTS.test(await files.text(entry))) found.set(place, entry)
  }
  return found
}

/** Whether attributes of the folders above change one of these files. */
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
    const ask = ['check-attr', '--cached', '--stdin', '-z', 'eol', 'ident', 'working-tree-encoding']
    return IS_CONVERTED.test(await copy.read(ask, { env, input }))
  })
}

function isWithin(folder: string, path: string): boolean {
  return `${path}/`.startsWith(`${folder}/`)
}

/** Files by their places in a release. A link that leaves what was added gives way to what it leads to. */
class Gathered {
  readonly entries = new Map<string, Entry>()
  /** Whether they differ from the tree that Git has of the folder. */
  isChanged = false
  readonly #files: CommitFiles

  constructor(files: CommitFiles) {
    this.#files = files
  }

  /** `keepsLinks`: as Docker takes a build context. */
  add(place: string, entry: Entry, keepsLinks = false): Promise<void> {
    return this.#add(place, entry, keepsLinks ? [] : [entry.path])
  }

  /** `tops` are the folders that were added, or that links led to, on the way here. */
  async #add(place: string, given: Entry, tops: readonly string[]): Promise<void> {
    const entry = await this.#files.entered(given)
    if (entry !== given) this.isChanged = true
    if (entry.mode === LINK && (await this.#isReplaced(place, entry, tops))) return
    if (entry.children !== undefined) {
      for (const [name, child] of entry.children) await this.#add(posix.join(place, name), child, tops)
      return
    }
    if (this.entries.size >= FILES_MAX) throw unfit(`it has more than ${FILES_MAX} files`)
    // The order counts where a link and a folder get one place.
    this.entries.delete(place)
    this.entries.set(place, entry)
  }

  async #isReplaced(place: string, link: Entry, tops: readonly string[]): Promise<boolean> {
    const top = tops.at(-1)
    if (top === undefined) return false
    const from = posix.dirname(link.path)
    const found = await this.#files.find(posix.basename(link.path), from)
    // So is a link with an absolute path: it may be meant for a container, and konta never follows it.
    if (found.depth >= partsOf(top).length) return false
    const where = `the symbolic link ${link.path} points to ${await this.#files.text(link)}`
    if (found.place !== 'repository') throw unfit(`${where}, which is outside the repository`)
    const entry = found.entry ?? (await this.#files.find(`${found.path}.age`)).entry
    if (entry === undefined) throw unfit(`${where}, which is not in Git`)
    if (entry.path === '' || tops.some(one => isWithin(entry.path, one)))
      throw unfit(`${where}, which contains the link itself`)
    this.isChanged = true
    await this.#add(found.entry === undefined ? `${place}.age` : place, entry, [...tops, entry.path])
    return true
  }
}
