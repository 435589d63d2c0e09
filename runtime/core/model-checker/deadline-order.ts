import type { ActorEvent } from '../../../actors/vocabulary/instruction.ts'

/**
 * A deadline of a play. Nodes and people act at any time, so the play knows no time of day; but it knows enough of the
 * order of deadlines that none overtakes one that certainly comes first.
 */
export interface PlayDeadline {
  readonly event: ActorEvent
  /** For scenarios, in which time passes. */
  readonly dueMs: number
  /** Undefined where it depends on an answer. */
  readonly delayMs: number | undefined
  /** Deadlines that certainly come before it. */
  readonly behind: readonly string[]
  /** How much later it is due than other deadlines, where that is known exactly. */
  readonly laterMs: Readonly<Record<string, number>>
  /** How often `laterMs` was carried from a deadline that came to those that began with it. */
  readonly carried: number
}

/**
 * A short deadline that begins again and again beside a long one would make a moment of each round. After so many
 * rounds either may come first.
 */
const CARRIED_MAX = 3

/** What a step did to the deadlines that run after it. */
export interface Timing {
  readonly begun: readonly string[]
  /** Those that it cancelled or began anew, and the one that came. */
  readonly ended: ReadonlySet<string>
  /** The deadline that the step began with, if any. */
  readonly came: string | undefined
}

/** The deadlines that run after a step, each with what is known of its place among them. */
export function ordered(
  running: ReadonlyMap<string, PlayDeadline>,
  timing: Timing,
): Record<string, PlayDeadline> {
  const { begun, ended, came } = timing
  /** What is left of a deadline at this step, where that is known. */
  const leftMs = (id: string, { delayMs, laterMs, carried }: PlayDeadline): number | undefined => {
    if (begun.includes(id)) return delayMs
    return came === undefined || carried >= CARRIED_MAX ? undefined : laterMs[came]
  }
  const placed = (id: string, one: PlayDeadline): PlayDeadline => {
    const isNew = begun.includes(id)
    const laterMs = Object.fromEntries(Object.entries(one.laterMs).filter(([other]) => !ended.has(other)))
    const behind = one.behind.filter(other => !ended.has(other))
    let isCarried = false
    for (const [otherId, other] of running) {
      if (otherId === id || !(isNew || begun.includes(otherId))) continue
      const [ownMs, otherMs] = [leftMs(id, one), leftMs(otherId, other)]
      if (ownMs !== undefined && otherMs !== undefined) {
        laterMs[otherId] = ownMs - otherMs
        isCarried = !isNew
      }
      // Of one that runs already at most its whole length is left.
      if ((ownMs ?? 0) > (otherMs ?? other.delayMs ?? Infinity)) behind.push(otherId)
    }
    const carried = Object.keys(laterMs).length === 0 ? 0 : one.carried + (isCarried ? 1 : 0)
    return { ...one, behind: behind.sort(), laterMs, carried }
  }
  return Object.fromEntries([...running].map(([id, one]) => [id, placed(id, one)]))
}
