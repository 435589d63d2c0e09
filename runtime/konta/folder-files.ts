import { createHash } from 'node:crypto'
import { createReadStream, type Stats } from 'node:fs'
import { chmod, lstat, readdir, readlink, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'

/** Suffix of the file, next to a release, that lists the files that konta wrote. */
export const LIST = '.files.json'

/**
 * Yields `path` and everything below it. Never follows symlinks, unlike a recursive `readdir` in some Node versions.
 */
export async function* walk(path: string): AsyncGenerator<readonly [string, Stats]> {
  const stats = await lstat(path)
  yield [path, stats]
  if (stats.isDirectory()) for (const name of await readdir(path)) yield* walk(join(path, name))
}

/**
 * Sets Git's modes on everything in a folder, regardless of the `umask`, because containers read the files as any
 * user.
 */
export async function setModes(folder: string): Promise<void> {
  for await (const [path, stats] of walk(folder)) {
    const mode = stats.isDirectory() || (stats.mode & 0o100) !== 0 ? 0o755 : 0o644
    if (!stats.isSymbolicLink() && (stats.mode & 0o777) !== mode) await chmod(path, mode)
  }
}

/** Replaces a symlink instead of writing through it. A regular file is written in place, because it may be mounted. */
export async function writeOwnFile(path: string, text: string, mode = 0o644): Promise<void> {
  if ((await lstat(path).catch(() => undefined))?.isSymbolicLink() === true) await rm(path)
  await writeFile(path, text, { mode })
  await chmod(path, mode)
}

export function isWithin(folder: string, path: string): boolean {
  return `${path}/`.startsWith(`${folder}/`)
}

export function overlaps(one: string, other: string): boolean {
  return isWithin(one, other) || isWithin(other, one)
}

/** Returns a file's size and modification time. */
export function markOf({ size, mtimeMs }: Stats): string {
  return `${size} ${mtimeMs}`
}

/** Hashes what Git stores of a file or symlink. Returns undefined for anything else. */
export async function digestOf(path: string): Promise<string | undefined> {
  const stats = await lstat(path).catch(() => undefined)
  if (stats?.isSymbolicLink() === true) return `link ${await readlink(path)}`
  if (stats?.isFile() !== true) return undefined
  const hash = createHash('sha256').update((stats.mode & 0o100) === 0 ? '-' : 'x')
  for await (const chunk of createReadStream(path)) hash.update(chunk as Buffer)
  return hash.digest('base64url').slice(0, 22)
}
