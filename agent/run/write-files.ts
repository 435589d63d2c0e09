import { constants, type Stats } from 'node:fs'
import { type FileHandle, lstat, open, readFile, rename, rm, stat, unlink } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import { type FileAccess, hasAccess } from './file-access.ts'
import { withTarget } from './file-target.ts'
import { knownFiles } from './known-files.ts'
import { newCopyName, readyCopyName } from './temporary-copies.ts'

const NEW_FILE_MODE = 0o600
const MODE_BITS = 0o7777

/** Errors that prevent an atomic replace: the file is a mount point, or its folder or owner is not ours. */
const IN_PLACE = new Set(['EACCES', 'EBUSY', 'ENOTSUP', 'EPERM', 'EROFS', 'EXDEV'])

/** The content of one file for a revision. */
export interface RenderedFile {
  readonly path: string
  readonly text: string | Buffer
  /** Overrides the mode and owner before the content is visible. */
  readonly access?: FileAccess | undefined
  /** Whether root refuses to write it through another user's link. */
  readonly isGuarded?: boolean
  /** Set for a file of `--folder`. `name` is its path within that folder. */
  readonly member?: { readonly folder: string; readonly name: string; readonly isSecret: boolean }
}

/** A file that has to be written. Without a `copy` beside it, it is written in place. */
interface PendingWrite {
  readonly file: RenderedFile
  readonly isSame: boolean
  copy?: string
}

/**
 * Replaces files durably and as a unit. It first writes and syncs a copy of each, so a full disk changes none. It then
 * marks the last copy as ready, and renames them all. After a kill, `recoverFiles` finishes a write that has this mark.
 *
 * Preserves the mode, owner, group and symlinks. If that is impossible, as for a file mounted into a container, it
 * writes in place. A new file gets `newMode`, and its missing folders are created. Resolves with whether any content
 * changed. Throws `KONOR_RUN_FILE_FAILED`.
 */
export async function writeFiles(files: readonly RenderedFile[], newMode = NEW_FILE_MODE): Promise<boolean> {
  const pending: PendingWrite[] = []
  try {
    for (const file of files) {
      const write = await atTarget(file, target => prepare(target, file, newMode), true)
      if (write !== undefined) pending.push(write)
    }
    // These can still run out of space, so they precede the renames.
    for (const { file } of pending.filter(write => write.copy === undefined))
      await atTarget(file, target => writeInPlace(target, file.text, file.access ?? {}))
    const copied = pending.filter(write => write.copy !== undefined)
    if (copied.length > 1) await markReady(copied)
    for (const { file, copy = '' } of copied)
      await atTarget(file, target => installCopy(target, copy, file.access))
  } catch (thrown) {
    // The mark goes first. A copy may be gone already, and the original error is the one to report.
    for (const { file, copy } of pending.toReversed())
      if (copy !== undefined)
        await atTarget(file, target => unlink(siblingPath(target, copy))).catch(() => undefined)
    throw thrown
  }
  return pending.some(write => !write.isSame)
}

/**
 * Snapshots files before they are written. The returned function restores the content, mode and owner, and removes the
 * files that did not exist. It leaves a pipe or an unreadable file unchanged, and throws `KONOR_RUN_FILE_FAILED`.
 */
export async function rememberFiles(files: readonly RenderedFile[]): Promise<() => Promise<void>> {
  const previous: RenderedFile[] = []
  const missing: RenderedFile[] = []
  for (const file of files)
    await withTarget(file.path, { isGuarded: file.isGuarded ?? false }, async target => {
      const existing = await lstat(target)
      if (existing.isFile())
        previous.push({ ...file, text: await readNoFollow(target), access: accessOf(existing) })
    }).catch((cause: unknown) => codeOf(cause) === 'ENOENT' && missing.push(file))
  return async () => {
    // On a read-only file system, `unlink` fails with EROFS even for a missing file.
    const remove = (target: string): Promise<void> => lstat(target).then(() => unlink(target))
    for (const { path, isGuarded = false } of missing)
      await unlessMissing(withTarget(path, { isGuarded }, remove)).catch(failureOf(path))
    await writeFiles(previous)
  }
}

