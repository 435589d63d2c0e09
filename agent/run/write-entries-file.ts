import { constants } from 'node:fs'
import { type FileHandle, lstat, open, readFile, rename, rm, stat, unlink } from 'node:fs/promises'
import { dirname } from 'node:path'
import { KonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import { type FileAccess, hasAccess } from './file-access.ts'
import { withTarget } from './file-target.ts'

const NEW_FILE_MODE = 0o600
const MODE_BITS = 0o7777

/** Errors that prevent an atomic replace: the file is a mount point, or its folder or owner is not ours. */
const IN_PLACE = new Set(['EACCES', 'EBUSY', 'ENOTSUP', 'EPERM', 'EROFS', 'EXDEV'])

/**
 * Replaces a file's content atomically and durably: write a temporary file, fsync, rename, fsync the folder. Preserves
 * the mode, owner, group and symlinks. If that is impossible, as for a file mounted into a container, it writes in
 * place. A new file gets `newMode`, which defaults to owner-only. `access` overrides the mode and owner before the
 * content is visible. Creates missing folders. Resolves with whether the content changed. Throws
 * `KONOR_RUN_FILE_FAILED`. See `TargetOptions` for `isGuarded`.
 */
export async function writeEntriesFile(
  path: string,
  text: string | Buffer,
  newMode = NEW_FILE_MODE,
  access: FileAccess = {},
  isGuarded = false,
): Promise<boolean> {
  return withTarget(path, { isGuarded, makesFolders: true }, async target => {
    const existing = await unlessMissing(lstat(target))
    const isSame = existing?.isFile() === true && (await readsAs(target, text))
    if (isSame && hasAccess(existing, access)) return false
    if (existing !== undefined && (!existing.isFile() || existing.nlink > 1))
      await writeInPlace(target, text, access)
    else await replaceOrWrite(target, text, existing, newMode, access)
    return !isSame
  }).catch((cause: unknown) => {
    const why = cause instanceof Error ? cause.message : String(cause)
    throw new KonorError('KONOR_RUN_FILE_FAILED', `cannot write ${path}: ${why}`, { cause })
  })
}

/**
 * Snapshots a file before it is written. The returned function restores the content, mode and owner, or removes the
 * file if it did not exist. It leaves a pipe or an unreadable file unchanged.
 */
export async function rememberFile(path: string, isGuarded: boolean): Promise<() => Promise<unknown>> {
  const leave = (): Promise<void> => Promise.resolve()
  const remove = (): Promise<void> => unlessMissing(withTarget(path, { isGuarded }, unlink))
  return withTarget(path, { isGuarded }, async target => {
    const existing = await lstat(target)
    if (!existing.isFile()) return leave
    const bytes = await readFile(target, { flag: constants.O_RDONLY | constants.O_NOFOLLOW })
    return () => writeEntriesFile(path, bytes, undefined, accessOf(existing), isGuarded)
  }).catch((cause: unknown) => (codeOf(cause) === 'ENOENT' ? remove : leave))
}

async function replaceOrWrite(
  path: string,
  text: string | Buffer,
  existing: Ownership | undefined,
  newMode: number,
  access: FileAccess,
): Promise<void> {
  try {
    await replace(path, text, { ...(existing && accessOf(existing)), ...access }, newMode)
  } catch (cause) {
    if (existing === undefined || !IN_PLACE.has(codeOf(cause))) throw cause
    await writeInPlace(path, text, access)
  }
}

type Ownership = Required<FileAccess>

function accessOf({ mode, uid, gid }: Ownership): Ownership {
  return { mode: mode & MODE_BITS, uid, gid }
}

async function replace(
  path: string,
  text: string | Buffer,
  access: FileAccess,
  newMode: number,
): Promise<void> {
  const tempPath = `${path}.${process.pid}.new`
  try {
    // An exclusive create does not follow a link that another user of the folder has placed there.
    await rm(tempPath, { force: true })
    const file = await open(tempPath, 'wx', access.mode === undefined ? newMode : NEW_FILE_MODE)
    try {
      await setAccess(file, access)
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
async function setAccess(file: FileHandle, access: FileAccess): Promise<void> {
  const made = await file.stat()
  if (!made.isFile() || hasAccess(made, access)) return
  const { mode, uid = made.uid, gid = made.gid } = access
  const changesOwner = made.uid !== uid || made.gid !== gid
  if (changesOwner && made.nlink > 1)
    throw new Error('cannot change the owner of a file with several hard links')
  if (changesOwner) await file.chown(uid, gid)
  if (mode !== undefined) await file.chmod(mode)
}

/** Writes before truncating, so that the file is never empty. */
async function writeInPlace(path: string, text: string | Buffer, access: FileAccess): Promise<void> {
  const file = await open(path, constants.O_WRONLY | constants.O_NOFOLLOW)
  try {
    await setAccess(file, access)
    const bytes = Buffer.from(text)
    await file.writeFile(bytes)
    if (!(await file.stat()).isFile()) return
    await file.truncate(bytes.length)
    await file.sync()
  } finally {
    await file.close()
  }
}

/** Used to skip unchanged files, so that a process that watches them is not woken. */
async function readsAs(path: string, text: string | Buffer): Promise<boolean> {
  const held = await readFile(path).catch(() => undefined)
  return held !== undefined && held.equals(Buffer.from(text))
}

/** Whether a path is a regular file with this content. It never reads from a pipe. */
export async function hasContent(path: string, text: string | Buffer): Promise<boolean> {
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
