import { type Backoff, backoffMs } from '../../runtime/ports/backoff.ts'
import type { SeededRandom } from '../../runtime/ports/seeded-random.ts'

/**
 * How long it is until a client tries again that has tried in vain for `triedMs`. The failed attempts are added up and
 * not played, so that a long outage costs no events.
 */
export function nextAttemptMs(backoff: Backoff, triedMs: number, random: SeededRandom): number {
  let atMs = 0
  for (let failures = 1; atMs < triedMs; failures++) atMs += backoffMs(backoff, failures, random.fraction())
  return atMs - triedMs
}
