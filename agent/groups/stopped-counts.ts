// Notices when a process's request counts end together with a change or a restart. A higher log level or a wrong log
// file has that effect, and the process would otherwise pass as one that counts.

/** Traffic this recent was still running at the change. */
const RECENT_MS = 30_000
/** Requests that began before the change can end this much later. */
const HANDOVER_MS = 15_000
const SILENCE_MS = 60_000

/** All times are monotonic. */
export class StoppedCounts {
  #countedMs = -Infinity
  #changedMs = -Infinity

  counted(nowMs: number): void {
    this.#countedMs = nowMs
  }

  /** The process got other values, or one of its instances started or ended. */
  changed(nowMs: number): void {
    if (nowMs - this.#countedMs < RECENT_MS) this.#changedMs = nowMs
  }

  haveStopped(nowMs: number): boolean {
    return this.#countedMs < this.#changedMs + HANDOVER_MS && nowMs - this.#countedMs >= SILENCE_MS
  }
}
