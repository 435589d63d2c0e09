import { nodeClock } from '../lib/ports/node/node-clock.ts'

const POLL_MS_MAX = 10_000
/** A terminal shows live progress. */
const WATCHED_POLL_MS_MAX = 2_000
/** A command notices the end of a wait at most a tenth of that wait late. */
const SHARE_OF_WAIT = 0.1

interface PollingSession {
  readonly io: { readonly watched: boolean }
  readonly timeoutMs?: number | undefined
}

/**
 * Returns a function that gives the delay before the next poll. It grows with the time waited, so that pipelines in a
 * long soak cost central little, and it ends at `--timeout`. Use it only to wait for a lasting state.
 */
export function createPollDelay(
  { io, timeoutMs = Infinity }: PollingSession,
  minMs: number,
  nowMs = (): number => nodeClock.monotonicMs(),
): () => number {
  const startedMs = nowMs()
  const maxMs = io.watched ? WATCHED_POLL_MS_MAX : POLL_MS_MAX
  return () => {
    const waitedMs = nowMs() - startedMs
    return Math.max(minMs, Math.min(waitedMs * SHARE_OF_WAIT, maxMs, timeoutMs - waitedMs))
  }
}
