import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { Control } from '../../../core/contract/control.ts'
import type { HealthView } from '../../../core/contract/fleet-views.ts'
import type { ResetView } from '../../../core/contract/views.ts'
import type { EventView } from '../../../core/contract/views.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import type { HealthCheck } from '../reads/health-view.ts'

/** Interval for polling for the next role during a role change. */
const ROLE_POLL_MS = 100
/** Ample time for a stalled central to catch up. */
const CATCH_UP_MS = 10_000

export interface SwitchingOptions {
  /** Returns the `Control` of the current role, or undefined between roles. */
  current(): Control | undefined
  readonly clock: Clock
  readonly version: string
  readonly healthChecks: () => readonly HealthCheck[]
}

/**
 * A stable `Control` for the listeners of a central whose role changes. Each call goes to the current role, and a
 * pending wait is retried in the next role. An event stream ends with its role, and the reader resumes after its last
 * event, here or at another central.
 */
export class SwitchingControl {
  readonly control: Control
  readonly #options: SwitchingOptions
  /** Callbacks that run when the current role ends. */
  readonly #switchListeners = new Set<() => void>()

  constructor(options: SwitchingOptions) {
    this.#options = options
    const own: Partial<Control> = {
      events: (since, signal) => this.#events(since, signal),
      waitForJob: (id, timeoutMs) =>
        this.#waitAcrossRoles(timeoutMs, (control, leftMs) => control.waitForJob(id, leftMs)),
      waitForIndex: (index, timeoutMs) =>
        this.#waitAcrossRoles(timeoutMs, (control, leftMs) => control.waitForIndex(index, leftMs)),
      health: () => options.current()?.health() ?? this.#noRole(),
      index: () => options.current()?.index() ?? '0-0',
    }
    this.control = new Proxy({} as Control, {
      // `await` must not treat this proxy as a thenable.
      get: (_, name) => (name === 'then' ? undefined : (Reflect.get(own, name) ?? this.#forwarding(name))),
    })
  }

  /** Call after the role changes. */
  switched(): void {
    for (const end of this.#switchListeners) end()
  }

  #currentControl(): Control {
    const control = this.#options.current()
    if (control === undefined)
      throw new KonorError('KONOR_ENGINE_NO_LEADER', 'this central is changing its role: try again')
    return control
  }

  #forwarding(name: string | symbol): (...args: unknown[]) => unknown {
    return (...args) => {
      const control = this.#currentControl()
      return Reflect.apply(Reflect.get(control, name) as (...all: unknown[]) => unknown, control, args)
    }
  }

  async *#events(since: string | undefined, signal: AbortSignal): AsyncGenerator<EventView | ResetView> {
    const ending = new AbortController()
    const end = (): void => ending.abort()
    signal.addEventListener('abort', end, { once: true })
    this.#switchListeners.add(end)
    try {
      if (since !== undefined) await this.#caughtUp(since)
      if (!ending.signal.aborted) yield* this.#currentControl().events(since, ending.signal)
    } finally {
      this.#switchListeners.delete(end)
      signal.removeEventListener('abort', end)
    }
  }

  /** A reader from another central may be ahead of this one. Waiting avoids an unnecessary reset. */
  async #caughtUp(since: string): Promise<void> {
    const [index = ''] = since.split('.')
    // The stream itself handles an index that never arrives or is from another timeline.
    await this.control.waitForIndex(index, CATCH_UP_MS).catch(() => {})
  }

  /** Retries a wait across role changes. */
  async #waitAcrossRoles<T>(
    timeoutMs: number,
    wait: (control: Control, leftMs: number) => Promise<T>,
  ): Promise<T> {
    const { clock, current } = this.#options
    const untilMs = clock.monotonicMs() + timeoutMs
    for (;;) {
      const leftMs = Math.max(0, untilMs - clock.monotonicMs())
      const control = leftMs === 0 ? this.#currentControl() : current()
      if (control === undefined) {
        await new Promise<void>(resolve => void clock.startTimer(Math.min(leftMs, ROLE_POLL_MS), resolve))
        continue
      }
      const outcome = await this.#untilSwitched(wait(control, leftMs))
      if (outcome !== undefined) return outcome.value
    }
  }

  /**
   * Returns a call's result, or undefined if the role ends first. The call then continues and its result is ignored.
   */
  async #untilSwitched<T>(waiting: Promise<T>): Promise<{ readonly value: T } | undefined> {
    let end: () => void = () => {}
    const switched = new Promise<undefined>(resolve => (end = () => resolve(undefined)))
    this.#switchListeners.add(end)
    waiting.catch(() => {})
    try {
      return await Promise.race([waiting.then(value => ({ value })), switched])
    } finally {
      this.#switchListeners.delete(end)
    }
  }

  #noRole(): HealthView {
    const { version, healthChecks } = this.#options
    const role = { name: 'role', ok: false, detail: 'replaying the journal or changing its role' }
    return { ready: false, checks: [role, ...healthChecks()], cluster: '', timeline: 0, epoch: 0, version }
  }
}
