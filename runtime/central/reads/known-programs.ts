import type { SubscriptionContext } from '../../../actors/subscription/chart.ts'
import { programsThere, type ProgramsThere } from '../../../actors/vocabulary/counts.ts'
import type { ProcessView } from '../../control/process-view.ts'
import { contextOf, isIn } from '../../kernel/actor-record.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import { isoTime } from '../../ports/iso-time.ts'

/** Programs that a sentence names; of more it says how many. */
const NAMED_MAX = 3

/** Whether programs read the group on the node, also by what an agent of before said: it only counted them. */
export function programsAt({ processes, known = [] }: SubscriptionContext): ProgramsThere {
  return programsThere({ processes, programs: known })
}

/** What is known of each program that reads the group on the node, troubled ones first. */
export function processViews({ known = [] }: SubscriptionContext): readonly ProcessView[] {
  return known.map(({ sinceMs, ...one }) => ({ ...one, since: isoTime(sinceMs) }))
}

/** The programs of a group that are not there: `billing on n3 is gone since 12:03`. Undefined for none. */
export function missingPrograms(view: StateView, group: string): string | undefined {
  const missing = view
    .listBelow(`sub/${group}/`)
    .filter(record => isIn(record, 'following'))
    .map(record => contextOf(record))
    .filter(({ offline }) => !offline)
    .flatMap(({ node, known = [] }) =>
      known
        .filter(({ state }) => state === 'gone' || state === 'stale')
        .map(({ process, state, instance, sinceMs }) => {
          if (instance === '') return `${process} never came on ${node}`
          const what = state === 'gone' ? 'is gone' : 'hears of no change'
          return `${process} on ${node} ${what} since ${minuteOf(sinceMs)}`
        }),
    )
  if (missing.length === 0) return undefined
  const more = missing.length > NAMED_MAX ? [`${missing.length - NAMED_MAX} more`] : []
  return [...missing.slice(0, NAMED_MAX), ...more].join(', ')
}

/** `2026-12-21 02:38 UTC`: a sentence for people who may be in different places. */
function minuteOf(ms: number): string {
  return `${isoTime(ms).slice(0, 16).replace('T', ' ')} UTC`
}
