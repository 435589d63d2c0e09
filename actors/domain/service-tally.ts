// Counts the nodes of each service, and those on which it does not work. A service is a process name.

import type { Amount } from './cohort.ts'
import { isWidespread } from './process-health.ts'
import type { Revision } from './revision.ts'

/** Maximum number of services in a tally. Any further one counts only toward the limits of the whole group. */
const SERVICES_MAX = 64

/** A number of nodes, and of the failing ones among them by the revision on which they began to fail. */
export interface Onsets {
  readonly nodes: number
  readonly flagged: Readonly<Record<Revision, number>>
}

export interface ServiceCount extends Onsets {
  readonly process: string
}

/** The onset of a fault, or `counted` without a fault. */
export type Outcome = Revision | 'counted'

/** The outcome of each service of one node. */
export type NodeOutcomes = ReadonlyMap<string, Outcome>

export function outcomesOf(
  processes: readonly string[],
  faults: readonly { readonly process?: string; readonly since: Revision }[],
): NodeOutcomes {
  const outcomes = new Map<string, Outcome>(processes.map(process => [process, 'counted']))
  for (const { process, since } of faults) if (process !== undefined) outcomes.set(process, since)
  return outcomes
}

/** Returns the counters after one node changed. An undefined outcome does not count. */
export function withOutcome(
  counts: Onsets | undefined,
  was: Outcome | undefined,
  is: Outcome | undefined,
): Onsets {
  const flagged = { ...counts?.flagged }
  if (typeof is === 'number') flagged[is] = (flagged[is] ?? 0) + 1
  if (typeof was === 'number') flagged[was] = (flagged[was] ?? 0) - 1
  if (typeof was === 'number' && (flagged[was] ?? 0) <= 0) delete flagged[was]
  return { nodes: (counts?.nodes ?? 0) + Number(is !== undefined) - Number(was !== undefined), flagged }
}

/** Returns the tally after one node changed, or the same array if its outcomes did not. */
export function recountServices(
  tally: readonly ServiceCount[],
  before: NodeOutcomes,
  after: NodeOutcomes,
): readonly ServiceCount[] {
  const changed = [...new Set([...before.keys(), ...after.keys()])].filter(
    process => before.get(process) !== after.get(process),
  )
  if (changed.length === 0) return tally
  const next = new Map(tally.map(one => [one.process, one]))
  for (const process of changed)
    next.set(process, { process, ...withOutcome(next.get(process), before.get(process), after.get(process)) })
  return [...next.values()].filter(({ nodes }) => nodes > 0).slice(0, SERVICES_MAX)
}

/** Returns the number of nodes that began to fail on a revision or later. */
export function failingNodes({ flagged }: Pick<Onsets, 'flagged'>, from: Revision = 0): number {
  return Object.entries(flagged).reduce((sum, [onset, count]) => sum + (Number(onset) >= from ? count : 0), 0)
}

/** Returns the services that do not work on over half of their nodes. */
export function widespreadServices(
  nodes: readonly NodeOutcomes[],
  budget: Amount = 0,
): readonly ServiceCount[] {
  const tally = new Map<string, Onsets>()
  for (const outcomes of nodes)
    for (const [process, outcome] of outcomes)
      tally.set(process, withOutcome(tally.get(process), undefined, outcome))
  return [...tally].flatMap(([process, counts]) =>
    isWidespread(failingNodes(counts), counts.nodes, budget) ? { process, ...counts } : [],
  )
}
