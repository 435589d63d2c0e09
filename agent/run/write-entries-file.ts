import { constants } from 'node:fs'
import { type FileHandle, lstat, open, readFile, readlink, rename, rm, stat, unlink } from 'node:fs/promises'
import { dirname, isAbsolute, join } from 'node:path'
import { KonorError } from '../../actors/vocabulary/errors/konor-error.ts'

const NEW_FILE_MODE = 0o600
const MODE_BITS = 0o7777
const LINKS_MAX = 40

/** Errors that prevent an atomic replace: the file is a mount point, or its folder or owner is not ours. */
const IN_PLACE = new Set(['EACCES', 'EBUSY', 'ENOTSUP', 'EPERM', 'EROFS', 'EXDEV'])

/**
 * Replaces a file's content atomically and durably: write a temporary file, fsync, rename, fsync the folder. Preserves
 * the mode, owner, group and symlinks. If that is impossible, as for a file mounted into a container, it writes in
 * place. A new file gets `newMode`, which defaults to owner-only. Resolves with whether the content changed. Throws
 * `KONOR_RUN_FILE_FAILED`.
 */
export async function writeEntriesFile(
  path: string,
  text: string | Buffer,
  newMode = NEW_FILE_MODE,
): Promise<boolean> {
  try {
    const target = await resolveLinks(path)
    const existing = await unlessMissing(stat(target))
    if (existing?.isFile() && (await readsAs(target, text))) return false
    if (existing !== undefined && (!existing.isFile() || existing.nlink > 1)) await writeInPlace(target, text)
    else await replaceOrWrite(target, text, existing, newMode)
    return true
  } catch (cause) {
    const why = cause instanceof Error ? cause.message : String(cause)
    throw new KonorError('KONOR_RUN_FILE_FAILED', `cannot write ${path}: ${why}`, { cause })
  }
}

/**
 * Snapshots a file before it is written. The returned function restores the content, or removes the file if it did not
 * exist. It leaves a pipe or an unreadable file unchanged.
 */
export async function rememberFile(path: string): Promise<() => Promise<void>> {
  const existing = await stat(path).catch(codeOf)
  if (existing === 'ENOENT') return async () => rm(await resolveLinks(path), { force: true })
  if (typeof existing === 'string' || !existing.isFile()) return () => Promise.resolve()
  const bytes = await readFile(path).catch(() => undefined)
  return async () => {
    if (bytes !== undefined) await writeEntriesFile(path, bytes)
  }
}

async function replaceOrWrite(
  path: string,
  text: string | Buffer,
  existing: Ownership | undefined,
  newMode: number,
): Promise<void> {
  try {
    await replace(path, text, existing, newMode)
  } catch (cause) {
    if (existing === undefined || !IN_PLACE.has(codeOf(cause))) throw cause
    await writeInPlace(path, text)
  }
}

interface Ownership {
  readonly mode: number
  readonly uid: number
  readonly gid: number
}

async function replace(
  path: string,
  text: string | Buffer,
  existing: Ownership | undefined,
  newMode: number,
): Promise<void> {
  const tempPath = `${path}.${process.pid}.new`
  try {
    const file = await open(tempPath, 'w', existing === undefined ? newMode : NEW_FILE_MODE)
    try {
      if (existing !== undefined) await copyOwnership(file, existing)
      await file.writeFile(text)
      await file.sync()
    } finally {
      await file.close()
    }
    await rename(tempPath, path)
  } catch (cause) {
    // The temporary file may not exist. The original error is the one to report.
    await unlink(tempPath).catch(() => undefined)
    throw cause
  }
  const folder = await open(dirname(path), 'r')
  try {
    await folder.sync()
  } finally {
    await folder.close()
  }
}

/** Sets the mode last, because `chown` clears some mode bits. */
async function copyOwnership(file: FileHandle, { mode, uid, gid }: Ownership): Promise<void> {
  const made = await file.stat()
  if (made.uid !== uid || made.gid !== gid) await file.chown(uid, gid)
  await file.chmod(mode & MODE_BITS)
}

/** Writes before truncating, so that the file is never empty. */
async function writeInPlace(path: string, text: string | Buffer): Promise<void> {
  const file = await open(path, constants.O_WRONLY)
  try {
    const bytes = Buffer.from(text)
    await file.writeFile(bytes)
    if (!(await file.stat()).isFile()) return
    await file.truncate(bytes.length)
    await file.sync()
  } finally {
    await file.close()
  }
}

/** Resolves symlinks, even if the target does not exist yet. */
async function resolveLinks(path: string): Promise<string> {
  let target = path
  for (let followed = 0; (await unlessMissing(lstat(target)))?.isSymbolicLink(); followed++) {
    if (followed > LINKS_MAX) throw new Error('too many levels of symbolic links')
    const next = await readlink(target)
    target = isAbsolute(next) ? next : join(dirname(target), next)
  }
  return target
}

/** Used to skip unchanged files, so that a process that watches them is not woken. */
async function readsAs(path: string, text: string | Buffer): Promise<boolean> {
  const held = await readFile(path).catch(() => undefined)
  return held !== undefined && held.equals(Buffer.from(text))
}

/** Whether a path is a regular file with this content. It never reads from a pipe. */
export async function hasContent(path: string, text: string): Promise<boolean> {
  const existing = await stat(path).catch(() => undefined)
  return existing?.isFile() === true && readsAs(path, text)
}

async function unlessMissing<T>(operation: Promise<T>): Promise<T | undefined> {
  try {
    return await operation
  } catch (cause) {
    if (codeOf(cause) === 'ENOENT') return undefined
    throw cause
  }
}

function codeOf(cause: unknown): string {
  return cause instanceof Error && 'code' in cause ? String(cause.code) : ''
}
