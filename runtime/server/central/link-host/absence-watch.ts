import { ABSENT_AFTER_DEFAULT, type GroupContext } from '../../../../actors/group/context.ts'
import type { LivenessState } from '../../../../actors/node/chart.ts'
import { nodeAddress, subscriptionAddress } from '../../../../actors/vocabulary/addresses.ts'
import { durationMs } from '../../../../actors/vocabulary/duration.ts'
import { groupNamed } from '../../../core/leader/lookups.ts'
import type { Leader } from '../../../core/leader/leader.ts'
import { type Absence, hasLeft, mayBeAbsent, wasOffered } from '../../../core/leader/commands/absence.ts'
import { mayBeForgotten } from '../../../core/leader/commands/ephemeral.ts'
import type { Input } from '../../../core/kernel/input.ts'
import { contextAt, contextOf, isIn } from '../../../core/kernel/actor-record.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import type { Logger } from '../../../lib/ports/logger.ts'
import { absenceInput, forgetInput } from './inputs.ts'
import { ABSENCE_LOOK_INTERVAL_MS, ABSENCES_PER_INPUT_MAX } from './link-host-options.ts'

/** An agent that is updated says farewell, and goes on with its part of a rollout when it is back. */
export const RESTARTED_WITHIN_MS = 60_000

/** An ephemeral node that is offline for so long was killed. It can be short: one that was only cut off joins again. */
export const FORGOTTEN_AFTER_MS = 60_000

export interface AbsenceWatchOptions {
  readonly leader: Leader
  readonly clock: Clock
  readonly logger: Logger
}

/**
 * Tells the journal which nodes their groups are to do without: those that said farewell, and those that have been
 * offline for longer than their group waits. Since when is in the journal, so a change of leader begins no new wait.
 * Ephemeral nodes are forgotten altogether.
 */
export class AbsenceWatch {
  readonly #options: AbsenceWatchOptions
  /** Nodes that the journal calls gone and that some group may still count → when to look at them again. */
  readonly #gone = new Map<string, number>()
  /** Those that were gone before this leader began: they may be on their way back to it. */
  readonly #inherited = new Set<string>()
  #isRecording = false

  constructor(options: AbsenceWatchOptions) {
    this.#options = options
  }

  /** The node's actor changed; undefined: it is not there any more. */
  noted(node: string, liveness: LivenessState | undefined): void {
    if (liveness === 'offline' || liveness === 'left') this.#gone.set(node, 0)
    else {
      this.#gone.delete(node)
      this.#inherited.delete(node)
    }
  }

  /** Notes that the nodes that are gone now were gone before this leader began. */
  inherit(): void {
    for (const node of this.#gone.keys()) this.#inherited.add(node)
  }

  /**
   * Looks at those that are due.
   *
   * @param mayAccuse whether everybody had the time to be heard: a farewell to this leader needs none.
   */
  look(mayAccuse: boolean): void {
    if (this.#isRecording) return
    const nowMs = this.#options.clock.monotonicMs()
    const absent: Absence[] = []
    const ended: string[] = []
    /** A node that is forgotten costs the fold as much as one absence for each of its groups. */
    let endedCount = 0
    for (const [node, dueMs] of this.#gone) {
      if (dueMs > nowMs || (!mayAccuse && this.#inherited.has(node))) continue
      if (absent.length + endedCount >= ABSENCES_PER_INPUT_MAX) break
      const counting = this.#groupsCounting(node)
      const isEphemeral = contextAt(this.#options.leader.view, nodeAddress(node))?.ephemeral === true
      // A node that no group counts needs no further look: its actor changes when it returns.
      if (counting.length === 0 && !isEphemeral) this.#gone.delete(node)
      else this.#gone.set(node, nowMs + ABSENCE_LOOK_INTERVAL_MS)
      if (isEphemeral && this.#hasEnded(node)) {
        ended.push(node)
        endedCount += 1 + counting.length
      } else absent.push(...this.#absencesOf(node, counting))
    }
    const inputs = [
      ...(absent.length > 0 ? [absenceInput(absent)] : []),
      ...(ended.length > 0 ? [forgetInput(ended)] : []),
    ]
    if (inputs.length > 0) this.#record(inputs)
  }

  #hasEnded(node: string): boolean {
    const { leader, clock } = this.#options
    const record = leader.view.get(nodeAddress(node))
    if (record === undefined || !mayBeForgotten(leader.view, node)) return false
    return hasLeft(record) || clock.wallMs() - contextOf(record).sinceMs >= FORGOTTEN_AFTER_MS
  }

  #groupsCounting(node: string): readonly string[] {
    const { view } = this.#options.leader
    const record = view.get(nodeAddress(node))
    if (record === undefined) return []
    return Object.keys(contextOf(record).groups).filter(group => {
      const subscription = view.get(subscriptionAddress(group, node))
      return subscription !== undefined && isIn(subscription, 'following')
    })
  }

  #absencesOf(node: string, groups: readonly string[]): readonly Absence[] {
    const { leader, clock } = this.#options
    const record = leader.view.get(nodeAddress(node))
    if (record === undefined) return []
    const { sinceMs } = contextOf(record)
    const awayMs = clock.wallMs() - sinceMs
    const patienceOf = (group: string): number => {
      if (!hasLeft(record)) return patienceMs(groupNamed(leader.view, group))
      const subscription = contextAt(leader.view, subscriptionAddress(group, node))
      const isAwaited = subscription !== undefined && wasOffered(leader.view, subscription)
      return isAwaited ? RESTARTED_WITHIN_MS : 0
    }
    return groups
      .filter(group => awayMs >= patienceOf(group))
      .map(group => ({ group, node }))
      .filter(one => mayBeAbsent(leader.view, one))
  }

  #record(inputs: readonly Input[]): void {
    const { leader, logger } = this.#options
    this.#isRecording = true
    Promise.all(inputs.map(input => leader.submitFact(input)))
      .catch((err: unknown) => logger.warn({ err }, 'could not record absent nodes; will retry'))
      .finally(() => (this.#isRecording = false))
  }
}

function patienceMs(group: GroupContext | undefined): number {
  return durationMs(group?.absentAfter ?? ABSENT_AFTER_DEFAULT)
}
