/** Maximum number of events at one instant of virtual time. It stops a program that wakes itself forever. */
const EVENTS_PER_INSTANT_MAX = 100_000
const SECOND_MS = 1_000

/** Thrown on a suspected livelock, because the run would never finish. */
export class LivelockError extends Error {}

/** Counts a world's events and stops the run if their rate is implausibly high. */
export class EventBudget {
  readonly #perSecondMax: number
  #instantMs = -Infinity
  #inInstant = 0
  #secondMs = -Infinity
  #inSecond = 0

  constructor(perSecondMax: number) {
    this.#perSecondMax = perSecondMax
  }

  /** Call before each event. Throws `LivelockError`. */
  take(nowMs: number): void {
    if (nowMs > this.#instantMs) this.#inInstant = 0
    if (nowMs >= this.#secondMs + SECOND_MS) {
      this.#secondMs = nowMs
      this.#inSecond = 0
    }
    this.#instantMs = nowMs
    if (++this.#inInstant > EVENTS_PER_INSTANT_MAX)
      throw new LivelockError(`more than ${EVENTS_PER_INSTANT_MAX} events at ${seconds(nowMs)}`)
    if (++this.#inSecond > this.#perSecondMax)
      throw new LivelockError(`more than ${this.#perSecondMax} events in the second up to ${seconds(nowMs)}`)
  }
}

function seconds(ms: number): string {
  return `${(ms / SECOND_MS).toFixed(3)} s: possible livelock`
}
