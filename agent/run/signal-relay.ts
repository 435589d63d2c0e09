import type { Clock } from '../../runtime/lib/ports/clock.ts'
import { BroadcastDetector } from './idle-shells.ts'
import { isStopRequest, listenForSignals, type SignalSource } from './run-signals.ts'
import type { CommandExit } from './running-command.ts'
import type { SupervisedCommand } from './supervised-command.ts'

/** Two stop requests within this time count as one, because a service manager and `npm` may both send it. */
const ONE_REQUEST_MS = 200
/** An exit within this time after SIGQUIT is attributed to the signal. */
const QUIT_MS = 5_000
/** A terminal sends these to its whole process group. */
const TERMINAL_SIGNALS: ReadonlySet<NodeJS.Signals> = new Set(['SIGINT', 'SIGQUIT', 'SIGWINCH'])

export interface SignalRelayOptions {
  readonly source: SignalSource
  readonly commandLine: readonly string[]
  readonly command: SupervisedCommand
  /** Replaces the signal of a stop request, and is one itself. */
  readonly stopSignal: NodeJS.Signals | undefined
  readonly clock: Clock
  /** Called once, at the first stop request. */
  readonly onStop: (signal: NodeJS.Signals) => void
}

/** Forwards the signals that `konor run` receives to its command, and stops the command on a stop request. */
export class SignalRelay {
  readonly #options: SignalRelayOptions
  readonly #broadcastDetector: BroadcastDetector
  readonly #stopListening: () => void
  #stopRequestedMs: number | undefined
  #stopped: Promise<void> | undefined
  /** Which start of the command last received SIGQUIT, and when. */
  #quit = { start: 0, atMs: 0 }

  constructor(options: SignalRelayOptions) {
    this.#options = options
    this.#broadcastDetector = new BroadcastDetector(options.commandLine, options.source.sharesTerminal)
    this.#stopListening = listenForSignals(options.source, signal => void this.#onSignal(signal))
  }

  get isStopping(): boolean {
    return this.#stopRequestedMs !== undefined
  }

  /** SIGQUIT stops some programs and makes others print diagnostics. Only a subsequent exit distinguishes them. */
  causedByQuit({ signal }: CommandExit): boolean {
    const { command, clock } = this.#options
    if (this.#quit.start !== command.starts) return false
    return signal === 'SIGQUIT' || clock.monotonicMs() - this.#quit.atMs < QUIT_MS
  }

  /** Stops the command. `delivered` resolves with whether it has already received the signal from another sender. */
  stop(signal: NodeJS.Signals, delivered = Promise.resolve(false)): void {
    const { command, stopSignal = signal, clock, onStop } = this.#options
    this.#stopRequestedMs = clock.monotonicMs()
    command.stopStarting()
    this.#stopped = delivered.then(isDelivered =>
      command.end(stopSignal, isDelivered && stopSignal === signal),
    )
    onStop(signal)
  }

  /** Waits until a requested stop has terminated every process of the command, then stops listening. */
  async close(): Promise<void> {
    await this.#stopped
    this.#broadcastDetector.close()
    this.#stopListening()
  }

  async #onSignal(signal: NodeJS.Signals): Promise<void> {
    const { source, command, stopSignal, clock } = this.#options
    const isTerminalSignal = source.sharesTerminal && TERMINAL_SIGNALS.has(signal)
    const delivered = this.#broadcastDetector.wasBroadcast(clock).then(isHit => isHit ?? isTerminalSignal)
    // Apache passes a signal on to its process group, which includes this process on a terminal.
    const mayBeEcho = source.sharesTerminal && !isTerminalSignal && !source.isHungUp() && command.isSignaled
    if (mayBeEcho && (await delivered)) return
    const isStop =
      isStopRequest(signal, source, command.hasProcess) || (signal === stopSignal && !isTerminalSignal)
    if (signal === 'SIGQUIT') this.#quit = { start: command.starts, atMs: clock.monotonicMs() }
    const requestedMs = this.#stopRequestedMs
    if (isStop && requestedMs === undefined) return this.stop(signal, delivered)
    if (requestedMs === undefined || signal !== 'SIGTERM') {
      if (!(await delivered)) command.signal(signal)
    } else if (clock.monotonicMs() - requestedMs > ONE_REQUEST_MS) command.kill()
  }
}
