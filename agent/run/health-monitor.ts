import type { Clock } from '../../runtime/lib/ports/clock.ts'
import { type HealthProbe, parseHealthProbe } from './health-probe.ts'
import type { OutputMask } from './output-mask.ts'

export const PROBE_TIMEOUT_MS = 5_000
/** The pause after a success, and after a failure. A rollout may be waiting for the next success. */
export const PROBE_PAUSE_MS = { healthy: 2_000, unhealthy: 1_000 }
/** The delay before a changed reason is reported doubles up to this, because each report costs central a record. */
const NEW_REASON_MAX_MS = 300_000

export interface HealthOptions {
  /** The argument of `--health`. */
  readonly health?: string | undefined
  readonly clock: Clock
  readonly outputMask?: OutputMask | undefined
  /** Ends the probing. */
  readonly signal: AbortSignal
  /** Called after every probe, with the reason if the program is unhealthy. */
  readonly report: (unhealthy: string | undefined) => void
  readonly warn: (message: string) => void
}

/** Returns undefined without `--health`. Throws `KONOR_RUN_USAGE`. */
export function createHealthMonitor(options: HealthOptions): HealthMonitor | undefined {
  const { health } = options
  return health === undefined ? undefined : new HealthMonitor(parseHealthProbe(health), options)
}

/**
 * Runs the `--health` probe for the program's whole life, one attempt at a time. It only reports: the agent holds back
 * the acknowledgement of an unhealthy process, and decides when the node has failed.
 */
export class HealthMonitor {
  readonly #probe: HealthProbe
  readonly #options: HealthOptions
  /** Cancels the current attempt, or the pause after it. */
  #cancel: () => void = () => undefined
  #failure: { readonly reason: string; readonly sinceMs: number; readonly keptUntilMs: number } | undefined

  constructor(probe: HealthProbe, options: HealthOptions) {
    this.#probe = probe
    this.#options = options
    options.signal.addEventListener('abort', () => this.#cancel(), { once: true })
  }

  /** Probes now and then periodically. Resolves after the first report. An attempt in progress is discarded. */
  async check(environment: () => NodeJS.ProcessEnv): Promise<void> {
    const { clock, signal } = this.#options
    this.#cancel()
    if (signal.aborted) return
    const attempt = new AbortController()
    let isCancelled = false
    let cancelTimer = clock.startTimer(PROBE_TIMEOUT_MS, () => attempt.abort())
    this.#cancel = () => {
      isCancelled = true
      cancelTimer()
      attempt.abort()
    }
    // A command that cannot be killed, such as one that waits for a disk, must not stop the probing.
    const aborted = new Promise<undefined>(resolve =>
      attempt.signal.addEventListener('abort', () => resolve(undefined)),
    )
    const result = await Promise.race([this.#probe(environment(), attempt.signal).catch(describe), aborted])
    if (isCancelled) return
    cancelTimer()
    const failure = attempt.signal.aborted ? `did not finish within ${PROBE_TIMEOUT_MS / 1_000} s` : result
    this.#record(failure && `the --health probe ${failure}`)
    const pauseMs = PROBE_PAUSE_MS[failure === undefined ? 'healthy' : 'unhealthy']
    cancelTimer = clock.startTimer(pauseMs, () => void this.check(environment))
  }

  #record(reason: string | undefined): void {
    const { clock, report, warn, outputMask } = this.#options
    const [last, nowMs] = [this.#failure, clock.monotonicMs()]
    const isTooSoon = reason !== undefined && last !== undefined && nowMs < last.keptUntilMs
    if (reason !== last?.reason && !isTooSoon) {
      const sinceMs = last?.sinceMs ?? nowMs
      const keptUntilMs = nowMs + Math.min(nowMs - sinceMs, NEW_REASON_MAX_MS)
      this.#failure = reason === undefined ? undefined : { reason, sinceMs, keptUntilMs }
      warn(reason ?? 'the --health probe passes')
    }
    const reported = this.#failure?.reason
    report(reported && (outputMask?.reportable(reported) ?? reported))
  }
}

/** A failure to connect to both addresses of `localhost` has a code, but no message. */
function describe({ code, message }: NodeJS.ErrnoException): string {
  return `failed: ${message || code}`
}
