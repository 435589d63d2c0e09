import type { Stats } from 'node:fs'
import { chmod, lstat, readdir, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'

/** Ends the name of the list, beside a release, of the files that konta put there. */
export const LIST = '.files.json'

/** `path` and all below it. No link is followed, which some versions of Node do in a recursive `readdir`. */
export async function* walk(path: string): AsyncGenerator<readonly [string, Stats]> {
  const stats = await lstat(path)
  yield [path, stats]
  if (stats.isDirectory()) for (const name of await readdir(path)) yield* walk(join(path, name))
}

/** Gives all below a folder the modes that Git knows, whatever the `umask`: containers read them as any user. */
export async function setModes(folder: string): Promise<void> {
  for await (const [path, stats] of walk(folder)) {
    const mode = stats.isDirectory() || (stats.mode & 0o100) !== 0 ? 0o755 : 0o644
    if (!stats.isSymbolicLink() && (stats.mode & 0o777) !== mode) await chmod(path, mode)
  }
}

/** Replaces a link of that name, and never writes through it. A file is written in place, as it may be mounted. */
export async function writeOwnFile(path: string, text: string, mode = 0o644): Promise<void> {
  if ((await lstat(path).catch(() => undefined))?.isSymbolicLink() === true) await rm(path)
  await writeFile(path, text, { mode })
  await chmod(path, mode)
}
