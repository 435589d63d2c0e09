import { isStopRequest, listenForSignals, processSignals } from '../../../agent/run/run-signals.ts'
import type { ServiceHost } from '../services/supervise-services.ts'

/**
 * Handles the signals of `konor run --join` while the wrapper does not: before it starts, and while the agent leaves.
 * It holds a stop request for the wrapper, and ignores other signals as the wrapper does without a process.
 */
export class HeldSignals {
  readonly #source = processSignals()
  readonly #stopping = new AbortController()
  #received: NodeJS.Signals = 'SIGTERM'
  #isRelayed = false

  constructor() {
    listenForSignals(this.#source, signal => {
      if (!isStopRequest(signal, this.#source, false) || this.#isRelayed || this.stop.aborted) return
      this.#received = signal
      this.#stopping.abort()
    })
  }

  get stop(): AbortSignal {
    return this.#stopping.signal
  }

  /** The signal that aborted `stop`. */
  get received(): NodeJS.Signals {
    return this.#received
  }

  /** Calls `listener` at once if a stop was already requested. */
  onStop(listener: () => void): void {
    if (this.stop.aborted) listener()
    else this.stop.addEventListener('abort', listener)
  }

  get host(): ServiceHost {
    const on = (signal: NodeJS.Signals, listener: () => void): void => {
      this.#isRelayed = true
      this.#source.on(signal, listener)
      if (this.stop.aborted && signal === this.#received) queueMicrotask(listener)
    }
    return { signal: this.stop, signals: { ...this.#source, on } }
  }
}
