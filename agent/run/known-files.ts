import type { Stats } from 'node:fs'
import type { Clock } from '../../runtime/lib/ports/clock.ts'
import { nodeClock } from '../../runtime/lib/ports/node/node-clock.ts'
import { fingerprintOf } from './run-state.ts'

/** The coarsest timestamps of a file system, those of FAT. Two writes within one tick can get the same time. */
export const TICK_MS = 2_000
/** Five full folders. Beyond that, the oldest record is dropped, which costs only a read. */
const RECORDS_MAX = 50_000

export type FileStamp = Pick<Stats, 'dev' | 'ino' | 'size' | 'mtimeMs' | 'ctimeMs'>

interface KnownFile {
  readonly stamp: string
  /** When this stamp was first seen. The file system's clock may differ from ours, so its times are never compared. */
  readonly seenMs: number
  /** The fingerprint of the content, if it was read after the stamp's tick had ended. */
  hash?: string | undefined
}

/**
 * Avoids reading files that have not changed. Every write sets a file's change time, and no program can set it back.
 * A write through a memory map, or on another client of a network file system, can show late. `forget` covers those.
 */
export class KnownFiles {
  readonly #clock: Pick<Clock, 'monotonicMs'>
  readonly #files = new Map<string, KnownFile>()

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    this.#clock = clock
  }

  /** Returns the content of a file with fresh `stats`. It skips `read` only if that is known to be `expected`. */
  async read(
    path: string,
    stats: FileStamp,
    expected: string | Buffer,
    read: () => Promise<Buffer>,
  ): Promise<Buffer> {
    const nowMs = this.#clock.monotonicMs()
    const file = this.#recordOf(path, stats, nowMs)
    const wanted = Buffer.from(expected)
    if (file.hash !== undefined && file.hash === fingerprintOf(wanted)) return wanted
    const bytes = await read()
    if (nowMs - file.seenMs >= TICK_MS) file.hash = fingerprintOf(bytes)
    return bytes
  }

  /** Makes the next `read` of this path use the disk. */
  forget(path: string): void {
    const file = this.#files.get(path)
    if (file !== undefined) file.hash = undefined
  }

  #recordOf(path: string, { dev, ino, size, mtimeMs, ctimeMs }: FileStamp, nowMs: number): KnownFile {
    const stamp = `${dev} ${ino} ${size} ${mtimeMs} ${ctimeMs}`
    const known = this.#files.get(path)
    if (known?.stamp === stamp) return known
    const file = { stamp, seenMs: nowMs }
    this.#files.set(path, file)
    if (this.#files.size > RECORDS_MAX) this.#files.delete(this.#files.keys().next().value ?? '')
    return file
  }
}

/** The files of this process's folders. Writes and drift checks share it, so each gains from the other's reads. */
export const knownFiles = new KnownFiles(nodeClock)
