import { setTimeout } from 'node:timers/promises'
import type { AppReport, SteerMessage } from '../network/links/protocol.ts'
import { steerApp } from './steer-app.ts'
import { readStatus } from './status.ts'
import { Bell, LEAVE_MS, type WatchOptions, watchRepository } from './watch.ts'

/** How long changes are gathered before they are told: a pass writes its state several times a second. */
const GATHER_MS = 500

/**
 * `konta watch` within an agent: it keeps the applications of this server, tells what becomes of them, and lets central
 * steer them.
 */
export class KeptApps {
  readonly #options: Omit<WatchOptions, 'signal' | 'bell' | 'onChanged'>
  readonly #bell: Bell
  readonly #ending = new AbortController()
  #watching: Promise<void> = Promise.resolve()
  #reported: readonly AppReport[] = []
  #gathering: NodeJS.Timeout | undefined
  #listener: () => void = () => undefined

  constructor(options: Omit<WatchOptions, 'signal' | 'bell' | 'onChanged'>, bell = new Bell()) {
    this.#options = options
    this.#bell = bell
  }

  /** Begins to keep them; an agent that does not start touches nothing. */
  start(): void {
    const options = this.#options
    const onChanged = (): void => this.#changed()
    this.#watching = watchRepository({ ...options, signal: this.#ending.signal, bell: this.#bell, onChanged })
    this.#watching.catch((thrown: Error) =>
      options.say(`stopped managing applications: ${thrown.message}`, 'error'),
    )
    this.#changed()
  }

  list(): readonly AppReport[] {
    return this.#reported
  }

  onChanged(listener: () => void): void {
    this.#listener = listener
  }

  /** Resolves when it is kept; the next pass does it. */
  async steer(asked: Omit<SteerMessage, 't' | 'n'>): Promise<void> {
    await steerApp(this.#options.dataDir, asked)
    this.#bell.ring()
  }

  /** The step under way has a while to end, so that mostly no application is left halfway. */
  async stop(): Promise<void> {
    clearTimeout(this.#gathering)
    this.#ending.abort()
    const enough = new AbortController()
    const patience = setTimeout(LEAVE_MS, undefined, { signal: enough.signal }).catch(() => undefined)
    await Promise.race([this.#watching.catch(() => undefined), patience])
    enough.abort()
  }

  #changed(): void {
    if (this.#gathering !== undefined || this.#ending.signal.aborted) return
    this.#gathering = globalThis.setTimeout(() => {
      this.#gathering = undefined
      void this.#tell()
    }, GATHER_MS)
  }

  async #tell(): Promise<void> {
    const { dataDir, settings, say } = this.#options
    try {
      const { apps } = await readStatus(dataDir, settings())
      if (JSON.stringify(apps) === JSON.stringify(this.#reported)) return
      this.#reported = apps
      this.#listener()
    } catch (thrown) {
      say(`cannot report application status: ${(thrown as Error).message}`, 'error')
    }
  }
}
