import type { RolloutContext } from '../../../actors/rollout/context.ts'
import { isAbsent, type SubscriptionContext } from '../../../actors/subscription/chart.ts'
import { phaseFor } from '../../../actors/vocabulary/counts.ts'
import type { ProgramReport } from '../../../actors/vocabulary/report.ts'
import { contextOf, isIn } from '../../kernel/actor-record.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import { isoTime } from '../../ports/iso-time.ts'

/** Blockers that one sentence names. The rest are counted. */
const NAMED_MAX = 3

interface Blocker {
  readonly text: string
  /** The command that ends the wait, where waiting longer may not. */
  readonly remedy?: string
}

/**
 * The nodes and processes that have the candidate and hold up its rollout, with the command that ends the wait:
 * `billing on n3 is gone since 2026-12-21 02:38 UTC (if it will not return: konor node forget n3 billing)`.
 *
 * @param isBakeOver the bake time has passed, so every process that is still baking holds up the rollout.
 */
export function rolloutBlockers(
  view: StateView,
  rollout: RolloutContext,
  isBakeOver: boolean,
): string | undefined {
  const blockers = view
    .listBelow(`sub/${rollout.group}/`)
    .filter(record => isIn(record, 'following'))
    .map(record => contextOf(record))
    .filter(sub => !['pending', 'rejected'].includes(phaseFor(sub, rollout)))
    .flatMap(sub => blockersOn(sub, isBakeOver))
    .toSorted((one, other) => Number(one.remedy === undefined) - Number(other.remedy === undefined))
  const [first] = blockers
  if (first === undefined) return undefined
  const named = blockers.slice(0, NAMED_MAX).map(({ text }) => text)
  const more = blockers.length > NAMED_MAX ? [`${blockers.length - NAMED_MAX} more`] : []
  const remedy = first.remedy === undefined ? '' : ` (if it will not return: ${first.remedy})`
  return `${[...named, ...more].join(', ')}${remedy}`
}

function blockersOn(
  { node, offline, known = [] }: SubscriptionContext,
  isBakeOver: boolean,
): readonly Blocker[] {
  if (offline) return [{ text: `node ${node} is offline`, remedy: `konor node remove ${node}` }]
  // The agent lists instances with a problem first.
  const processes = known.filter(
    (one, index) => known.findIndex(({ process }) => process === one.process) === index,
  )
  return processes.flatMap((one): Blocker[] => {
    const { process, baking = false, restarts = 0 } = one
    if (isAbsent(one))
      return [{ text: absenceOf(one, node), remedy: `konor node forget ${node} ${shellWord(process)}` }]
    if (baking && restarts > 0)
      return [{ text: `${process} on ${node} restarted ${restarts === 1 ? 'once' : `${restarts} times`}` }]
    return baking && isBakeOver ? [{ text: `${process} on ${node} started late` }] : []
  })
}

function absenceOf({ process, state, instance, sinceMs }: ProgramReport, node: string): string {
  if (instance === '') return `${process} does not run on ${node}`
  const since = `${isoTime(sinceMs).slice(0, 16).replace('T', ' ')} UTC`
  return `${process} on ${node} ${state === 'gone' ? 'is gone' : 'cannot receive changes'} since ${since}`
}

/** A process chooses its own name, and people paste the command into a shell. */
function shellWord(word: string): string {
  return /^\w[\w.@:/-]*$/.test(word) ? word : `-- '${word.replaceAll("'", `'\\''`)}'`
}
