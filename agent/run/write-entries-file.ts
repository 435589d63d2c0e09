import { constants } from 'node:fs'
import { type FileHandle, lstat, open, readFile, readlink, rename, rm, stat, unlink } from 'node:fs/promises'
import { dirname, isAbsolute, join } from 'node:path'
import { KonorError } from '../../actors/vocabulary/errors/konor-error.ts'

const NEW_FILE_MODE = 0o600
const MODE_BITS = 0o7777
const LINKS_MAX = 40

/** Why a file cannot be replaced by another: it is mounted, or its folder or owner is not ours. */
const IN_PLACE = new Set(['EACCES', 'EBUSY', 'ENOTSUP', 'EPERM', 'EROFS', 'EXDEV'])

/**
 * Gives a file a new text so that a reader sees the old one or the new, whole, also after a crash: written beside it,
 * synced, renamed, and the folder synced. What the file was it stays: its mode, owner and group, and the place that a
 * link leads to. Where that cannot be kept, as for a file that is mounted into a container, it is written in place. A
 * new one gets `newMode`: for its owner alone, unless given. Resolves with whether the text was another. Throws
 * `KONOR_RUN_FILE_FAILED`.
 */
export async function writeEntriesFile(
  path: string,
  text: string | Buffer,
  newMode = NEW_FILE_MODE,
): Promise<boolean> {
  try {
    const target = await behindLinks(path)
    const there = await unlessMissing(stat(target))
    if (there?.isFile() && (await readsAs(target, text))) return false
    if (there !== undefined && (!there.isFile() || there.nlink > 1)) await writeInPlace(target, text)
    else await replaceOrWrite(target, text, there, newMode)
    return true
  } catch (cause) {
    const why = cause instanceof Error ? cause.message : String(cause)
    throw new KonorError('KONOR_RUN_FILE_FAILED', `cannot write ${path}: ${why}`, { cause })
  }
}

/**
 * Looks at a file before it is written for the first time. What it returns puts back what stood there, and removes a
 * file that was not there. A pipe, or a file that we may not read, stays as it is then.
 */
export async function rememberFile(path: string): Promise<() => Promise<void>> {
  const there = await stat(path).catch(codeOf)
  if (there === 'ENOENT') return async () => rm(await behindLinks(path), { force: true })
  if (typeof there === 'string' || !there.isFile()) return () => Promise.resolve()
  const bytes = await readFile(path).catch(() => undefined)
  return async () => {
    if (bytes !== undefined) await writeEntriesFile(path, bytes)
  }
}

async function replaceOrWrite(
  path: string,
  text: string | Buffer,
  there: Belonging | undefined,
  newMode: number,
): Promise<void> {
  try {
    await replace(path, text, there, newMode)
  } catch (cause) {
    if (there === undefined || !IN_PLACE.has(codeOf(cause))) throw cause
    await writeInPlace(path, text)
  }
}

interface Belonging {
  readonly mode: number
  readonly uid: number
  readonly gid: number
}

async function replace(
  path: string,
  text: string | Buffer,
  there: Belonging | undefined,
  newMode: number,
): Promise<void> {
  const beside = `${path}.${process.pid}.new`
  try {
    const file = await open(beside, 'w', there === undefined ? newMode : NEW_FILE_MODE)
    try {
      if (there !== undefined) await takeOver(file, there)
      await file.writeFile(text)
      await file.sync()
    } finally {
      await file.close()
    }
    await rename(beside, path)
  } catch (cause) {
    // It may not be there; the failure that counts is the one before.
    await unlink(beside).catch(() => undefined)
    throw cause
  }
  const folder = await open(dirname(path), 'r')
  try {
    await folder.sync()
  } finally {
    await folder.close()
  }
}

/** The mode comes last: a change of the owner takes bits away. */
async function takeOver(file: FileHandle, { mode, uid, gid }: Belonging): Promise<void> {
  const made = await file.stat()
  if (made.uid !== uid || made.gid !== gid) await file.chown(uid, gid)
  await file.chmod(mode & MODE_BITS)
}

/** The new text comes before the file is cut, so that it is never empty. */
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

/** Where a link leads, also when nothing is there yet. */
async function behindLinks(path: string): Promise<string> {
  let target = path
  for (let followed = 0; (await unlessMissing(lstat(target)))?.isSymbolicLink(); followed++) {
    if (followed > LINKS_MAX) throw new Error('too many levels of symbolic links')
    const next = await readlink(target)
    target = isAbsolute(next) ? next : join(dirname(target), next)
  }
  return target
}

/** What is so already is let be: a program that watches its file is not woken. */
async function readsAs(path: string, text: string | Buffer): Promise<boolean> {
  const held = await readFile(path).catch(() => undefined)
  return held !== undefined && held.equals(Buffer.from(text))
}

/** Whether a path is a regular file with this content. It never reads from a pipe. */
export async function hasContent(path: string, text: string): Promise<boolean> {
  const there = await stat(path).catch(() => undefined)
  return there?.isFile() === true && readsAs(path, text)
}

async function unlessMissing<T>(look: Promise<T>): Promise<T | undefined> {
  try {
    return await look
  } catch (cause) {
    if (codeOf(cause) === 'ENOENT') return undefined
    throw cause
  }
}

function codeOf(cause: unknown): string {
  return cause instanceof Error && 'code' in cause ? String(cause.code) : ''
}
