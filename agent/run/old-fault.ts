import { isKonorError } from '../../actors/domain/errors/konor-error.ts'
import type { Clock } from '../../runtime/lib/ports/clock.ts'
import type { SocketClient } from '../sdk/connect.ts'
import type { Snapshot } from '../sdk/snapshot.ts'
import { isHookNotRunnable } from './hook-command.ts'

const PROBE_PAUSE_MS = 5_000

/** The steps of a change that an outage can fail. */
export type Step = 'start' | 'reload' | 'verify'

/** Returns undefined for a failure that no outage explains, such as a mistyped hook or an ignored signal. */
export function failedStepOf(thrown: unknown): Step | undefined {
  if (!isKonorError(thrown)) return thrown instanceof Error ? 'start' : undefined
  if (thrown.code === 'KONOR_RUN_NOT_READY') return 'start'
  if (thrown.details?.['exitCode'] === undefined || isHookNotRunnable(thrown)) return undefined
  if (thrown.code === 'KONOR_RUN_RELOAD_FAILED') return 'reload'
  return thrown.code === 'KONOR_RUN_VERIFY_FAILED' ? 'verify' : undefined
}

export interface OldFaultOptions {
  readonly clock: Clock
  readonly signal: AbortSignal
  readonly client: () => SocketClient | undefined
  /** A command that waits for its restart is not probed. */
  readonly isDown?: () => boolean
  /** Applies a rejected revision again. Logs and throws the reason for another rejection. */
  readonly retry: (client: SocketClient, snapshot: Snapshot) => Promise<unknown>
  readonly warn: (message: string) => void
}

/** Repeats the failed hooks once. Resolves with the failure, if there is one. */
type Probe = (signal: AbortSignal) => Promise<Error | undefined>

/**
 * A failure that the program also has with its earlier values. The process is unhealthy until a probe passes. A
 * committed revision that the failure rejected is then applied again, once.
 */
export class OldFault {
  readonly #options: OldFaultOptions
  #failure: Error | undefined
  #healthReason: string | undefined
  #rejected: { readonly snapshot: Snapshot; isMissed: boolean } | undefined
  #retried: Snapshot | undefined
  #cancel: () => void = () => undefined

  constructor(options: OldFaultOptions) {
    this.#options = options
    options.signal.addEventListener('abort', () => this.pause(), { once: true })
  }

  get failure(): Error | undefined {
    return this.#failure
  }

  get step(): Step | undefined {
    return failedStepOf(this.#failure)
  }

  /** Receives the result of `--health`, which shares the process's status with the fault. */
  reportHealth(reason: string | undefined): void {
    this.#healthReason = reason
    this.#report()
  }

  /** Keeps the first message of a step, because each new one costs central a record. */
  record(failure: Error): void {
    if (this.#rejected !== undefined) this.#rejected.isMissed = true
    if (this.#failure !== undefined && failedStepOf(failure) === this.step) return
    this.#failure = failure
    this.#options.warn(`the program also failed with its earlier values: ${failure.message}`)
  }

  /** The program works, with `applied` if that is given. */
  clear(applied?: Snapshot): void {
    if (applied?.activation === this.#rejected?.snapshot.activation) this.#rejected = undefined
    if (this.#failure === undefined) return
    this.#failure = undefined
    this.#options.warn('the program has recovered')
    this.#report()
  }

  /** The next probe shows whether the restored values fail too. */
  recordRejection(snapshot: Snapshot): void {
    if (snapshot !== this.#retried) this.#rejected = { snapshot, isMissed: this.#failure !== undefined }
  }

  /** Kills a running probe, so that a hung one delays no change. */
  pause(): void {
    this.#cancel()
  }

  resume(probe: Probe, delayMs: number): void {
    const { clock, signal } = this.#options
    if (signal.aborted || (this.#failure ?? this.#rejected) === undefined) return
    const paused = new AbortController()
    // The acknowledgement must precede a report of bad health, or the agent would hold it back.
    const cancelReport = clock.startTimer(0, () => this.#report())
    const cancelProbe = clock.startTimer(delayMs, () => {
      void this.#check(probe, paused.signal)
        // `retry` logs its rejection. The next check repeats anything else that failed.
        .catch(() => undefined)
        .then(() => paused.signal.aborted || this.resume(probe, PROBE_PAUSE_MS))
    })
    this.#cancel = () => {
      paused.abort()
      cancelReport()
      cancelProbe()
    }
  }

  async #check(probe: Probe, paused: AbortSignal): Promise<void> {
    if (this.#options.isDown?.() === true) return
    const failure = await probe(paused)
    if (paused.aborted) return
    if (failure !== undefined) return this.record(failure)
    this.clear()
    const client = this.#options.client()
    if (client === undefined || this.#rejected === undefined) return
    const { snapshot, isMissed } = this.#rejected
    const isWanted = (): boolean => isMissed && client.snapshot.activation === snapshot.activation
    if (isWanted() && ((await client.committedRevision()) !== snapshot.revision || paused.aborted)) return
    this.#rejected = undefined
    if (!isWanted()) return
    this.#retried = snapshot
    await this.#options.retry(client, snapshot)
    if (isWanted()) client.withdrawRejection()
  }

  #report(): void {
    const reason = this.#failure?.message ?? this.#healthReason
    this.#options.client()?.reportHealth(reason === undefined, reason)
  }
}
