import type { KonorError } from '../../actors/domain/errors/konor-error.ts'
import type { Clock } from '../../runtime/lib/ports/clock.ts'
import { type HookContext, runHook } from './hook-command.ts'

export const SETTLE_DEFAULT_MS = 1_000
const VERIFY_RETRY_MS = 250
/** One attempt of `--verify` may take this long, or the settle time if that is longer. */
const VERIFY_TIMEOUT_MS = 10_000
/** A mitigation waits this long for a hung `--verify`, plus three times the duration of its slowest success. */
const HUNG_VERIFY_MS = 2_000

/** Waits while the process runs. Resolves with false if the wait ends early without a crash. Throws at a crash. */
export type Watch = (durationMs: number) => Promise<boolean>

/** Runs the settle time and `--verify`. */
export class Verifier {
  readonly settleMs: number
  readonly #script: string | undefined
  #slowestMs: number | undefined

  constructor(script: string | undefined, settleMs = SETTLE_DEFAULT_MS) {
    this.#script = script
    this.settleMs = settleMs
  }

  /**
   * Retries `--verify` until it passes, and runs it once more at the end of the settle time. Only that last result
   * counts, because an early attempt may reach a process that has not reloaded yet.
   */
  async settle(context: HookContext, watch: Watch, mayHang: boolean): Promise<void> {
    const { settleMs } = this
    const { clock, ending } = context
    const isEnding = (): boolean => ending?.aborted === true
    const deadlineMs = clock.monotonicMs() + settleMs
    for (let isLast = settleMs === 0; !isEnding();) {
      const failure = await this.verify(context, mayHang)
      const leftMs = Math.max(0, Math.ceil(deadlineMs - clock.monotonicMs()))
      const waitMs = failure === undefined ? leftMs : Math.min(leftMs, VERIFY_RETRY_MS)
      if (isEnding() || !(await watch(waitMs))) return
      if (failure === undefined && leftMs === 0) return
      if (isLast || failure?.details?.['timedOut'] === true) {
        if (failure === undefined) return
        throw failure
      }
      isLast = waitMs === leftMs
    }
  }

  /** Makes one attempt. Resolves with its failure, if there is one. */
  async verify(context: HookContext, mayHang = false): Promise<KonorError | undefined> {
    if (this.#script === undefined) return undefined
    const hungMs = mayHang ? HUNG_VERIFY_MS + 3 * Math.ceil(this.#slowestMs ?? Infinity) : Infinity
    const timeoutMs = Math.min(hungMs, Math.max(this.settleMs, VERIFY_TIMEOUT_MS))
    const beganMs = context.clock.monotonicMs()
    const failure = await runHook('verify', this.#script, { ...context, timeoutMs })
    if (failure === undefined)
      this.#slowestMs = Math.max(this.#slowestMs ?? 0, context.clock.monotonicMs() - beganMs)
    return failure
  }
}

/** Returns a watch that ends early once `isOver` is true. */
export function watchUntil(isOver: () => boolean, watch: Watch, clock: Clock): Watch {
  return durationMs => {
    let cancel: (() => void) | undefined
    return new Promise<boolean>((resolve, reject) => {
      const poll = (): void => {
        if (isOver()) resolve(false)
        else cancel = clock.startTimer(VERIFY_RETRY_MS, poll)
      }
      poll()
      watch(durationMs).then(resolve, reject)
    }).finally(() => cancel?.())
  }
}
