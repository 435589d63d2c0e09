// What each process of a node did with a revision that the node rejects.

import * as wire from './wire.ts'

/**
 * - `rejected`: the process rejected the values, or exits at each start.
 * - `unacknowledged`: it did not answer in time.
 * - `unhealthy`: it did not become healthy in time, or did not stay healthy.
 * - `disconnected`: it ended without an answer, and did not return in time.
 * - `crash-loop`: it crashed too often.
 * - `host-crash`: it did so together with its host or agent.
 * - `pending`: it still has time to answer.
 * - `accepted`: it accepted the revision in the round that another process failed.
 */
export const OUTCOME_CODES = [
  'rejected',
  'unacknowledged',
  'unhealthy',
  'disconnected',
  'crash-loop',
  'host-crash',
  'pending',
  'accepted',
] as const

export type OutcomeCode = (typeof OUTCOME_CODES)[number]

/** A process whose outcome is unknown has no entry. It counts neither for nor against the revision. */
export const processOutcomeShape = wire.mapped(
  wire.struct({ process: wire.shortText, code: wire.optional(wire.known(...OUTCOME_CODES)) }),
  ({ process, code }) => code && ({ process, code } as const),
)
export type ProcessOutcome = NonNullable<wire.Of<typeof processOutcomeShape>>

/** Maximum number of outcomes in one report. Failures take precedence. */
export const OUTCOMES_MAX = 64

export function isFailure({ code }: ProcessOutcome): boolean {
  return code !== 'accepted' && code !== 'pending'
}

/** If no process failed, the agent itself rejected the revision, as when it cannot fetch the bundle. */
export function failureCodes(outcomes: readonly ProcessOutcome[]): readonly OutcomeCode[] {
  const codes = outcomes.filter(isFailure).map(({ code }) => code)
  return codes.length === 0 ? ['rejected'] : codes
}

/** Keeps one outcome for each process: its first failure, or else `pending`, or else `accepted`. */
export function mergeOutcomes(outcomes: readonly ProcessOutcome[]): readonly ProcessOutcome[] {
  const pending = outcomes.filter(({ code }) => code === 'pending')
  const merged = new Map<string, ProcessOutcome>()
  for (const one of [...outcomes.filter(isFailure), ...pending, ...outcomes])
    if (!merged.has(one.process) && merged.size < OUTCOMES_MAX) merged.set(one.process, one)
  return [...merged.values()].sort((one, other) => (one.process < other.process ? -1 : 1))
}
