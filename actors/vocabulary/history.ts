/**
 * Two copies of a journal share their records up to the copy, and from there count sequences and epochs alike. Their
 * claims tell them apart: each leadership begins with one, and no two machines claim the same sequence in the same
 * millisecond.
 */
export interface Claim {
  readonly seq: number
  readonly wallMs: number
}

/** Claims that a cluster remembers. An agent that was away for more leaderships is judged by its epoch alone. */
export const CLAIMS_KEPT_MAX = 256

/** How far an agent has heard a history: up to record `seq`, under the leadership that began with `claim`. */
export interface HistoryMark {
  readonly timeline: number
  readonly claim: Claim
  readonly seq: number
}

/**
 * Why a central only looks. `restored` and `copied`: its data came from another central. `outrun`: most nodes follow a
 * history that its journal lacks.
 */
export type WhyLooking = 'restored' | 'copied' | 'outrun'

/** Whether a journal with these claims, the oldest first, and that ends at `headSeq`, holds all that an agent heard. */
export function holdsMark(claims: readonly Claim[], headSeq: number, { claim, seq }: HistoryMark): boolean {
  const place = claims.findIndex(one => isSameClaim(one, claim))
  if (place < 0) return claims.length >= CLAIMS_KEPT_MAX && claim.seq < (claims[0]?.seq ?? 0)
  return seq < (claims[place + 1]?.seq ?? headSeq + 1)
}

export function isSameClaim(one: Claim, other: Claim): boolean {
  return one.seq === other.seq && one.wallMs === other.wallMs
}
