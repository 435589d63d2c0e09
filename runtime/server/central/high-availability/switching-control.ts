import { KonorError } from '../../../../actors/vocabulary/errors/konor-error.ts'
import type { Control } from '../../../core/contract/control.ts'
import type { HealthView, ResetView } from '../../../core/contract/reads.ts'
import type { EventView } from '../../../core/contract/views.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import type { HealthCheck } from '../reads/health-view.ts'

/** Between two roles of a central it is looked so often whether it has the next one. */
const ROLE_POLL_MS = 100
/** A central that stood still has folded what it missed long before. */
const CATCH_UP_MS = 10_000

export interface SwitchingOptions {
  /** What this central answers in the role that it has now; undefined between two roles. */
  current(): Control | undefined
  readonly clock: Clock
  readonly version: string
  readonly healthChecks: () => readonly HealthCheck[]
}

/**
 * One `Control` for the doors of a central whose role changes. Each call goes to what the central is at that moment.
 * What waits is asked again of the next role; an event stream ends with the role, and its reader goes on, there or at
 * another central, after the last event that it has seen.
 */
export class SwitchingControl {
  readonly control: Control
  readonly #options: SwitchingOptions
  /** What ends with the role that this central has now. */
  readonly #atSwitch = new Set<() => void>()

  constructor(options: SwitchingOptions) {
    this.#options = options
    const own: Partial<Control> = {
      events: (since, signal) => this.#events(since, signal),
      waitForJob: (id, timeoutMs) =>
        this.#again(timeoutMs, (control, leftMs) => control.waitForJob(id, leftMs)),
      waitForIndex: (index, timeoutMs) =>
        this.#again(timeoutMs, (control, leftMs) => control.waitForIndex(index, leftMs)),
      health: () => options.current()?.health() ?? this.#noRole(),
      index: () => options.current()?.index() ?? '0-0',
    }
    this.control = new Proxy({} as Control, {
      // An `await` of this object must not take it for a promise.
      get: (_, name) => (name === 'then' ? undefined : (Reflect.get(own, name) ?? this.#forwarding(name))),
    })
  }

  /** The role of this central is another one now. */
  switched(): void {
    for (const end of this.#atSwitch) end()
  }

  #now(): Control {
    const control = this.#options.current()
    if (control === undefined)
      throw new KonorError('KONOR_ENGINE_NO_LEADER', 'this central is changing its role: try again')
    return control
  }

  #forwarding(name: string | symbol): (...args: unknown[]) => unknown {
    return (...args) => {
      const control = this.#now()
      return Reflect.apply(Reflect.get(control, name) as (...all: unknown[]) => unknown, control, args)
    }
  }

  async *#events(since: string | undefined, signal: AbortSignal): AsyncGenerator<EventView | ResetView> {
    const ending = new AbortController()
    const end = (): void => ending.abort()
    signal.addEventListener('abort', end, { once: true })
    this.#atSwitch.add(end)
    try {
      if (since !== undefined) await this.#caughtUp(since)
      if (!ending.signal.aborted) yield* this.#now().events(since, ending.signal)
    } finally {
      this.#atSwitch.delete(end)
      signal.removeEventListener('abort', end)
    }
  }

  /** A reader who comes from another central may have seen more than this one has folded, and is not to begin anew. */
  async #caughtUp(since: string): Promise<void> {
    const [index = ''] = since.split('.')
    // What never comes, or is of another timeline, is told by the stream itself.
    await this.control.waitForIndex(index, CATCH_UP_MS).catch(() => {})
  }

  /** Waits in one role after the other. */
  async #again<T>(timeoutMs: number, wait: (control: Control, leftMs: number) => Promise<T>): Promise<T> {
    const { clock, current } = this.#options
    const untilMs = clock.monotonicMs() + timeoutMs
    for (;;) {
      const leftMs = Math.max(0, untilMs - clock.monotonicMs())
      const control = leftMs === 0 ? this.#now() : current()
      if (control === undefined) {
        await new Promise<void>(resolve => void clock.startTimer(Math.min(leftMs, ROLE_POLL_MS), resolve))
        continue
      }
      const outcome = await this.#untilSwitched(wait(control, leftMs))
      if (outcome !== undefined) return outcome.value
    }
  }

  /** What a call comes to; undefined when the role ended first. The call goes on then, and its end is ignored. */
  async #untilSwitched<T>(waiting: Promise<T>): Promise<{ readonly value: T } | undefined> {
    let end: () => void = () => {}
    const switched = new Promise<undefined>(resolve => (end = () => resolve(undefined)))
    this.#atSwitch.add(end)
    waiting.catch(() => {})
    try {
      return await Promise.race([waiting.then(value => ({ value })), switched])
    } finally {
      this.#atSwitch.delete(end)
    }
  }

  #noRole(): HealthView {
    const { version, healthChecks } = this.#options
    const role = { name: 'role', ok: false, detail: 'replaying the journal or changing its role' }
    return { ready: false, checks: [role, ...healthChecks()], cluster: '', timeline: 0, epoch: 0, version }
  }
}
