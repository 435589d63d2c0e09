import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import { HANG_MS, HangWatch } from '../../runtime/lib/ports/hang-watch.ts'
import type { CancelTimer, Clock } from '../../runtime/lib/ports/clock.ts'
import type { Disk } from '../../runtime/lib/ports/disk.ts'

/** One block, because some file systems store a smaller file in their metadata. */
const PROBE_BYTES = 4_096
const PROBE_INTERVAL_MS = 1_000

/**
 * Distinguishes an unwritable disk from a file that is too large for it. After a failed write, it tries a small file,
 * and repeats that until it succeeds. A disk whose writes hang is also unwritable.
 */
export class DiskProbe {
  readonly #disk: Disk
  readonly #path: string
  #watcher: { readonly clock: Clock; readonly onChange: () => void } | undefined
  #hasFailed = false
  #hangs: HangWatch | undefined
  readonly #onHang = new Set<() => void>()
  #probing: Promise<void> | undefined
  #cancel: CancelTimer = () => {}

  constructor(disk: Disk, path: string) {
    this.#disk = disk
    this.#path = path
  }

  get isUnwritable(): boolean {
    return this.#hasFailed || this.isHung
  }

  get isHung(): boolean {
    return this.#hangs?.isHung === true
  }

  start(clock: Clock, onChange: () => void): void {
    this.#watcher = { clock, onChange }
    this.#hangs = new HangWatch(clock, isHung => {
      if (isHung) for (const reject of this.#onHang) reject()
      if (!this.#hasFailed) onChange()
    })
  }

  /** Passes on a disk operation, and notices if it hangs. */
  timed<Result>(operation: Promise<Result>): Promise<Result> {
    this.#hangs?.track(operation)
    return operation
  }

  /** Passes on the result of a write, or rejects with `KONOR_AGENT_DISK` once the disk hangs. The write continues. */
  unlessHung(write: Promise<void>): Promise<void> {
    return new Promise((resolve, reject) => {
      const onHang = (): void =>
        reject(new KonorError('KONOR_AGENT_DISK', `a write has not ended for ${HANG_MS / 1_000} s`))
      this.#onHang.add(onHang)
      void write.then(resolve, reject).finally(() => this.#onHang.delete(onHang))
      if (this.isHung) onHang()
    })
  }

  /** Passes on the result of a write. If it failed, `isUnwritable` is updated first. */
  async observe(write: Promise<void>): Promise<void> {
    try {
      await this.timed(write)
    } catch (error) {
      if (this.#watcher !== undefined) await this.#check()
      throw error
    }
  }

  async stop(): Promise<void> {
    this.#watcher = undefined
    this.#hangs?.reset()
    this.#hangs = undefined
    this.#cancel()
    await this.#probing
  }

  #check(): Promise<void> {
    return (this.#probing ??= this.#probe())
  }

  async #probe(): Promise<void> {
    this.#cancel()
    const write = this.#disk
      .writeFileAtomic(this.#path, new Uint8Array(PROBE_BYTES).fill(1), 0o600)
      .then(() => this.#disk.remove(this.#path))
    const hasFailed = await this.timed(write).then(
      () => false,
      () => true,
    )
    const wasUnwritable = this.isUnwritable
    this.#hasFailed = hasFailed
    this.#probing = undefined
    if (this.#watcher === undefined) return
    const { clock, onChange } = this.#watcher
    if (hasFailed) this.#cancel = clock.startTimer(PROBE_INTERVAL_MS, () => void this.#check())
    if (this.isUnwritable !== wasUnwritable) onChange()
  }
}
