import * as wire from './wire.ts'

/**
 * The record that starts a leadership term. Two copies of a journal share a prefix and then reuse the same sequence
 * numbers and epochs. Claims distinguish the copies, because no two machines claim the same sequence number in the
 * same millisecond.
 */
export const claimShape = wire.struct({
  seq: wire.count,
  wallMs: wire.count,
})
export type Claim = wire.Of<typeof claimShape>

/** Maximum number of claims retained. An agent that missed more terms is checked only by its epoch. */
export const CLAIMS_KEPT_MAX = 256

/** An agent's position in a history: record `seq`, in the term that started with `claim`. */
export const historyMarkShape = wire.struct({
  timeline: wire.count,
  claim: claimShape,
  seq: wire.count,
})
export type HistoryMark = wire.Of<typeof historyMarkShape>

/**
 * Why a central is in recovery mode. `restored` and `copied` mean that its data came from another central. `outrun`
 * means that most nodes follow a history that its journal lacks.
 */
export type RecoveryReason = 'restored' | 'copied' | 'outrun'

/**
 * Returns whether a journal contains everything that an agent has received. The journal has `claims`, oldest first,
 * and ends at `headSeq`.
 */
export function containsMark(
  claims: readonly Claim[],
  headSeq: number,
  { claim, seq }: HistoryMark,
): boolean {
  const index = claims.findIndex(one => isSameClaim(one, claim))
  if (index < 0) return claims.length >= CLAIMS_KEPT_MAX && claim.seq < (claims[0]?.seq ?? 0)
  return seq < (claims[index + 1]?.seq ?? headSeq + 1)
}

export function isSameClaim(one: Claim, other: Claim): boolean {
  return one.seq === other.seq && one.wallMs === other.wallMs
}
