import { RECEIPTS_PER_CALLER_MAX } from '../../actors/caller/chart.ts'
import { JOBS_KEPT_MAX } from '../../actors/job/chart.ts'
import { ROLLOUTS_KEPT_MAX } from '../../actors/rollout/chart.ts'
import { JOBS_OPEN_MAX } from '../../runtime/core/leader/commands/declare.ts'
import { TOKENS_MAX } from '../../runtime/core/leader/commands/tokens.ts'
import { GENESIS, linkProblem } from '../../runtime/journal/record-hash.ts'
import { OUTBOX_MAX } from '../../runtime/core/kernel/fold.ts'
import type { StateView } from '../../runtime/core/kernel/kernel-state.ts'
import type { Evidence, Violation } from './evidence.ts'

/** Promise 12: each record follows from the one before. */
export function wholeChain({ records }: Evidence): Violation[] {
  return records.flatMap(({ record }, index) => {
    const problem = linkProblem(records[index - 1]?.record ?? GENESIS, record)
    return problem === undefined ? [] : [{ promise: 12, what: problem }]
  })
}

/** Promise 12: no central stumbled over what it read. */
export function noDamageUsed({ failures }: Evidence): Violation[] {
  return failures
    .filter(({ code = 'KONOR_KERNEL' }) => code.startsWith('KONOR_KERNEL') || code === CORRUPT)
    .map(({ atMs, what }) => ({ promise: 12, what: `central could not start at ${atMs} ms: ${what}` }))
}

const CORRUPT = 'KONOR_JOURNAL_CORRUPT'

/** What of a state is beyond its named bound; asked each second. */
export function beyondBounds(view: StateView): Violation[] {
  const open = view.count('job') - view.ended('job').length
  const callers = Math.max(1, view.count('caller'))
  const bounds: readonly (readonly [what: string, count: number, max: number])[] = [
    ['OUTBOX_MAX', view.effectCount(), OUTBOX_MAX],
    ['JOBS_OPEN_MAX', open, JOBS_OPEN_MAX],
    ['JOBS_KEPT_MAX', view.ended('job').length, JOBS_KEPT_MAX],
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
