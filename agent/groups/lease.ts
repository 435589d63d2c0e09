// A candidate can cut its node off, so that no rollback arrives. A candidate with a lease therefore expires once the
// node has reached neither central nor a peer for that long. A committed revision never expires.

import type { Now } from './group-input.ts'

/** A restarted agent has this long to reach central or a peer, even if the lease ran out while it was down. */
export const LEASE_GRACE_MS = 5_000
/** An isolation is stored after this time. It exceeds the gap between two probes, so those cause no writes. */
export const ISOLATION_STORED_AFTER_MS = 3_000

/** The period without a link to central and without an answer from a peer. Times are monotonic, except `wallMs`. */
export interface Isolation {
  readonly sinceMs: number
  readonly wallMs: number
  /** No lease expires before this time. */
  readonly graceUntilMs: number
  /** `lasting`: it must survive an agent restart. `expired`: it has outlasted the lease. */
  readonly is: 'recent' | 'lasting' | 'expired'
}

export function isolationFor(elapsedMs: number, now: Now): Isolation {
  const since = { sinceMs: now.monotonicMs - elapsedMs, wallMs: Math.trunc(now.wallMs - elapsedMs) }
  return { ...since, graceUntilMs: -Infinity, is: 'recent' }
}

/** Continues a stored isolation, so that a watchdog that keeps restarting the agent does not renew the lease. */
export function isolationAtStart(storedWallMs: number | null, now: Now): Isolation {
  const isolation = isolationFor(Math.max(0, now.wallMs - (storedWallMs ?? now.wallMs)), now)
  return { ...isolation, graceUntilMs: now.monotonicMs + LEASE_GRACE_MS }
}

/** Returns the next time at which `withIsolationTime` has another result. */
export function isolationDueAtMs(isolation: Isolation, leaseMs: number): number {
  if (isolation.is === 'expired') return Infinity
  const storedAtMs = isolation.is === 'recent' ? isolation.sinceMs + ISOLATION_STORED_AFTER_MS : Infinity
  return Math.min(storedAtMs, expiresAtMs(isolation, leaseMs))
}

/** Returns the same object if no transition is due. */
export function withIsolationTime(isolation: Isolation, leaseMs: number, now: Now): Isolation {
  if (isolationDueAtMs(isolation, leaseMs) > now.monotonicMs) return isolation
  return { ...isolation, is: expiresAtMs(isolation, leaseMs) <= now.monotonicMs ? 'expired' : 'lasting' }
}

function expiresAtMs({ sinceMs, graceUntilMs }: Isolation, leaseMs: number): number {
  return Math.max(sinceMs + leaseMs, graceUntilMs)
}
