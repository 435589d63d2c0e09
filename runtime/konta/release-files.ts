// Distinguishes Git's files in a release from those that a container wrote, and moves the latter to another release.

import type { Stats } from 'node:fs'
import {
  chmod,
  chown,
  copyFile,
  lstat,
  mkdir,
  mkdtemp,
  readdir,
  readFile,
  realpath,
  rename,
  utimes,
} from 'node:fs/promises'
import { basename, dirname, join, relative } from 'node:path'
import { digestOf, isWithin, LIST, markOf } from './folder-files.ts'
import { originOf } from './releases.ts'

/** The suffix of an embedded database's log. A log corrupts any other version of the database. */
const DATABASE_LOG = /(?<=[^/])(-wal|-shm|-journal|\.wal)$/

/** A file or folder from Git in a release. */
export interface ReleasePath {
  /** The release's root folder. */
  readonly root: string
  /** The application's folder in the release. */
  readonly folder: string
  readonly path: string
  /** Git's files as konta wrote them, relative to `path`. An older konta stored no digests. */
  readonly files: ReadonlyMap<string, { readonly mark: string; readonly digest: string | undefined }>
  /** The files that konta maintains from the server's shared folder, relative to `path`. */
  readonly managed: readonly string[]
}

/** What a deployment does with the written files of one mount. All names are relative to the mount. */
export interface Transfer {
  readonly from: ReleasePath
  readonly to: ReleasePath
  /** Files and folders that are not from Git. They are moved. */
  readonly added: readonly string[]
  /** Files from Git that only the container changed. They are copied. */
  readonly edited: readonly string[]
  /** Files that both the container and a commit changed. The commit wins. */
  readonly replaced: readonly string[]
  /** Written files that Git also has, without evidence that a commit was meant to replace them. */
  readonly conflicts: readonly string[]
}

/** Returns undefined if the source is missing or is not in a release. */
export async function releasePathOf(dataDir: string, source: string): Promise<ReleasePath | undefined> {
  const releases = join(dataDir, 'releases')
  const path = isWithin(releases, source) ? await realpath(source).catch(() => '') : ''
  if (!isWithin(releases, path)) return undefined
  const [app = '', name = ''] = relative(releases, path).split('/')
  const root = join(releases, app, name)
  if ((await statsOf(`${root}${LIST}`)) === undefined) return undefined
  const marks = JSON.parse(await readFile(`${root}${LIST}`, 'utf8')) as Record<string, string>
  const origin = await originOf(root)
  const folder = join(root, origin.app)
  const inside = (file: string) => (isWithin(path, file) ? [relative(path, file)] : [])
  const managed = ['.env', ...Object.keys(origin.linked ?? {})].flatMap(file => inside(join(folder, file)))
  const files = Object.entries(marks).flatMap(([file, mark]) =>
    inside(join(root, file)).map(own => [own, { mark, digest: origin.digests?.[file] }] as const),
  )
  return { root, folder, path, managed, files: new Map(files.filter(([own]) => !managed.includes(own))) }
}

/** Whether a container may keep `old` in place of `next`. Changes on disk count only if it cannot have made them. */
export async function hasSameFiles(
  old: ReleasePath,
  next: ReleasePath,
  isWritable: boolean,
): Promise<boolean> {
  if (old.files.size !== next.files.size) return false
  for (const name of next.managed) if (!(await isSameOnDisk(old, next, name))) return false
  for (const name of next.files.keys()) {
    const digest = await gitDigestOf(old, name)
    if (digest === undefined || digest !== (await gitDigestOf(next, name))) return false
    if (!isWritable && !(await isPristine(old, name))) return false
  }
  return true
}

/** Lists the files and the topmost folders that were added or changed after konta wrote the release. */
export async function writtenNames(place: ReleasePath): Promise<readonly string[]> {
  return namesWrittenIn(place, foldersOf(place), '')
}

async function namesWrittenIn(
  place: ReleasePath,
  folders: ReadonlySet<string>,
  name: string,
): Promise<string[]> {
  if (place.managed.includes(name) || (await isPristine(place, name))) return []
  if (!folders.has(name) || !(await lstat(join(place.path, name))).isDirectory()) return [name]
  const found: string[][] = []
  for (const child of await readdir(join(place.path, name)))
    found.push(await namesWrittenIn(place, folders, join(name, child)))
  return found.flat()
}

export async function planTransfer(from: ReleasePath, to: ReleasePath): Promise<Transfer> {
  const folders = foldersOf(to)
  const kindOf = async (name: string) => {
    const [before, after] = [from.files.get(name), to.files.get(name)]
    if (folders.has(name) || to.managed.includes(name)) return 'conflicts'
    const isFile = (await statsOf(join(from.path, name)))?.isFile() === true
    if (after === undefined) {
      for (let parent = name; parent !== ''; parent = parentOf(parent))
        if (to.files.has(parentOf(parent))) return 'conflicts'
      const database = name.replace(DATABASE_LOG, '')
      const isReplaced =
        to.files.has(database) &&
        (await gitDigestOf(from, database)) !== (await gitDigestOf(to, database)) &&
        !(await isSameOnDisk(from, to, database))
      if (isFile && isReplaced) return 'replaced'
      return before !== undefined && isFile ? 'edited' : 'added'
    }
    if (await isSameOnDisk(from, to, name)) return undefined
    if (before?.digest === undefined || !isFile) return 'conflicts'
    return before.digest === (await gitDigestOf(to, name)) ? 'edited' : 'replaced'
  }
  const names: Record<Exclude<keyof Transfer, 'from' | 'to'>, string[]> = {
    added: [],
    edited: [],
    replaced: [],
    conflicts: [],
  }
  for (const name of await namesWrittenIn(from, new Set([...foldersOf(from), ...folders]), '')) {
    const digest = from.files.get(name)?.digest
    if (digest !== undefined && digest === (await digestOf(join(from.path, name)))) continue
    const kind = await kindOf(name)
    if (kind !== undefined) names[kind].push(name)
  }
  return { from, to, ...names }
}

