import process from 'node:process'

const SIGNALS = ['SIGINT', 'SIGTERM'] as const

/** Signals that a user or supervisor wants a long rehearsal or simulation to stop. */
export interface Interruption {
  readonly signal: AbortSignal
  /** Restores the default signal handling. */
  release(): void
}

/** The first SIGINT or SIGTERM aborts `signal`. A second one terminates the process. */
export function awaitInterruption(): Interruption {
  const interruption = new AbortController()
  const release = (): void => {
    for (const name of SIGNALS) process.off(name, interrupt)
  }
  const interrupt = (): void => {
    release()
    interruption.abort()
  }
  for (const name of SIGNALS) process.on(name, interrupt)
  return { signal: interruption.signal, release }
}
