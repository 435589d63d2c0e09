/** Limits how many tasks run at once. Waiting tasks start in FIFO order. The caller must bound their number. */
export class Semaphore {
  readonly #waiting: (() => void)[] = []
  readonly #runningMax: number
  #running = 0

  constructor(runningMax: number) {
    this.#runningMax = runningMax
  }

  get isIdle(): boolean {
    return this.#running === 0
  }

  async run<T>(task: () => Promise<T>): Promise<T> {
    if (this.#running < this.#runningMax) this.#running++
    else await new Promise<void>(resolve => this.#waiting.push(resolve))
    try {
      return await task()
    } finally {
      const next = this.#waiting.shift()
      if (next === undefined) this.#running--
      else next()
    }
  }
}
