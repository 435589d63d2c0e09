import { existsSync, type FSWatcher, watch } from 'node:fs'
import { lstat, readlink, realpath, stat } from 'node:fs/promises'
import { basename, resolve } from 'node:path'
import { DRIFTED_FILES_MAX } from '../../actors/domain/report.ts'
import type { Clock } from '../../runtime/lib/ports/clock.ts'
import { hasAccess } from './file-access.ts'
import { FolderLinks } from './folders/folder-links.ts'
import { byFolder } from './folders/folder-tree.ts'
import { inBatches } from './in-batches.ts'
import { knownFiles } from './known-files.ts'
import { listKeys } from './process-variables.ts'
import type { RenderedFile } from './rendered-files.ts'
import { hasContent } from './write-files.ts'

/** An editor saves a file in several steps. */
const QUIET_MS = 300
/** Finds the changes that cause no event, such as those on a network file system. It reads every file. */
export const RECHECK_MS = 60_000
/** The delay between attempts to restore the files after a rejected revision, for example on a full disk. */
const RESTORE_RETRY_MS = 5_000
/** A program that rewrites its own file after each reload would otherwise be reloaded forever. */
export const RESTORES_MAX = 5
const RESTORES_WINDOW_MS = 600_000

export interface DriftOptions {
  /** `report` (default) or `restore`. */
  readonly onDrift?: string | undefined
  readonly clock: Clock
  readonly warn: (message: string) => void
  /** Ends the monitoring. */
  readonly signal: AbortSignal
  /** Receives the absolute paths of the drifted files whenever they change. */
  readonly report: (paths: readonly string[]) => void
  /** Runs an action while no revision is being applied. */
  readonly exclusively: (act: () => Promise<void>) => Promise<void>
  /** Writes the expected files again and makes the process load them. */
  readonly restore: () => Promise<void>
  /** Whether a failed `restore` has written files that the process has not loaded. They still count as drifted. */
  readonly isRestorePending: () => boolean
  /** Whether `konor run` itself left wrong files. `restore` is then repeated, whatever `onDrift` is. */
  readonly hasFailedRestore: () => boolean
}

/** Notices when another writer changes or deletes a file that `konor run` has written. */
export class DriftMonitor {
  readonly #options: DriftOptions
  #expected: readonly RenderedFile[] = []
  #drifted: readonly string[] = []
  #watchers: FSWatcher[] = []
  #restoresMs: number[] = []
  #readAllAtMs = -Infinity
  #isDueSoon = false
  #isPaused = false
  #cancelTimer: () => void = () => undefined

