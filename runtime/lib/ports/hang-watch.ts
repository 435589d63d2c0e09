import type { CancelTimer, Clock } from './clock.ts'

/** Writes hang if one is open and none has ended for this long. */
export const HANG_MS = 15_000
/** The wait runs in steps. After a pause of this process, a single timer would fire before the write's result. */
const STEPS = 3

/** Detects writes that neither succeed nor fail. A slow disk does not hang while it ends some write. */
export class HangWatch {
  readonly #clock: Clock
  readonly #onChange: (isHung: boolean) => void
  readonly #open = new Set<Promise<unknown>>()
  #isHung = false
  #cancel: CancelTimer | undefined

  constructor(clock: Clock, onChange: (isHung: boolean) => void) {
    this.#clock = clock
    this.#onChange = onChange
  }

  get isHung(): boolean {
    return this.#isHung
  }

  track(write: Promise<unknown>): void {
    this.#open.add(write)
    if (this.#open.size === 1) this.#wait(STEPS)
    const onEnd = (): void => {
      if (!this.#open.delete(write)) return
      this.#cancel?.()
      if (this.#open.size > 0) this.#wait(STEPS)
      if (this.#isHung) this.#set(false)
    }
    write.then(onEnd, onEnd)
  }

  /** Forgets the open writes, without a notification. */
  reset(): void {
    this.#cancel?.()
    this.#open.clear()
    this.#isHung = false
  }

  #wait(steps: number): void {
    this.#cancel = this.#clock.startTimer(HANG_MS / STEPS, () =>
      steps > 1 ? this.#wait(steps - 1) : this.#set(true),
    )
  }

  #set(isHung: boolean): void {
    this.#isHung = isHung
    this.#onChange(isHung)
  }
}
