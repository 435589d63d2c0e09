import type { Clock } from '../../../lib/ports/clock.ts'

/** Maximum ended sessions remembered. The oldest are evicted, which makes a copy of their cookie valid again. */
const ENDED_SESSIONS_MAX = 10_000

/**
 * A denylist of signed-out sessions, retained until they would have expired. `save` persists it across restarts.
 * Without `save`, it is only in memory.
 */
export class EndedSessions {
  readonly #clock: Clock
  readonly #save: (text: string) => Promise<void>
  readonly #untilMs = new Map<string, number>()
  #saving: Promise<void> = Promise.resolve()

  constructor(clock: Clock, saved = '', save: (text: string) => Promise<void> = async () => undefined) {
    this.#clock = clock
    this.#save = save
    for (const line of saved.split('\n')) {
      const [, id, untilMs] = /^([0-9a-f]{32}) (\d{1,15})$/.exec(line) ?? []
      if (id !== undefined) this.#untilMs.set(id, Number(untilMs))
    }
  }

  has(id: string): boolean {
    return this.#untilMs.has(id)
  }

  /** Ends a session immediately. Resolves when the change is durable. */
  add(id: string, untilMs: number): Promise<void> {
    this.#untilMs.set(id, untilMs)
    this.#forget()
    // Serialize saves, because each rewrites the whole file and the last one must win.
    this.#saving = this.#saving.catch(() => undefined).then(() => this.#save(this.#text()))
    return this.#saving
  }

  #forget(): void {
    const nowMs = this.#clock.wallMs()
    for (const [id, untilMs] of this.#untilMs)
      if (untilMs <= nowMs || this.#untilMs.size > ENDED_SESSIONS_MAX) this.#untilMs.delete(id)
  }

  #text(): string {
    return [...this.#untilMs].map(([id, untilMs]) => `${id} ${untilMs}\n`).join('')
  }
}
