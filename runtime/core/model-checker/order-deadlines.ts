import type { ActorEvent } from '../../../actors/domain/instruction.ts'

/**
 * A deadline in the model. Nodes and users can act at any time, so the model has no clock. It tracks a partial order
 * instead, so that no deadline fires before one that must be earlier.
 */
export interface ModelDeadline {
  readonly event: ActorEvent
  /** Used by scenarios, which do track time. */
  readonly dueMs: number
  /** Undefined if it depends on a response. */
  readonly delayMs: number | undefined
  /** Deadlines that must fire before this one. */
  readonly behind: readonly string[]
  /** Offsets from other deadlines, where they are known exactly. */
  readonly laterMs: Readonly<Record<string, number>>
  /** How many times `laterMs` was propagated from a fired deadline to the deadlines that it started. */
  readonly carried: number
}

/**
 * A short deadline that keeps restarting during a long one would create a new state per round. After this many rounds,
 * either may fire first.
 */
const CARRIED_MAX = 3

/** The effect of one step on the deadlines. */
interface Timing {
  readonly begun: readonly string[]
  /** Deadlines that the step canceled or restarted, and the one that fired. */
  readonly ended: ReadonlySet<string>
  /** The deadline that triggered the step, if any. */
  readonly firedDeadline: string | undefined
}

/** Returns the pending deadlines after a step, with updated ordering constraints. */
export function orderDeadlines(
  running: ReadonlyMap<string, ModelDeadline>,
  timing: Timing,
): Record<string, ModelDeadline> {
  const { begun, ended, firedDeadline } = timing
  /** The remaining time of a deadline at this step, if known. */
  const leftMs = (id: string, { delayMs, laterMs, carried }: ModelDeadline): number | undefined => {
    if (begun.includes(id)) return delayMs
    return firedDeadline === undefined || carried >= CARRIED_MAX ? undefined : laterMs[firedDeadline]
  }
  const placed = (id: string, one: ModelDeadline): ModelDeadline => {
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
      // The remaining time of a running deadline is at most its full delay.
      if ((ownMs ?? 0) > (otherMs ?? other.delayMs ?? Infinity)) behind.push(otherId)
    }
    const carried = Object.keys(laterMs).length === 0 ? 0 : one.carried + (isCarried ? 1 : 0)
    return { ...one, behind: behind.sort(), laterMs, carried }
  }
  return Object.fromEntries([...running].map(([id, one]) => [id, placed(id, one)]))
}
