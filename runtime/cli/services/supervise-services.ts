import { EventEmitter, setMaxListeners } from 'node:events'
import { constants } from 'node:os'
import process from 'node:process'
import { setTimeout as sleep } from 'node:timers/promises'
import { printRunNote } from '../../../agent/run/run-command-options.ts'
import {
  ENDING_SIGNALS,
  isStopRequest,
  listenForSignals,
  processSignals,
  type SignalSource,
} from '../../../agent/run/run-signals.ts'
import { reportError } from '../run-program.ts'

/** The delay before a failed service starts again. It doubles, and resets after a run of the maximum length. */
const RETRY_MS = { min: 1_000, max: 60_000 }

/** What a service uses instead of the signals and the standard error of the process. */
export interface ServiceHost {
  readonly signals?: SignalSource
  /** Aborted at a stop request. */
  readonly signal?: AbortSignal
  readonly print?: (line: string) => void
}

export interface Service {
  readonly name: string
  readonly once: boolean
  readonly stopSignal: NodeJS.Signals | undefined
  /** Resolves with the exit code that a `konor run` of only this service would have. */
  run(host: ServiceHost): Promise<number>
}

/**
 * Runs services independently, until all have finished or a signal stops them. Resolves with the first exit code that
 * is not 0, in the order of the services.
 */
export async function superviseServices(services: readonly Service[]): Promise<number> {
  const source = processSignals()
  const relay = new EventEmitter().setMaxListeners(0)
  const stopping = new AbortController()
  setMaxListeners(0, stopping.signal)
  const stopListening = listenForSignals(source, received => {
    // SIGQUIT would stop only some programs, and leave the rest running.
    const signal = isStopRequest(received, source, false) && received !== 'SIGINT' ? 'SIGTERM' : received
    if (ENDING_SIGNALS.has(signal)) stopping.abort()
    relay.emit(signal)
  })
  const signals: SignalSource = {
    // In one process group, a program's signal to that group would stop the other services.
    sharesTerminal: false,
    isHungUp: source.isHungUp,
    on(signal, listener) {
      relay.on(signal, listener)
      // The stop request arrived while the service was loading.
      if (signal === 'SIGTERM' && stopping.signal.aborted) queueMicrotask(listener)
    },
    off: (signal, listener) => void relay.off(signal, listener),
  }
  const codes = await Promise.all(services.map(one => keepRunning(one, signals, stopping.signal)))
  stopListening()
  return codes.find(code => code !== 0) ?? 0
}

async function keepRunning(service: Service, signals: SignalSource, stop: AbortSignal): Promise<number> {
  const print = (line: string): void => printRunNote(`${service.name}: ${line}`)
  let delayMs = RETRY_MS.min
  while (!stop.aborted) {
    const beganMs = process.uptime() * 1_000
    // The listeners of a failed attempt must not pile up on `stop`.
    const attempt = new AbortController()
    const abort = (): void => attempt.abort()
    stop.addEventListener('abort', abort)
    const code = await service.run({ signals, signal: attempt.signal, print }).catch((thrown: unknown) => {
      const { exitCode, text } = reportError(thrown, false)
      for (const line of text.trimEnd().split('\n')) print(line)
      return exitCode
    })
    stop.removeEventListener('abort', abort)
    if (stop.aborted) return isStoppedBySignal(service, code) ? 0 : code
    if (code === 0 || service.once) {
      print(code === 0 ? 'finished' : `failed with exit code ${code}`)
      return code
    }
    if (process.uptime() * 1_000 - beganMs > RETRY_MS.max) delayMs = RETRY_MS.min
    print(`failed with exit code ${code}: starting again in ${delayMs / 1_000} s`)
    // A stop request rejects the wait, and ends the loop.
    await sleep(delayMs, undefined, { signal: stop }).catch(() => undefined)
    delayMs = Math.min(2 * delayMs, RETRY_MS.max)
  }
  return 0
}

/** An interrupted one-off command did not do its work, so its exit code stays. */
function isStoppedBySignal({ once, stopSignal = 'SIGTERM' }: Service, code: number): boolean {
  return !once && [...ENDING_SIGNALS, stopSignal].some(signal => code === 128 + constants.signals[signal])
}
