import { type ChildProcess, spawn } from 'node:child_process'
import type { Clock } from '../../runtime/lib/ports/clock.ts'

/** Signals that `konor run` forwards to its command. */
const FORWARDED_SIGNALS = ['SIGTERM', 'SIGINT', 'SIGHUP', 'SIGQUIT', 'SIGUSR1', 'SIGUSR2'] as const

/** The command is not restarted after these. SIGQUIT is excluded because a JVM dumps its threads and keeps running. */
export const ENDING_SIGNALS: ReadonlySet<NodeJS.Signals> = new Set(['SIGTERM', 'SIGINT'])

/** The source of this process's signals. Tests supply their own. */
export interface SignalSource {
  /** Whether the terminal also sends Ctrl-C to the command, so that it must not be forwarded. */
  readonly terminalSendsInterrupt: boolean
  on(signal: NodeJS.Signals, listener: () => void): void
  off(signal: NodeJS.Signals, listener: () => void): void
}

export function processSignals(): SignalSource {
  return {
    terminalSendsInterrupt: process.stdin.isTTY === true,
    on: (signal, listener) => void process.on(signal, listener),
    off: (signal, listener) => void process.off(signal, listener),
  }
}

/** Passes every forwarded signal to `onSignal`. Returns a function that stops listening. */
export function listenForSignals(
  source: SignalSource,
  onSignal: (signal: NodeJS.Signals) => void,
): () => void {
  const listeners = FORWARDED_SIGNALS.map(signal => [signal, () => onSignal(signal)] as const)
  for (const [signal, listener] of listeners) source.on(signal, listener)
  return () => {
    for (const [signal, listener] of listeners) source.off(signal, listener)
  }
}

/** Maximum delay between a broadcast signal reaching `konor run` and reaching the last process of the service. */
const BROADCAST_WINDOW_MS = 200
const LINE_LENGTH_MAX = 4_096

/**
 * An idle process that detects broadcast signals. systemd signals every process of a service, a terminal its whole
 * process group, and `pkill -f` every matching command line. If the witness was hit, so was the command. `konor run`
 * then does not forward the signal, because many programs treat a second one as a forced exit.
 */
export class BroadcastDetector {
  readonly #line: string
  #child: ChildProcess | undefined
  #signalled: Promise<void> = Promise.resolve()
  #isSignalled = false
  #closed = false

  constructor(command: readonly string[]) {
    this.#line = command.join(' ').replaceAll('\0', '').slice(0, LINE_LENGTH_MAX)
    this.#spawn()
  }

  /** Whether the signal that just arrived was a broadcast. */
  async wasBroadcast(clock: Clock): Promise<boolean> {
    if (this.#child === undefined) return false
    let cancel = (): void => undefined
    const late = new Promise<void>(resolve => (cancel = clock.startTimer(BROADCAST_WINDOW_MS, resolve)))
    await Promise.race([this.#signalled, late])
    cancel()
    if (!this.#isSignalled) return false
    this.#spawn()
    return true
  }

  close(): void {
    this.#closed = true
    this.#child?.kill('SIGKILL')
  }

  #spawn(): void {
    if (this.#closed) return
    this.#isSignalled = false
    // It reads from our pipe, so it exits whenever this process does.
    const child = spawn('/bin/sh', ['-c', 'read -r _', 'konor run: witness of signals for', this.#line], {
      stdio: ['pipe', 'ignore', 'ignore'],
      env: {},
    })
    this.#child = child
    this.#signalled = new Promise(resolve => {
      child.once('exit', () => {
        this.#isSignalled = true
        resolve()
      })
    })
    // Minimal containers have no shell and so no witness, but nothing there broadcasts signals either.
    child.once('error', () => (this.#child = undefined))
    child.stdin?.on('error', () => undefined)
    child.unref()
    if (child.stdin !== null && 'unref' in child.stdin) (child.stdin as unknown as { unref(): void }).unref()
  }
}