/**
 * Each name arrives by an atomic rename, so a new plan completes an interrupted transfer. No container may use the
 * files. Returns the new paths of the files that were in the way.
 */
export async function transferFiles({ from, to, added, edited }: Transfer): Promise<readonly string[]> {
  const displaced: string[] = []
  const makeFolder = async (name: string): Promise<void> => {
    if (name !== '') await makeFolder(parentOf(name))
    const folder = join(to.path, name)
    // A symlink that a container left must not redirect the files.
    if ((await statsOf(folder))?.isDirectory() === false) displaced.push(...(await setAside(to, name)))
    await mkdir(folder, { recursive: true })
    await copyAccess(join(from.path, name), folder)
  }
  if (added.length + edited.length > 0) await copyGitAccess(from, to)
  for (const name of [...added, ...edited]) {
    if (name !== '') await makeFolder(parentOf(name))
    const source = join(from.path, name)
    const moved = edited.includes(name) ? `${to.root}.copy` : source
    if (moved !== source) {
      // After an interrupted deployment, the new container may already have changed its copy.
      const copy = (await isPristine(to, name)) ? undefined : await statsOf(join(to.path, name))
      const { atime, mtime } = await lstat(source)
      if (copy !== undefined && copy.mtime > mtime) continue
      await copyFile(source, moved)
      await utimes(moved, atime, mtime)
      await copyAccess(source, moved)
    }
    if (!(await isPristine(to, name))) displaced.push(...(await setAside(to, name)))
    await rename(moved, join(to.path, name))
  }
  return displaced
}

/** Returns a path that this user could not transfer with its owner. */
export async function immovablePath(
  { from, added, edited }: Transfer,
  user: number,
): Promise<string | undefined> {
  if (user === 0) return undefined
  const copied = new Set(edited)
  for (const file of [...added, ...edited])
    for (let name = file; name !== ''; name = parentOf(name)) copied.add(parentOf(name))
  for (const name of [...added, ...copied]) {
    const stats = await statsOf(join(from.path, name))
    if (stats === undefined || stats.uid === user) continue
    // To rename a folder, the user must be able to write to it.
    if (copied.has(name) || (stats.isDirectory() && (stats.mode & 0o002) === 0)) return join(from.path, name)
  }
  return undefined
}

/** An entrypoint that finds its folder initialized does not set the owners in it again. Git decides a file's mode. */
async function copyGitAccess(from: ReleasePath, to: ReleasePath): Promise<void> {
  for (const name of [...foldersOf(to), ...to.files.keys()]) {
    const [source, target] = [join(from.path, name), join(to.path, name)]
    const [old, next] = [await statsOf(source), await statsOf(target)]
    // A symlink must not redirect the change.
    if (old === undefined || next === undefined || (await realpath(target).catch(() => '')) !== target)
      continue
    try {
      if (old.isDirectory() && next.isDirectory()) await copyAccess(source, target)
      if (old.isFile() && (await isPristine(to, name))) await chown(target, old.uid, old.gid)
    } catch (thrown) {
      // Only root can change an owner, and no written file depends on these paths.
      if ((thrown as NodeJS.ErrnoException).code !== 'EPERM') throw thrown
    }
  }
}

/** Preserves what a container wrote when this release last ran. */
async function setAside({ root, path }: ReleasePath, name: string): Promise<readonly string[]> {
  const file = join(path, name)
  if ((await statsOf(file)) === undefined) return []
  const kept = join(await mkdtemp(`${root}.replaced-`), basename(file))
  await rename(file, kept)
  return [kept]
}

async function copyAccess(source: string, target: string): Promise<void> {
  const { uid, gid, mode } = await lstat(source)
  await chown(target, uid, gid)
  await chmod(target, mode & 0o3777)
}

function foldersOf({ files, managed }: ReleasePath): ReadonlySet<string> {
  const folders = new Set<string>()
  for (const file of [...files.keys(), ...managed])
    for (let name = file; name !== ''; name = parentOf(name)) folders.add(parentOf(name))
  return folders
}

function parentOf(name: string): string {
  return name.includes('/') ? dirname(name) : ''
}

async function gitDigestOf(place: ReleasePath, name: string): Promise<string | undefined> {
  const stored = place.files.get(name)?.digest
  return stored ?? ((await isPristine(place, name)) ? digestOf(join(place.path, name)) : undefined)
}

async function isPristine({ path, files }: ReleasePath, name: string): Promise<boolean> {
  const stats = await statsOf(join(path, name))
  return stats !== undefined && markOf(stats) === files.get(name)?.mark
}

async function isSameOnDisk(one: ReleasePath, other: ReleasePath, name: string): Promise<boolean> {
  return (await digestOf(join(one.path, name))) === (await digestOf(join(other.path, name)))
}

function statsOf(path: string): Promise<Stats | undefined> {
  return lstat(path).catch(() => undefined)
}
