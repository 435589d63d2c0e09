import { spawn } from 'node:child_process'
import type { Clock } from '../../runtime/lib/ports/clock.ts'
import type { AccessLog } from './access-log/access-log.ts'
import { failureText, getLoopback } from './loopback-get.ts'
import type { OutputMask } from './output-mask.ts'
import { maskSecrets } from '../sdk/secret-mask.ts'
import { pause } from './pause.ts'
import { LastLines } from './process-output.ts'
import { healthUrlOf } from './run-command-options.ts'
import { exitText } from './running-command.ts'
import { commandLineOf } from './shell-command.ts'

export const PROBE_TIMEOUT_MS = 5_000
/** The pause after a success, and after a failure. A rollout may be waiting for the next success. */
export const PROBE_PAUSE_MS = { healthy: 2_000, unhealthy: 1_000 }
/** The delay before a changed reason is reported doubles up to this, because each report costs central a record. */
const NEW_REASON_MAX_MS = 300_000
const SUBJECT = 'the --health probe'

export interface HealthOptions {
  /** The argument of `--health`. */
  readonly health?: string | undefined
  readonly clock: Clock
  readonly outputMask?: OutputMask | undefined
  /** It must not count the probe's requests. */
  readonly log?: AccessLog | undefined
  /** Ends the probing. */
  readonly signal: AbortSignal
  /** Called after every probe, with the reason if the program is unhealthy. */
  readonly report: (unhealthy: string | undefined) => void
  readonly warn: (message: string) => void
}

/** How much of a failed response is read for the reason. */
const BODY_BYTES_MAX = 16_384
/** How long to wait for output after a command exits, because a background child may hold the pipes. */
const DRAIN_MS = 250

/** Runs one attempt, until `signal` aborts. Resolves with the reason for a failure, or undefined. */
export type HealthProbe = (environment: NodeJS.ProcessEnv, signal: AbortSignal) => Promise<string | undefined>

/** Returns undefined without `--health`. Throws `KONOR_RUN_USAGE`. */
export function createHealthMonitor(options: HealthOptions): HealthMonitor | undefined {
  const { health } = options
  return health === undefined ? undefined : new HealthMonitor(parseHealthProbe(health, options.log), options)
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

  get isFailing(): boolean {
    return this.#failure !== undefined
  }

  get isUrl(): boolean {
    return healthUrlOf(this.#options.health ?? '') !== undefined
  }

  /** Makes one attempt, and reports nothing. */
  async passes(environment: NodeJS.ProcessEnv): Promise<boolean> {
    const attempt = new AbortController()
    let passes = false
    const done = this.#probe(environment, attempt.signal).catch(failureText)
    await pause(
      this.#options.clock,
      PROBE_TIMEOUT_MS,
      done.then(failure => (passes = failure === undefined)),
    )
    attempt.abort()
    return passes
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
    const result = await Promise.race([
      this.#probe(environment(), attempt.signal).catch(failureText),
      aborted,
    ])
    if (isCancelled) return
    cancelTimer()
    const failure = attempt.signal.aborted ? `did not finish within ${PROBE_TIMEOUT_MS / 1_000} s` : result
    this.#record(failure && `${SUBJECT} ${failure}`)
    const pauseMs = PROBE_PAUSE_MS[failure === undefined ? 'healthy' : 'unhealthy']
    cancelTimer = clock.startTimer(pauseMs, () => void this.check(environment))
  }

  #record(reason: string | undefined): void {
    const { clock, report, warn } = this.#options
    const [last, nowMs] = [this.#failure, clock.monotonicMs()]
    const isTooSoon = reason !== undefined && last !== undefined && nowMs < last.keptUntilMs
    if (reason !== last?.reason && !isTooSoon) {
      const sinceMs = last?.sinceMs ?? nowMs
      const keptUntilMs = nowMs + Math.min(nowMs - sinceMs, NEW_REASON_MAX_MS)
      this.#failure = reason === undefined ? undefined : { reason, sinceMs, keptUntilMs }
      warn(reason ?? `${SUBJECT} passes`)
    }
    const reported = this.#failure?.reason
    report(reported && this.#reportable(reported))
  }

  #reportable(reason: string): string {
    // A connection error has none of the program's output.
    const isConnectionError = reason.startsWith(`${SUBJECT} failed: `) && this.isUrl
    return isConnectionError ? reason : (this.#options.outputMask?.reportable(reason) ?? reason)
  }
}

/** Parses the argument of `--health`. Throws `KONOR_RUN_USAGE`. */
function parseHealthProbe(text: string, log: AccessLog | undefined): HealthProbe {
  const url = healthUrlOf(text)
  return (environment, signal) => (url ? probeUrl(url, signal, log) : probeCommand(text, environment, signal))
}

/** Unlike the other hooks, a probe runs every few seconds, so its output is not forwarded to the program's log. */
function probeCommand(script: string, env: NodeJS.ProcessEnv, signal: AbortSignal): ReturnType<HealthProbe> {
  return new Promise((resolve, reject) => {
    const [program, ...args] = commandLineOf(script, env)
    const child = spawn(program, args, { env, detached: true, stdio: ['ignore', 'pipe', 'pipe'] })
    const output = new LastLines()
    const streams = [child.stdout, child.stderr]
    const kill = (): void => {
      try {
        if (child.pid !== undefined) process.kill(-child.pid, 'SIGKILL')
      } catch {
        // The whole process group has exited.
      }
    }
    child.once('error', reject)
    for (const stream of streams) stream.on('data', (chunk: Buffer) => output.add(chunk))
    signal.addEventListener('abort', kill, { once: true })
    child.once('exit', () => {
      signal.removeEventListener('abort', kill)
      kill()
      setTimeout(() => streams.map(stream => stream.destroy()), DRAIN_MS).unref()
    })
    child.once('close', (code, killedBy) =>
      resolve(code === 0 ? undefined : withOutput(exitText({ code, signal: killedBy }), output)),
    )
  })
}

async function probeUrl(url: URL, signal: AbortSignal, log?: AccessLog): ReturnType<HealthProbe> {
  const withdraw = log?.expectProbe(url)
  const response = await getLoopback(url, signal).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ECONNREFUSED') withdraw?.()
    throw error
  })
  const { statusCode = 0 } = response
  if (statusCode < 400) {
    response.destroy()
    return statusCode < 300 ? undefined : `returned HTTP ${statusCode}, and redirects are not followed`
  }
  const body = new LastLines()
  let bytes = 0
  for await (const chunk of response as AsyncIterable<Buffer>) {
    body.add(chunk)
    if ((bytes += chunk.length) > BODY_BYTES_MAX) break
  }
  return withOutput(`returned HTTP ${statusCode}`, body)
}

function withOutput(what: string, output: LastLines): string {
  const lines = maskSecrets(output.text())
  return lines === '' ? what : `${what}: ${lines}`
}
