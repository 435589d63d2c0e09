import type { JobOutcome } from './context.ts'

/** How many groups of a job stand where. */
export interface Tally {
  readonly pending: number
  /** Pending, and without a revision yet. */
  readonly unstarted: number
  readonly failed: number
}

interface Known extends Tally {
  /** Group → its place in the list. Lists that were made from one another share this. */
  readonly places: ReadonlyMap<string, number>
}

/**
 * A job hears from each of its groups several times, and would walk all outcomes each time. So what it asks of them is
 * worked out once, and carried from each list to the next. Nothing here is state: it follows from the list alone.
 */
const known = new WeakMap<readonly JobOutcome[], Known>()

export function tallyOf(outcomes: readonly JobOutcome[]): Tally {
  return knownOf(outcomes)
}

export function outcomeIn(outcomes: readonly JobOutcome[], group: string): JobOutcome | undefined {
  const place = knownOf(outcomes).places.get(group)
  return place === undefined ? undefined : outcomes[place]
}

/** The outcomes with another one for its group; the same ones where that group has none. */
export function withOutcome(outcomes: readonly JobOutcome[], one: JobOutcome): readonly JobOutcome[] {
  const before = knownOf(outcomes)
  const place = before.places.get(one.group)
  const old = place === undefined ? undefined : outcomes[place]
  if (place === undefined || old === undefined) return outcomes
  const after = outcomes.slice()
  after[place] = one
  // An entry would keep no list alive, but thousands of dead ones slow the collector down.
  known.delete(outcomes)
  known.set(after, counted(counted(before, old, -1), one, 1))
  return after
}

export function isFailure(outcome: JobOutcome['outcome']): boolean {
  return outcome !== 'committed' && outcome !== 'unchanged'
}

function knownOf(outcomes: readonly JobOutcome[]): Known {
  let found = known.get(outcomes)
  if (found !== undefined) return found
  const places = new Map(outcomes.map(({ group }, place) => [group, place]))
  found = { places, pending: 0, unstarted: 0, failed: 0 }
  for (const one of outcomes) found = counted(found, one, 1)
  known.set(outcomes, found)
  return found
}

function counted({ places, pending, unstarted, failed }: Known, one: JobOutcome, by: 1 | -1): Known {
  const isPending = one.outcome === 'pending'
  return {
    places,
    pending: pending + (isPending ? by : 0),
    unstarted: unstarted + (isPending && one.revision === null ? by : 0),
    failed: failed + (!isPending && isFailure(one.outcome) ? by : 0),
  }
}
