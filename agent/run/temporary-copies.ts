import { lstat, readdir, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { basename, dirname, join } from 'node:path'
import { isRunning, startTimeOf } from './process-tree.ts'

/** What follows `.NAME.` in the name of a copy: the writer's PID and start time, a counter, and the state. */
const COPY_SUFFIX = /^(\d+)-(\d*)\.\d+\.konor-(new|ready)$/
/** What follows `NAME.` in the copies of version 0.3.0 and older. */
const OLD_COPY_SUFFIX = /^([1-9]\d{0,6})\.new$/
const CHECK_FOLDER = /^konor-check-(\d+)-(\d*)-\w{6}$/

let writer: string | undefined
let copies = 0

/** Several instances of a program may write one file. The start time detects a reused PID. */
export function thisWriter(): string {
  return (writer ??= `${process.pid}-${startTimeOf(process.pid)}`)
}

/** Returns a new name for a copy of `target`. It is hidden, so that a pattern such as `sites-enabled/*` skips it. */
export function newCopyName(target: string): string {
  return `.${basename(target)}.${thisWriter()}.${++copies}.konor-new`
}

/** Returns the name that marks all of a writer's copies as complete. */
export function readyCopyName(name: string): string {
  return name.replace(/new$/, 'ready')
}

/** The prefix for `mkdtemp` of a folder with the copies that `--check` reads. */
export function checkFolderPrefix(): string {
  return join(tmpdir(), `konor-check-${thisWriter()}-`)
}

export interface AbandonedCopy {
  readonly name: string
  /** Undefined for an older version's copy. */
  readonly writer?: string
  readonly isReady?: boolean
}

/** Lists the copies of `target` whose writer has died. Only this user, or one of `owners`, can have made a real one. */
export async function abandonedCopies(
  target: string,
  owners: readonly (number | undefined)[],
): Promise<AbandonedCopy[]> {
  const [folder, file] = [dirname(target), basename(target)]
  const found: AbandonedCopy[] = []
  for (const name of await readdir(folder)) {
    const copy = abandonedCopy(name, file)
    const stats = copy && (await lstat(join(folder, name)).catch(() => undefined))
    if (copy && stats?.isFile() && [process.geteuid?.(), ...owners].includes(stats.uid)) found.push(copy)
  }
  return found
}

function abandonedCopy(name: string, file: string): AbandonedCopy | undefined {
  const after = (prefix: string): string => (name.startsWith(prefix) ? name.slice(prefix.length) : '')
  const [, oldPid] = OLD_COPY_SUFFIX.exec(after(`${file}.`)) ?? []
  if (oldPid !== undefined)
    return Number(oldPid) !== process.pid && isRunning(Number(oldPid)) ? undefined : { name }
  const [, pid, began, state] = COPY_SUFFIX.exec(after(`.${file}.`)) ?? []
  if (pid === undefined || isRunning(Number(pid), began)) return undefined
  return { name, writer: `${pid}-${began}`, isReady: state === 'ready' }
}

/** Removes the copies that this user's killed processes made for `--check`. */
export async function removeAbandonedCheckFolders(): Promise<void> {
  for (const name of await readdir(tmpdir()).catch(() => [])) {
    const [, pid, began] = CHECK_FOLDER.exec(name) ?? []
    if (pid === undefined || isRunning(Number(pid), began)) continue
    const stats = await lstat(join(tmpdir(), name)).catch(() => undefined)
    if (stats !== undefined && stats.uid === process.geteuid?.())
      await rm(join(tmpdir(), name), { recursive: true, force: true })
  }
}
