/** Deliberately generous, because test machines are slow and noisy. It only limits a hang. */
const POLL_TIMEOUT_MS = 30_000
const POLL_INTERVAL_MS = 15

export interface PollOptions {
  readonly timeoutMs?: number
  readonly intervalMs?: number
  /** Returns diagnostics for the timeout message, such as a program's output. */
  readonly onTimeout?: () => string
}

/** The result of a successful check: any value except `undefined`, `false` and `null`. */
export type Holding<T> = Exclude<T, undefined | false | null>

/**
 * Polls `check` until it returns a value other than `undefined`, `false` or `null`, and returns that value. A throw
 * counts as "not yet" and becomes the timeout's `cause`, so a client can poll before its server is up.
 *
 * @throws Error with `description` after `timeoutMs` (default 30 s).
 */
export async function pollUntil<T>(
  description: string,
  check: () => T | Promise<T>,
  options: PollOptions = {},
): Promise<Holding<T>> {
  const timeoutMs = options.timeoutMs ?? POLL_TIMEOUT_MS
  const deadlineMs = performance.now() + timeoutMs
  let failure: unknown
  for (;;) {
    // Only a check that starts after the deadline ends the wait, because another test may have blocked this process.
    const isLast = performance.now() >= deadlineMs
    try {
      const outcome = await check()
      if (holds(outcome)) return outcome
      failure = undefined
    } catch (error) {
      failure = error
    }
    if (isLast) break
    await new Promise(resume => setTimeout(resume, options.intervalMs ?? POLL_INTERVAL_MS))
  }
  const diagnostics = options.onTimeout?.() ?? ''
  throw new Error(
    `Waited ${timeoutMs} ms in vain until ${description}.${diagnostics === '' ? '' : `\n${diagnostics}`}`,
    failure === undefined ? undefined : { cause: failure },
  )
}

/** Returns whether a check succeeded. */
export function holds<T>(outcome: T): outcome is Holding<T> {
  return outcome !== undefined && outcome !== false && outcome !== null
}
