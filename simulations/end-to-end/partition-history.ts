import { findNonLinearizable, type Operation } from '../checkers/linearizable.ts'

/** One request of a client, with times since the fault began. A `read` may be stale, and a `fresh-read` may not. */
export interface Call {
  readonly kind: 'write' | 'read' | 'fresh-read'
  readonly at: 'victim' | 'other'
  readonly fromMs: number
  readonly toMs: number
  /** `unknown` means no response, or `KONOR_ENGINE_UNDECIDED`. */
  readonly outcome: 'done' | 'refused' | 'unknown'
  /** The value that was written or read. */
  readonly value: number | null
  readonly isMarkedStale: boolean
}

/** A central marks its reads after 4 s. The rest allows for a machine under load. */
const UNMARKED_LAG_MS_MAX = 10_000

/** Checks the calls on one key. A refused write has no place in the history, so a read of its value is impossible. */
export function historyProblems(calls: readonly Call[]): string[] {
  const history = calls.flatMap(({ kind, fromMs: startedAt, toMs, outcome, value }): Operation[] => {
    if (outcome === 'refused' || kind === 'read' || (kind !== 'write' && outcome !== 'done')) return []
    const endedAt = outcome === 'done' ? toMs : Infinity
    return [{ startedAt, endedAt, did: { kind: kind === 'write' ? 'write' : 'read', value } }]
  })
  const impossible = findNonLinearizable(history)
  const outdated = calls.filter(call => isOutdated(calls, call))
  return [
    ...(impossible === undefined ? [] : [`no order of the calls explains ${JSON.stringify(impossible)}`]),
    ...outdated.map(
      ({ value, fromMs }) => `a read at ${fromMs} ms returned the old value ${value} as current`,
    ),
  ]
}

function isOutdated(calls: readonly Call[], { kind, outcome, value, fromMs, isMarkedStale }: Call): boolean {
  if (kind !== 'read' || outcome !== 'done' || isMarkedStale) return false
  const writes = calls.filter(one => one.kind === 'write' && one.outcome === 'done')
  const own = value === null ? { toMs: -Infinity } : writes.find(one => one.value === value)
  return (
    own !== undefined && writes.some(one => one.fromMs > own.toMs && one.toMs < fromMs - UNMARKED_LAG_MS_MAX)
  )
}

/** Returns the longest time in which no write succeeded at the victim, or at the other centrals. */
export function longestPauseMs(calls: readonly Call[], where: Call['at'] = 'other'): number {
  const ends = calls
    .filter(({ kind, at, outcome }) => kind === 'write' && at === where && outcome === 'done')
    .map(({ toMs }) => toMs)
    .toSorted((a, b) => a - b)
  return Math.max(0, ...ends.slice(1).map((ms, index) => ms - (ends[index] ?? ms)))
}
