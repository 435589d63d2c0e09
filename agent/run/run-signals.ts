import { type ChildProcess, spawn } from 'node:child_process'
import type { Clock } from '../../runtime/lib/ports/clock.ts'

/** Signals that `konor run` passes on to its command. */
const FORWARDED_SIGNALS = ['SIGTERM', 'SIGINT', 'SIGHUP', 'SIGQUIT', 'SIGUSR1', 'SIGUSR2'] as const

/** After these the command is not started again. SIGQUIT is none: a JVM prints its threads, and lives on. */
export const ENDING_SIGNALS: ReadonlySet<NodeJS.Signals> = new Set(['SIGTERM', 'SIGINT'])

/** Where signals to this process come from; tests bring their own. */
export interface SignalSource {
  /** Whether the terminal sends Ctrl-C to the command as well: then it is not passed on a second time. */
  readonly terminalSendsInterrupt: boolean
  on(signal: NodeJS.Signals, listener: () => void): void
  off(signal: NodeJS.Signals, listener: () => void): void
}

/** The signals of this process. */
export function processSignals(): SignalSource {
  return {
    terminalSendsInterrupt: process.stdin.isTTY === true,
    on: (signal, listener) => void process.on(signal, listener),
    off: (signal, listener) => void process.off(signal, listener),
  }
}

/** Passes every forwarded signal to `take`. Returns a function that ends it. */
export function listenForSignals(source: SignalSource, take: (signal: NodeJS.Signals) => void): () => void {
  const listeners = FORWARDED_SIGNALS.map(signal => [signal, () => take(signal)] as const)
  for (const [signal, listener] of listeners) source.on(signal, listener)
  return () => {
    for (const [signal, listener] of listeners) source.off(signal, listener)
  }
}

/** How much later than `konor run` the last process of a service may be told. */
const EVERYBODY_WITHIN_MS = 200
const LINE_LENGTH_MAX = 4_096

/**
 * A process that waits and does nothing. systemd signals every process of a service, a terminal every one of its group,
 * `pkill -f` all whose line holds a word: then the witness is hit as the program was, and `konor run` does not tell the
 * program again, which many take as an order to end at once.
 */
export class SignalWitness {
  readonly #line: string
  #child: ChildProcess | undefined
  #hit: Promise<void> = Promise.resolve()
  #isHit = false
  #closed = false

  constructor(command: readonly string[]) {
    this.#line = command.join(' ').replaceAll('\0', '').slice(0, LINE_LENGTH_MAX)
    this.#begin()
  }

  /** Whether a signal that has just come went to everybody. */
  async wasHit(clock: Clock): Promise<boolean> {
    if (this.#child === undefined) return false
    let cancel = (): void => undefined
    const late = new Promise<void>(resolve => (cancel = clock.startTimer(EVERYBODY_WITHIN_MS, resolve)))
    await Promise.race([this.#hit, late])
    cancel()
    if (!this.#isHit) return false
    this.#begin()
    return true
  }

  close(): void {
    this.#closed = true
    this.#child?.kill('SIGKILL')
  }

  #begin(): void {
    if (this.#closed) return
    this.#isHit = false
    // It reads from us: when we are gone, however that came, it ends as well.
    const child = spawn('/bin/sh', ['-c', 'read -r _', 'konor run: witness of signals for', this.#line], {
      stdio: ['pipe', 'ignore', 'ignore'],
      env: {},
    })
    this.#child = child
    this.#hit = new Promise(resolve => {
      child.once('exit', () => {
        this.#isHit = true
        resolve()
      })
    })
    // Without a shell, as in the smallest containers, there is no witness, and nothing that signals all processes.
    child.once('error', () => (this.#child = undefined))
    child.stdin?.on('error', () => undefined)
    child.unref()
    if (child.stdin !== null && 'unref' in child.stdin) (child.stdin as unknown as { unref(): void }).unref()
  }
}
