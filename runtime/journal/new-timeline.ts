import type { Clock } from '../lib/ports/clock.ts'
import type { Random } from '../lib/ports/random.ts'

/** Two that begin above the same one in the same millisecond, or by clocks that are behind, still differ. */
const SPREAD = 1_000

/**
 * Names a timeline that begins now: later than `above`, and one that nobody else begins, though he had the same backup.
 * So a revision, an epoch or an index names one thing in its timeline, however often a backup is restored. The wall
 * clock keeps them apart and mostly in order; that commands are ordered rests on `above` alone.
 */
export function newTimeline(
  above: number,
  { clock, random }: { readonly clock: Pick<Clock, 'wallMs'>; readonly random: Random },
): number {
  return Math.max(above, Math.floor(clock.wallMs())) + 1 + Math.floor(random.fraction() * SPREAD)
}