/** Renames a complete copy over its target. If the target is a mount point, it receives the copy's content. */
export async function installCopy(target: string, name: string, access: FileAccess = {}): Promise<void> {
  const copy = siblingPath(target, name)
  try {
    await rename(copy, target)
  } catch (cause) {
    if (!IN_PLACE.has(codeOf(cause))) throw cause
    const bytes = await readNoFollow(copy)
    await unlink(copy)
    return writeInPlace(target, bytes, access)
  }
  await syncFolder(dirname(target))
}

function atTarget<Result>(
  { path, isGuarded = false }: RenderedFile,
  act: (target: string) => Promise<Result>,
  makesFolders = false,
): Promise<Result> {
  return withTarget(path, { isGuarded, makesFolders }, act).catch(failureOf(path))
}

export function failureOf(path: string): (cause: unknown) => never {
  return cause => {
    const why = cause instanceof Error ? cause.message : String(cause)
    throw new KonorError('KONOR_RUN_FILE_FAILED', `cannot write ${path}: ${why}`, { cause })
  }
}

/** Resolves with undefined if the file is already correct. */
async function prepare(
  target: string,
  file: RenderedFile,
  newMode: number,
): Promise<PendingWrite | undefined> {
  const { text, access = {} } = file
  const existing = await unlessMissing(lstat(target))
  const isSame = existing?.isFile() === true && (await readsAs(target, text))
  if (isSame && hasAccess(existing, access)) return undefined
  if (existing !== undefined && (!existing.isFile() || existing.nlink > 1)) return { file, isSame }
  const copy = newCopyName(target)
  try {
    await writeCopy(
      siblingPath(target, copy),
      text,
      { ...(existing && accessOf(existing)), ...access },
      newMode,
    )
    return { file, isSame, copy }
  } catch (cause) {
    // The copy may not exist. The original error is the one to report.
    await unlink(siblingPath(target, copy)).catch(() => undefined)
    if (existing === undefined || !IN_PLACE.has(codeOf(cause))) throw cause
    return { file, isSame }
  }
}

/** Syncs each folder first, so that no power failure leaves the mark without all copies. */
async function markReady(copied: readonly PendingWrite[]): Promise<void> {
  for (const write of copied)
    await atTarget(write.file, async target => {
      const { copy = '' } = write
      if (write === copied.at(-1)) {
        await rename(siblingPath(target, copy), siblingPath(target, readyCopyName(copy)))
        write.copy = readyCopyName(copy)
      }
      await syncFolder(dirname(target))
    })
}

type Ownership = Required<FileAccess>

export function accessOf({ mode, uid, gid }: Ownership): Ownership {
  return { mode: mode & MODE_BITS, uid, gid }
}

export async function writeCopy(
  path: string,
  text: string | Buffer,
  access: FileAccess,
  newMode: number,
): Promise<void> {
  // An exclusive create does not follow a link that another user of the folder has placed there.
  await rm(path, { force: true })
  const file = await open(path, 'wx', access.mode === undefined ? newMode : NEW_FILE_MODE)
  try {
    await setAccess(file, access)
    await file.writeFile(text)
    await file.sync()
  } finally {
    await file.close()
  }
}

export async function syncFolder(path: string): Promise<void> {
  let folder: FileHandle | undefined
  try {
    folder = await open(path, 'r')
    await folder.sync()
  } catch (cause) {
    // The folder is not readable, or its file system cannot sync one.
    if (!IN_PLACE.has(codeOf(cause))) throw cause
  } finally {
    await folder?.close()
  }
}

function siblingPath(target: string, name: string): string {
  return join(dirname(target), name)
}

export function readNoFollow(path: string): Promise<Buffer> {
  return readFile(path, { flag: constants.O_RDONLY | constants.O_NOFOLLOW })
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
export async function hasContent({ path, text, member }: RenderedFile, stats?: Stats): Promise<boolean> {
  const existing = stats ?? (await stat(path).catch(() => undefined))
  if (existing?.isFile() !== true) return false
  if (member === undefined) return readsAs(path, text)
  const held = await knownFiles.read(path, existing, text, () => readFile(path)).catch(() => undefined)
  return held?.equals(Buffer.from(text)) === true
}

export async function unlessMissing<T>(operation: Promise<T>): Promise<T | undefined> {
  try {
    return await operation
  } catch (cause) {
    if (codeOf(cause) === 'ENOENT') return undefined
    throw cause
  }
}

export function codeOf(cause: unknown): string {
  return cause instanceof Error && 'code' in cause ? String(cause.code) : ''
}
