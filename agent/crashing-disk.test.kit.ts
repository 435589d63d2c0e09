import type { Disk } from '../runtime/lib/ports/disk.ts'
import { nodeDisk } from '../runtime/lib/ports/node/node-disk.ts'

/** When the crash occurs relative to the last write. */
export type CrashTiming = 'before' | 'torn' | 'after'

/** A disk that fails at its nth write and rejects all later ones. A restart finds what was durable before. */
export class CrashingDisk implements Disk {
  /** The number of writes requested so far. */
  changes = 0
  readonly #crashesAt: number
  readonly #crash: CrashTiming

  constructor(diesAt: number, death: CrashTiming) {
    this.#crashesAt = diesAt
    this.#crash = death
  }

  get isDead(): boolean {
    return this.changes >= this.#crashesAt
  }

  ensureDir(path: string, mode: number): Promise<void> {
    return nodeDisk.ensureDir(path, mode)
  }

  readFile(path: string, sizeBytesMax: number): Promise<Uint8Array | undefined> {
    return nodeDisk.readFile(path, sizeBytesMax)
  }

  list(path: string): Promise<readonly string[]> {
    return nodeDisk.list(path)
  }

  mode(path: string): Promise<number | undefined> {
    return nodeDisk.mode(path)
  }

  writeFileAtomic(path: string, bytes: Uint8Array, mode: number): Promise<void> {
    return this.#change(() => nodeDisk.writeFileAtomic(path, bytes, mode))
  }

  overwriteFile(path: string, bytes: Uint8Array, mode: number): Promise<void> {
    const torn = async (): Promise<void> => {
      // Only an overwrite can be torn. Only the start of the block reaches the disk.
      if ((await nodeDisk.mode(path)) === undefined) return
      await nodeDisk.overwriteFile(path, bytes.subarray(0, 60), mode)
    }
    return this.#change(() => nodeDisk.overwriteFile(path, bytes, mode), torn)
  }

  remove(path: string): Promise<void> {
    return this.#change(() => nodeDisk.remove(path))
  }

  async #change(work: () => Promise<void>, torn?: () => Promise<void>): Promise<void> {
    this.changes++
    if (!this.isDead) return work()
    if (this.changes === this.#crashesAt && this.#crash === 'torn') await torn?.()
    if (this.changes === this.#crashesAt && this.#crash === 'after') await work()
    throw Object.assign(new Error('the disk is dead'), { code: 'EIO' })
  }
}
