import type { Clock } from './ports/clock.ts'

/** All background work together runs for this long before other work gets a turn. */
const SLICE_MS = 5
/** A mitigation or a control stops background work for at most this long. */
export const STOP_MS_MAX = 250
/** After its commit, a mitigation needs about this long to reach the first nodes. */
export const DELIVERY_MS = 50

/**
 * Paces all long work outside the write queue. That work runs in slices, one per turn of the event loop, and stops for
 * a mitigation. A write needs many turns, so it would otherwise wait for every task in each of them.
 */
export class Pacer {
  readonly #clock: Clock
  /** Each in order of arrival. The two take turns, so any number of reads delays a task's step by only one slice. */
  readonly #waiting: Record<'reads' | 'tasks', (() => void)[]> = { reads: [], tasks: [] }
  #isTurnOfReads = false
  /** The start of the current slice. Undefined while no work runs or waits. */
  #startedMs: number | undefined
  /** The last stop, and the earliest start of the next. */
  #stop = { untilMs: -Infinity, nextMs: -Infinity }

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Await it between the steps of a task, such as a checkpoint or the decoding of a repository. */
  readonly pause = (): Promise<void> => this.#pauseIn(this.#waiting.tasks)
  /** Await it between the steps of a long read. */
  readonly pauseRead = (): Promise<void> => this.#pauseIn(this.#waiting.reads)

  /**
   * Stops all work until the write's delivery has begun, because one step can take longer than a whole mitigation. Work
   * then runs for at least as long as it was stopped, so a series of mitigations cannot starve it.
   */
  stopFor(write: Promise<unknown>): void {
    const fromMs = this.#clock.monotonicMs()
    if (fromMs < this.#stop.nextMs) return
    const stopUntil = (untilMs: number): void => {
      this.#stop = { untilMs, nextMs: untilMs + (untilMs - fromMs) }
    }
    const endAfter = (delayMs: number) => (): void => {
      const untilMs = this.#clock.monotonicMs() + delayMs
      if (untilMs < fromMs + STOP_MS_MAX) stopUntil(untilMs)
    }
    stopUntil(fromMs + STOP_MS_MAX)
    write.then(endAfter(DELIVERY_MS), endAfter(0))
  }

  async #pauseIn(queue: (() => void)[]): Promise<void> {
    const startedMs = this.#startedMs ?? this.#startSlice()
    if (this.#clock.monotonicMs() - startedMs >= SLICE_MS || this.#isStopped())
      await new Promise<void>(resolve => void queue.push(resolve))
  }

  #isStopped(): boolean {
    return this.#clock.monotonicMs() < this.#stop.untilMs
  }

  /** Returns the slice's start. */
  #startSlice(): number {
    this.#startedMs = this.#clock.monotonicMs()
    this.#clock.startTimer(0, () => this.#next())
    return this.#startedMs
  }

  #next(): void {
    if (this.#isStopped()) return void this.#clock.startTimer(SLICE_MS, () => this.#next())
    const { reads, tasks } = this.#waiting
    this.#isTurnOfReads = tasks.length === 0 || (reads.length > 0 && !this.#isTurnOfReads)
    this.#startedMs = undefined
    const resume = (this.#isTurnOfReads ? reads : tasks).shift()
    if (resume === undefined) return
    this.#startSlice()
    resume()
  }
}
