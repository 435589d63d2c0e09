import type { GroupContext } from '../../../../actors/group/context.ts'
import type { LivenessState } from '../../../../actors/node/statechart.ts'
import { nodeAddress, subscriptionAddress } from '../../../../actors/domain/addresses.ts'
import { durationMs } from '../../../../actors/domain/duration.ts'
import { groupNamed } from '../../../core/leader/state-queries.ts'
import type { Leader } from '../../../core/leader/leader.ts'
import {
  type Absence,
  hasLeft,
  mayBeAbsent,
  hasStartedRollout,
} from '../../../core/leader/commands/absence.ts'
import { mayBeForgotten } from '../../../core/leader/commands/ephemeral.ts'
import type { Input } from '../../../core/kernel/input.ts'
import { contextAt, contextOf, isInState } from '../../../core/kernel/actor-record.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import type { Logger } from '../../../lib/ports/logger.ts'
import { absenceInput, forgetInput } from './inputs.ts'
import { ABSENCE_CHECK_INTERVAL_MS, ABSENCES_PER_INPUT_MAX } from './link-host-options.ts'
import { ABSENT_AFTER_DEFAULT } from '../../../../actors/group/settings.ts'

/** An agent that is being updated leaves gracefully, and resumes its part of a rollout after the restart. */
const RESTARTED_WITHIN_MS = 60_000

/**
 * An ephemeral node that is offline for this long is presumed killed. The limit can be short, because a partitioned
 * node rejoins.
 */
export const FORGOTTEN_AFTER_MS = 60_000

export interface AbsenceWatchOptions {
  readonly leader: Leader
  readonly clock: Clock
  readonly logger: Logger
  readonly linkOf: (node: string) => object | undefined
}

/**
 * Journals absent nodes: those that left gracefully, and those offline for longer than their group's limit. The
 * journal has the offline time, so a failover does not restart the wait. Removes ephemeral nodes entirely.
 */
export class AbsenceWatch {
  readonly #options: AbsenceWatchOptions
  /** Maps each offline or left node that a group may still count to the time of its next check. */
  readonly #gone = new Map<string, number>()
  /** Nodes that were already down when this leader started. They may still be reconnecting. */
  readonly #inherited = new Set<string>()
  #isRecording = false

  constructor(options: AbsenceWatchOptions) {
    this.#options = options
  }

  /** Called when a node's actor changes. `liveness` is undefined if the node was removed. */
  onLiveness(node: string, liveness: LivenessState | undefined): void {
    if (liveness === 'offline' || liveness === 'left') this.#gone.set(node, 0)
    else {
      this.#gone.delete(node)
      this.#inherited.delete(node)
    }
  }

  /** Marks the nodes that are down now as inherited from an earlier leader. */
  inherit(): void {
    for (const node of this.#gone.keys()) this.#inherited.add(node)
  }

  /**
   * Checks the nodes that are due.
   * @param mayAccuse whether all nodes have had time to connect. A graceful leave under this leader does not need
   * that.
   */
  check(mayAccuse: boolean): void {
    if (this.#isRecording) return
    const nowMs = this.#options.clock.monotonicMs()
    const absent: Absence[] = []
    const ended: string[] = []
    /** Removing a node costs the fold as much as one absence for each of its groups. */
    let endedCount = 0
    for (const [node, dueMs] of this.#gone) {
      if (dueMs > nowMs || (!mayAccuse && this.#inherited.has(node))) continue
      // The node may have returned before its leave was durable. The next liveness record corrects that.
      if (this.#options.linkOf(node) !== undefined) continue
      if (absent.length + endedCount >= ABSENCES_PER_INPUT_MAX) break
      const counting = this.#groupsCounting(node)
      const isEphemeral = contextAt(this.#options.leader.view, nodeAddress(node))?.ephemeral === true
      // A node that no group counts needs no further check. Its actor changes when it reconnects.
      if (counting.length === 0 && !isEphemeral) this.#gone.delete(node)
      else this.#gone.set(node, nowMs + ABSENCE_CHECK_INTERVAL_MS)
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
      return subscription !== undefined && isInState(subscription, 'following')
    })
  }

  #absencesOf(node: string, groups: readonly string[]): readonly Absence[] {
    const { leader, clock } = this.#options
    const record = leader.view.get(nodeAddress(node))
    if (record === undefined) return []
    const { sinceMs } = contextOf(record)
    const downMs = clock.wallMs() - sinceMs
    const absentAfterOf = (group: string): number => {
      if (!hasLeft(record)) return absentAfterMs(groupNamed(leader.view, group))
      const subscription = contextAt(leader.view, subscriptionAddress(group, node))
      const isAwaited = subscription !== undefined && hasStartedRollout(leader.view, subscription)
      return isAwaited ? RESTARTED_WITHIN_MS : 0
    }
    return groups
      .filter(group => downMs >= absentAfterOf(group))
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

function absentAfterMs(group: GroupContext | undefined): number {
  return durationMs(group?.absentAfter ?? ABSENT_AFTER_DEFAULT)
}
