import { existsSync } from 'node:fs'
import { rm, utimes } from 'node:fs/promises'
import { join } from 'node:path'
import { type Entry, type Module, appFailedError } from '../lib/git/commit-files.ts'
import type { GitMirror } from '../lib/git/git-mirror.ts'
import { walk } from './folder-files.ts'

/** The size range of a Git LFS pointer. */
const POINTER_BYTES = { min: 120, max: 1_023 }
/** Matches a pointer in the output of `git cat-file --batch`. */
const POINTER =
  /^(\w+) blob \d+\nversion https:\/\/git-lfs\.github\.com\/spec\/v1\r?\n(?:ext-.*\n)*oid sha256:([0-9a-f]{64})\r?\n/gm
/**
 * An object that no commit has needed for this long is removed during the next fetch. Releases have their own copies.
 */
const UNUSED_MS = 7 * 24 * 3_600_000
/** Git LFS fetches files only for commits, and a commit needs an author. */
const AUTHOR = ['-c', 'user.name=konta', '-c', 'user.email=konta@localhost']

/** Fetches the files for which Git has only an LFS pointer. Returns the object ID for each path. */
export async function fetchLargeFiles(
  copy: GitMirror,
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
    const error = await fetchPointers(copy, module, own())
    const [left] = own()
    if (left !== undefined)
      throw appFailedError(`cannot fetch ${left.path} from Git LFS: ${error.message}`, error)
  }
  return Object.fromEntries(large.map(({ path, object }) => [path, object]))
}

async function removeUnused({ folder }: GitMirror, sinceMs: number): Promise<void> {
  const store = join(folder, 'lfs')
  if (!existsSync(store)) return
  for await (const [path, stats] of walk(store)) if (stats.isFile() && stats.mtimeMs < sinceMs) await rm(path)
}

/** Returns the error to report if a file is still missing afterwards. */
async function fetchPointers(
  copy: GitMirror,
  { url, commit }: Module,
  pointers: readonly Entry[],
): Promise<Error> {
  if ((await copy.run(['lfs', 'version'])).code !== 0) return appFailedError('install git-lfs on this server')
  const tree = await copy.treeOf(pointers.map(entry => [entry.id, entry] as const))
  const wanted = (await copy.read([...AUTHOR, 'commit-tree', '-m', 'large files', tree])).trim()
  const server = (await copy.run(['config', '--blob', `${commit}:.lfsconfig`, 'lfs.url'])).stdout.trim()
  const origin = url.startsWith('/') ? `file://${url}` : url
  const settings = [`remote.origin.url=${origin}`, 'lfs.storage=lfs']
  if (/^https?:/.test(server)) settings.push(`lfs.url=${server}`)
  const fetch = ['lfs', 'fetch', '--include=', '--exclude=', 'origin', wanted]
  return copy.remote(url, [...settings.flatMap(one => ['-c', one]), ...fetch]).then(
    () => appFailedError('the LFS server did not send it'),
    (thrown: Error) => thrown,
  )
}

/** Returns the path at which Git LFS stores a fetched and verified object. */
export function largeFileIn({ folder }: GitMirror, object: string): string {
  return join(folder, 'lfs', 'objects', object.slice(0, 2), object.slice(2, 4), object)
}
