import { isDeepStrictEqual } from 'node:util'
import { waitsForNodes } from '../../../actors/rollout/judge-losses.ts'
import { GATE_TIMERS } from '../../../policies/kit/loss-gate.ts'
import { type Edge, type SearchNode, VERDICTS } from './explore.ts'
import { delayOf, rolloutOf } from './rollout-harness.ts'

/** The state at which a liveness guarantee fails, and the last lines of the trace. */
export type Counterexample = readonly [at: SearchNode, ...end: string[]]

/**
 * Finds the first state from which, with no further node events, the rollout reaches neither an end nor a user
 * decision. Checks may return the same verdict forever, so this must hold for each verdict separately.
 */
export function findNonTermination(all: readonly SearchNode[]): Counterexample | undefined {
  const resting = all.filter(isAtRest)
  const isAutomatic = ({ move }: Edge): boolean => move.by === 'time' || move.by === 'answer'
  const stuck = firstUnableToReach(resting, all, isAutomatic)
  if (stuck !== undefined) return [followCycle(stuck), 'and the rollout never ends']
  for (const verdict of all.some(({ model }) => model.pendingRequests.includes('check')) ? VERDICTS : []) {
    const looping = firstUnableToReach(
      resting,
      all,
      edge => isAutomatic(edge) && (edge.move.verdict ?? verdict) === verdict,
    )
    if (looping !== undefined) return [looping, `and the rollout never ends while the checks are ${verdict}`]
  }
  return undefined
}

/** Finds the first node step that restarts a deadline and that nodes can repeat on their own. */
export function findPostponedDeadline(all: readonly SearchNode[]): Counterexample | undefined {
  for (const from of all)
    for (const { move, to, begun } of from.next) {
      // A node that keeps returning restarts only the bake that the rollout adds for it.
      const deadline = begun.find(id => id !== GATE_TIMERS.rebake)
      if (move.by !== 'node' || deadline === undefined || !leadsTo(to, from)) continue
      const end = `and nodes can repeat this forever, so the deadline ${delayOf(deadline)} never expires`
      return [{ ...to, from, words: move.words }, end]
    }
  return undefined
}

/** Follows timers and responses from a stuck state for one cycle. Returns the same state if it only waits. */
function followCycle(stuck: SearchNode): SearchNode {
  let last = stuck
  const seen = new Set([stuck])
  for (const at of seen) {
    const edge = at.next.find(({ move }) => move.by === 'time' || move.by === 'answer')
    if (edge === undefined) break
    const words = seen.has(edge.to)
      ? `${edge.move.words}, the policy is back in an earlier state`
      : edge.move.words
    last = { ...edge.to, from: last, words }
    seen.add(edge.to)
  }
  return last
}

/** Finds the first step in which a user resumes a rollout that stays paused and cannot be resumed again. */
export function findStuckPause(all: readonly SearchNode[]): Counterexample | undefined {
  for (const from of all)
    for (const { move, to } of from.next) {
      const isPaused = rolloutOf(to.model).paused && to.model.ending === null
      const isResume = move.control === 'RESUME' && !waitsForNodes(rolloutOf(from.model))
      if (isResume && isPaused && !to.next.some(edge => edge.move.control === 'RESUME'))
        return [
          { ...to, from, words: move.words },
          'and it stays paused: no node gets the candidate without the action `resume`',
        ]
    }
  return undefined
}

function firstUnableToReach(
  goals: readonly SearchNode[],
  all: readonly SearchNode[],
  mayTake: (edge: Edge) => boolean,
): SearchNode | undefined {
  const before = new Map<SearchNode, SearchNode[]>(all.map(one => [one, []]))
  for (const from of all) for (const edge of from.next) if (mayTake(edge)) before.get(edge.to)?.push(from)
  const good = new Set(goals)
  for (const one of good) for (const earlier of before.get(one) ?? []) good.add(earlier)
  return all.find(one => !good.has(one))
}

/**
 * Returns whether the rollout has ended or a user can advance it. A control only counts if it leads to another state.
 */
function isAtRest(now: SearchNode): boolean {
  const { model, next } = now
  if (model.run.status === 'done' || model.ending === 'undone') return true
  // The rollout alerts about lost nodes, and a user can always abort it.
  if (waitsForNodes(rolloutOf(model))) return true
  const advances = (to: SearchNode): boolean =>
    rolloutOf(model).paused || !isDeepStrictEqual(to.model.run.value, model.run.value)
  return next.some(
    ({ move: { control }, to }) =>
      to !== now && (control === 'PROMOTE' || (control === 'RESUME' && advances(to))),
  )
}

function leadsTo(from: SearchNode, wanted: SearchNode): boolean {
  const seen = new Set([from])
  for (const one of seen) {
    if (one === wanted) return true
    for (const { move, to } of one.next) if (move.by === 'node') seen.add(to)
  }
  return false
}
