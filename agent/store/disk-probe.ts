import type { CancelTimer, Clock } from '../../runtime/lib/ports/clock.ts'
import type { Disk } from '../../runtime/lib/ports/disk.ts'

/** One block, because some file systems store a smaller file in their metadata. */
const PROBE_BYTES = 4_096
const PROBE_INTERVAL_MS = 1_000

/**
 * Distinguishes an unwritable disk from a file that is too large for it. After a failed write, it tries a small file,
 * and repeats that until it succeeds.
 */
export class DiskProbe {
  readonly #disk: Disk
  readonly #path: string
  #watcher: { readonly clock: Clock; readonly onChange: () => void } | undefined
  #isUnwritable = false
  #probing: Promise<void> | undefined
  #cancel: CancelTimer = () => {}

  constructor(disk: Disk, path: string) {
    this.#disk = disk
    this.#path = path
  }

  get isUnwritable(): boolean {
    return this.#isUnwritable
  }

  start(clock: Clock, onChange: () => void): void {
    this.#watcher = { clock, onChange }
  }

  /** Passes on the result of a write. If it failed, `isUnwritable` is updated first. */
  async observe(write: Promise<void>): Promise<void> {
    try {
      await write
    } catch (error) {
      if (this.#watcher !== undefined) await this.#check()
      throw error
    }
  }

  async stop(): Promise<void> {
    this.#watcher = undefined
    this.#cancel()
    await this.#probing
  }

  #check(): Promise<void> {
    return (this.#probing ??= this.#probe())
  }

  async #probe(): Promise<void> {
    this.#cancel()
    const wasUnwritable = this.#isUnwritable
    this.#isUnwritable = await this.#disk
      .writeFileAtomic(this.#path, new Uint8Array(PROBE_BYTES).fill(1), 0o600)
      .then(() => this.#disk.remove(this.#path))
      .then(
        () => false,
        () => true,
      )
    this.#probing = undefined
    if (this.#watcher === undefined) return
    const { clock, onChange } = this.#watcher
    if (this.#isUnwritable) this.#cancel = clock.startTimer(PROBE_INTERVAL_MS, () => void this.#check())
    if (this.#isUnwritable !== wasUnwritable) onChange()
  }
}