  constructor(options: DriftOptions) {
    this.#options = options
    options.signal.addEventListener('abort', () => this.#unwatch(), { once: true })
  }

  /** Sets the content that the files should have from now on. */
  expect(files: readonly RenderedFile[]): void {
    this.#expected = files
    if (files.length > 0 || this.#drifted.length > 0 || this.#options.hasFailedRestore()) this.#checkSoon()
  }

  #checkSoon(): void {
    if (!this.#isDueSoon) this.#checkAfter(QUIET_MS)
    this.#isDueSoon = true
  }

  #checkAfter(delayMs: number): void {
    const { clock, signal, exclusively, warn } = this.#options
    this.#cancelTimer()
    if (signal.aborted) return
    this.#cancelTimer = clock.startTimer(delayMs, () => {
      exclusively(() => this.#check()).catch((thrown: unknown) =>
        warn(`could not restore the drifted files: ${(thrown as Error).message}`),
      )
    })
  }

  async #check(): Promise<void> {
    const { signal, onDrift, restore, hasFailedRestore, warn } = this.#options
    // Watch first, so that no edit falls between the comparison and the watch.
    await this.#watch()
    if (signal.aborted) return
    if (hasFailedRestore()) await restore()
    const drifted = await this.#driftedIncludingPending(this.#drifted)
    if (hasFailedRestore()) {
      this.#checkAfter(RESTORE_RETRY_MS)
      return this.#publish(drifted, 'konor run could not restore it, and keeps trying')
    }
    if (drifted.length === 0 || onDrift !== 'restore' || !this.#consumeRestoreBudget())
      return this.#publish(drifted)
    try {
      await restore()
      warn(`restored ${listKeys(drifted)} after a change outside konor run`)
    } finally {
      this.#publish(await this.#driftedIncludingPending(drifted))
    }
  }

  async #driftedIncludingPending(restored: readonly string[]): Promise<string[]> {
    const pending = this.#options.isRestorePending() ? restored : []
    return [...new Set([...pending, ...(await driftedPaths(this.#expected))])]
  }

  #consumeRestoreBudget(): boolean {
    const { clock, warn } = this.#options
    const nowMs = clock.monotonicMs()
    this.#restoresMs = this.#restoresMs.filter(atMs => nowMs - atMs < RESTORES_WINDOW_MS)
    const wasPaused = this.#isPaused
    this.#isPaused = this.#restoresMs.length >= RESTORES_MAX
    if (!this.#isPaused) this.#restoresMs.push(nowMs)
    else if (!wasPaused)
      warn(
        `pausing --on-drift restore after ${RESTORES_MAX} restores in ${RESTORES_WINDOW_MS / 60_000} minutes`,
      )
    return !this.#isPaused
  }

  #publish(drifted: readonly string[], why = 'it was changed or deleted outside konor run'): void {
    const { report, warn } = this.#options
    const [before, now] = [new Set(this.#drifted), new Set(drifted)]
    const added = drifted.filter(path => !before.has(path))
    const cleared = this.#drifted.filter(path => !now.has(path))
    this.#drifted = drifted
    for (const path of added) warn(`${path} has drifted: ${why}`)
    for (const path of cleared) warn(`${path} is no longer drifted`)
    if (added.length + cleared.length > 0) report(drifted.slice(0, DRIFTED_FILES_MAX))
  }

  /** Watches folders, because an editor replaces the file. Each check renews the watches for the same reason. */
  async #watch(): Promise<void> {
    const paths = this.#expected.map(({ path }) => resolve(path))
    // A link in a folder leads to another of its files, or has drifted.
    const singles = this.#expected.filter(({ member }) => member === undefined)
    const targets = await Promise.all(singles.map(({ path }) => realpath(path).catch(() => resolve(path))))
    this.#unwatch()
    this.#isDueSoon = false
    if (this.#options.signal.aborted || paths.length === 0) return
    this.#scheduleRecheck()
    for (const [folder, files] of byFolder([...paths, ...targets])) {
      const names = new Set([...files.map(path => basename(path)), basename(folder), null])
      try {
        const watcher = watch(folder, { persistent: false }, (_, name) => {
          if (names.has(name)) this.#checkSoon()
        })
        this.#watchers.push(watcher.on('error', () => watcher.close()))
      } catch {
        // The folder is gone, or the system has no watches left. The periodic check still runs.
      }
    }
  }

  /** If the periodic check is due, this check becomes it. Frequent changes therefore cannot postpone it. */
  #scheduleRecheck(): void {
    const nowMs = this.#options.clock.monotonicMs()
    if (nowMs >= this.#readAllAtMs) {
      for (const { path } of this.#expected) knownFiles.forget(path)
      this.#readAllAtMs = nowMs + RECHECK_MS
    }
    this.#checkAfter(this.#readAllAtMs - nowMs)
  }

  #unwatch(): void {
    this.#cancelTimer()
    for (const watcher of this.#watchers.splice(0)) watcher.close()
  }
}

async function driftedPaths(files: readonly RenderedFile[]): Promise<string[]> {
  const members = files.flatMap(({ text, member }) => (member ? { ...member, text } : []))
  const links = new Map(
    [...new Set(members.map(({ folder }) => folder))].map(root => [
      root,
      new FolderLinks(
        root,
        members.filter(({ folder }) => folder === root),
      ),
    ]),
  )
  const drifted = await inBatches(files, file => hasDrifted(file, links.get(file.member?.folder ?? '')))
  return files.filter((_, at) => drifted[at]).map(({ path }) => resolve(path))
}

/** A pipe or a device has no content to compare. */
async function hasDrifted(expected: RenderedFile, links: FolderLinks | undefined): Promise<boolean> {
  const { path, text, access = {}, member } = expected
  const file = await (member ? lstat : stat)(path).catch(() => undefined)
  if (file === undefined || file.isDirectory()) return true
  // An edit through such a link is drift of its target.
  if (file.isSymbolicLink() && links?.leadsToEqual(member?.name ?? '', await readlink(path).catch(() => '')))
    return !existsSync(path)
  if (!file.isFile()) return member !== undefined
  return (
    file.size !== Buffer.byteLength(text) || !hasAccess(file, access) || !(await hasContent(expected, file))
  )
}
