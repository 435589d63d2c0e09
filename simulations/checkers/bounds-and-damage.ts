import { RECEIPTS_PER_CALLER_MAX } from '../../actors/caller/statechart.ts'
import { JOBS_KEPT_MAX } from '../../actors/job/statechart.ts'
import { ROLLOUTS_KEPT_MAX } from '../../actors/rollout/statechart.ts'
import { JOBS_OPEN_MAX } from '../../runtime/core/leader/commands/declare.ts'
import { TOKENS_MAX } from '../../runtime/core/leader/commands/tokens.ts'
import { GENESIS, linkProblem } from '../../runtime/journal/record-hash.ts'
import { OUTBOX_MAX } from '../../runtime/core/kernel/fold.ts'
import type { StateView } from '../../runtime/core/kernel/kernel-state.ts'
import type { Evidence, Violation } from './evidence.ts'

/** Checks guarantee 12: each record continues the hash chain. */
export function intactHashChain({ records }: Evidence): Violation[] {
  return records.flatMap(({ record }, index) => {
    const problem = linkProblem(records[index - 1]?.record ?? GENESIS, record)
    return problem === undefined ? [] : [{ promise: 12, what: problem }]
  })
}

/** Checks guarantee 12: no central failed to start because of a corrupt journal or a kernel error. */
export function noDamageUsed({ failures }: Evidence): Violation[] {
  return failures
    .filter(({ code = 'KONOR_KERNEL' }) => code.startsWith('KONOR_KERNEL') || code === CORRUPT)
    .map(({ atMs, what }) => ({ promise: 12, what: `central could not start at ${atMs} ms: ${what}` }))
}

const CORRUPT = 'KONOR_JOURNAL_CORRUPT'

/** Checks the state against its size limits. The simulator calls this every second. */
export function exceededLimits(view: StateView): Violation[] {
  const open = view.count('job') - view.ended('job').length
  const callers = Math.max(1, view.count('caller'))
  const bounds: readonly (readonly [what: string, count: number, max: number])[] = [
    ['OUTBOX_MAX', view.effectCount(), OUTBOX_MAX],
    ['JOBS_OPEN_MAX', open, JOBS_OPEN_MAX],
    ['JOBS_KEPT_MAX', view.ended('job').length, 2 * JOBS_KEPT_MAX],
    ['ROLLOUTS_KEPT_MAX', view.ended('rollout').length, ROLLOUTS_KEPT_MAX],
    ['RECEIPTS_PER_CALLER_MAX', view.count('request'), RECEIPTS_PER_CALLER_MAX * callers],
    ['TOKENS_MAX', view.count('token'), TOKENS_MAX],
  ]
  return bounds
    .filter(([, count, max]) => count > max)
    .map(([what, count, max]) => ({
      promise: 12,
      what: `count ${count} exceeds the limit: ${what} is ${max}`,
    }))
}
