import { setTimeout } from 'node:timers/promises'
import type { AppReport, AppControlMessage } from '../network/links/protocol.ts'
import { controlApp } from './control-app.ts'
import { readStatus } from './status.ts'
import { SyncTrigger, LEAVE_MS, type WatchOptions, watchRepository } from './watch.ts'

/** Debounce delay for status reports. A sync writes its state several times per second. */
const DEBOUNCE_MS = 500

/**
 * Runs `konta watch` inside an agent. It manages this server's applications, reports their status and accepts commands
 * from central.
 */
export class ManagedApps {
  readonly #options: Omit<WatchOptions, 'signal' | 'trigger' | 'onChanged'>
  readonly #trigger: SyncTrigger
  readonly #ending = new AbortController()
  #watching: Promise<void> = Promise.resolve()
  #reported: readonly AppReport[] = []
  #debounceTimer: NodeJS.Timeout | undefined
  #listener: () => void = () => undefined

  constructor(options: Omit<WatchOptions, 'signal' | 'trigger' | 'onChanged'>, trigger = new SyncTrigger()) {
    this.#options = options
    this.#trigger = trigger
  }

  /**
   * Starts managing the applications. This is a separate step, so that an agent that fails to start touches nothing.
   */
  start(): void {
    const options = this.#options
    const onChanged = (): void => this.#changed()
    this.#watching = watchRepository({
      ...options,
      signal: this.#ending.signal,
      trigger: this.#trigger,
      onChanged,
    })
    this.#watching.catch((thrown: Error) =>
      options.log(`stopped managing applications: ${thrown.message}`, 'error'),
    )
    this.#changed()
  }

  list(): readonly AppReport[] {
    return this.#reported
  }

  onChanged(listener: () => void): void {
    this.#listener = listener
  }

  /** Resolves when the request is stored. The next sync executes it. */
  async control(request: Omit<AppControlMessage, 't' | 'n'>): Promise<void> {
    await controlApp(this.#options.dataDir, request)
    this.#trigger.fire()
  }

  /** Gives the current step some time to finish, so that applications are rarely left half deployed. */
  async stop(): Promise<void> {
    clearTimeout(this.#debounceTimer)
    this.#ending.abort()
    const enough = new AbortController()
    const timeout = setTimeout(LEAVE_MS, undefined, { signal: enough.signal }).catch(() => undefined)
    await Promise.race([this.#watching.catch(() => undefined), timeout])
    enough.abort()
  }

  #changed(): void {
    if (this.#debounceTimer !== undefined || this.#ending.signal.aborted) return
    this.#debounceTimer = globalThis.setTimeout(() => {
      this.#debounceTimer = undefined
      void this.#report()
    }, DEBOUNCE_MS)
  }

  async #report(): Promise<void> {
    const { dataDir, settings, log } = this.#options
    try {
      const { apps } = await readStatus(dataDir, settings())
      if (JSON.stringify(apps) === JSON.stringify(this.#reported)) return
      this.#reported = apps
      this.#listener()
    } catch (thrown) {
      log(`cannot report application status: ${(thrown as Error).message}`, 'error')
    }
  }
}
