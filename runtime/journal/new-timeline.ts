import type { Clock } from '../lib/ports/clock.ts'
import type { Random } from '../lib/ports/random.ts'

/** Jitter for timelines created above the same one in the same millisecond, or with lagging clocks. */
const JITTER = 1_000

/**
 * Returns a new timeline ID that is greater than `above` and differs from that of any other restore of the same
 * backup. A revision, epoch or index is therefore unambiguous within its timeline. The wall clock keeps IDs distinct
 * and roughly ordered, but the ordering of commands relies only on `above`.
 */
export function newTimeline(
  above: number,
  { clock, random }: { readonly clock: Pick<Clock, 'wallMs'>; readonly random: Random },
): number {
  return Math.max(above, Math.floor(clock.wallMs())) + 1 + Math.floor(random.fraction() * JITTER)
}
