import type { Clock } from '../../../lib/ports/clock.ts'

/** Ended sessions that are remembered; past that the first are forgotten, and a copy of their cookie is good again. */
export const ENDED_SESSIONS_MAX = 10_000

/**
 * The sessions that somebody ended before they ran out, until they would have. `save` keeps them where a restart finds
 * them again; without it they are in memory alone.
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

  /** Ends a session at once. Resolves when that is on disk, and so outlives a restart. */
  add(id: string, untilMs: number): Promise<void> {
    this.#untilMs.set(id, untilMs)
    this.#forget()
    // One after the other: the file is written whole, and the last one must win.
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
