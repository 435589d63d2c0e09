import { closeSync, constants, openSync } from 'node:fs'
import { isatty } from 'node:tty'

/** Signals that `konor run` forwards to its command. Apache's images stop with SIGWINCH. */
export const FORWARDED_SIGNALS = [
  'SIGTERM',
  'SIGINT',
  'SIGHUP',
  'SIGQUIT',
  'SIGUSR1',
  'SIGUSR2',
  'SIGWINCH',
  'SIGALRM',
  'SIGTTIN',
  'SIGTTOU',
] as const

/** A terminal suspends a background job with these. Without one, they add and remove gunicorn's workers. */
const JOB_SIGNALS: ReadonlySet<NodeJS.Signals> = new Set(['SIGTTIN', 'SIGTTOU'])

/**
 * The command is not restarted after these. A JVM dumps its threads on SIGQUIT and keeps running. `docker run` sends
 * SIGWINCH whenever its window changes, even to a container without a terminal.
 */
export const ENDING_SIGNALS: ReadonlySet<NodeJS.Signals> = new Set(['SIGTERM', 'SIGINT'])

/** The source of this process's signals. Tests supply their own. */
export interface SignalSource {
  /** Whether the command uses our controlling terminal. It must then stay in our process group. */
  readonly sharesTerminal: boolean
  /** Whether standard input was a terminal that has since been closed. */
  readonly isHungUp: () => boolean
  on(signal: NodeJS.Signals, listener: () => void): void
  off(signal: NodeJS.Signals, listener: () => void): void
}

export function processSignals(): SignalSource {
  const hadTerminal = isatty(0)
  return {
    sharesTerminal: hasControllingTerminal(),
    isHungUp: () => hadTerminal && !(isatty(0) && hasControllingTerminal()),
    on: (signal, listener) => void process.on(signal, listener),
    off: (signal, listener) => void process.off(signal, listener),
  }
}

function hasControllingTerminal(): boolean {
  try {
    closeSync(openSync('/dev/tty', constants.O_RDONLY | constants.O_NONBLOCK))
    return true
  } catch {
    // The kernel refuses this device to a process without one.
    return false
  }
}

/** Whether a signal ends the run. `hasProcess`: a process is running that SIGQUIT could be meant for. */
export function isStopRequest(signal: NodeJS.Signals, source: SignalSource, hasProcess: boolean): boolean {
  if (signal === 'SIGQUIT') return !hasProcess
  // A restarted process would have no reader for its output.
  return signal === 'SIGHUP' ? source.isHungUp() : ENDING_SIGNALS.has(signal)
}

/** Passes every forwarded signal to `onSignal`. Returns a function that stops listening. */
export function listenForSignals(
  source: SignalSource,
  onSignal: (signal: NodeJS.Signals) => void,
): () => void {
  const listeners = FORWARDED_SIGNALS.filter(
    signal => !(source.sharesTerminal && JOB_SIGNALS.has(signal)),
  ).map(signal => [signal, () => onSignal(signal)] as const)
  for (const [signal, listener] of listeners) source.on(signal, listener)
  return () => {
    for (const [signal, listener] of listeners) source.off(signal, listener)
  }
}
