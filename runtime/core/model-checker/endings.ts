import { isDeepStrictEqual } from 'node:util'
import { type Edge, type Reached, VERDICTS } from './explore.ts'
import { delayOf, rolloutOf } from './play.ts'

/** Where a promise about all moments together is broken, and the last lines of that story. */
export type Counterexample = readonly [at: Reached, ...end: string[]]

/**
 * The first moment from which, when no node says a word any more, neither an end nor a person's decision is reached.
 * Checks may give the same verdict for ever, so each verdict has to lead there by itself.
 */
export function withoutEnd(all: readonly Reached[]): Counterexample | undefined {
  const resting = all.filter(isAtRest)
  const byItself = ({ move }: Edge): boolean => move.by === 'time' || move.by === 'answer'
  const stuck = firstWithoutWayTo(resting, all, byItself)
  if (stuck !== undefined) return [roundFrom(stuck), 'and the rollout never ends']
  for (const verdict of all.some(({ play }) => play.asked.includes('check')) ? VERDICTS : []) {
    const asking = firstWithoutWayTo(
      resting,
      all,
      edge => byItself(edge) && (edge.move.verdict ?? verdict) === verdict,
    )
    if (asking !== undefined) return [asking, `and the rollout never ends while the checks are ${verdict}`]
  }
  return undefined
}

/** The first step of a node that begins a deadline anew, and that nodes alone can bring about again. */
export function putOff(all: readonly Reached[]): Counterexample | undefined {
  for (const from of all)
    for (const { move, to, begun } of from.next) {
      const [deadline] = begun
      if (move.by !== 'node' || deadline === undefined || !leadsTo(to, from)) continue
      const end = `and nodes can repeat this forever, so the deadline ${delayOf(deadline)} never expires`
      return [{ ...to, from, words: move.words }, end]
    }
  return undefined
}

/** Where time leads from a moment without a way out, once round; the same moment where it just waits. */
function roundFrom(stuck: Reached): Reached {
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

/** The first step by which somebody resumes a rollout that stays paused, with no way to ask again. */
export function staysPaused(all: readonly Reached[]): Counterexample | undefined {
  for (const from of all)
    for (const { move, to } of from.next) {
      const isPaused = rolloutOf(to.play).paused && to.play.ending === null
      if (move.control === 'RESUME' && isPaused && !to.next.some(edge => edge.move.control === 'RESUME'))
        return [
          { ...to, from, words: move.words },
          'and it stays paused: no node gets the candidate without the action `resume`',
        ]
    }
  return undefined
}

function firstWithoutWayTo(
  goals: readonly Reached[],
  all: readonly Reached[],
  mayTake: (edge: Edge) => boolean,
): Reached | undefined {
  const before = new Map<Reached, Reached[]>(all.map(one => [one, []]))
  for (const from of all) for (const edge of from.next) if (mayTake(edge)) before.get(edge.to)?.push(from)
  const good = new Set(goals)
  for (const one of good) for (const earlier of before.get(one) ?? []) good.add(earlier)
  return all.find(one => !good.has(one))
}

/** It is over, or a person can move it on. That a state takes a control is not enough: it has to lead somewhere. */
function isAtRest(now: Reached): boolean {
  const { play, next } = now
  if (play.run.status === 'done' || play.ending === 'undone') return true
  const goesOn = (to: Reached): boolean =>
    rolloutOf(play).paused || !isDeepStrictEqual(to.play.run.value, play.run.value)
  return next.some(
    ({ move: { control }, to }) =>
      to !== now && (control === 'PROMOTE' || (control === 'RESUME' && goesOn(to))),
  )
}

function leadsTo(from: Reached, wanted: Reached): boolean {
  const seen = new Set([from])
  for (const one of seen) {
    if (one === wanted) return true
    for (const { move, to } of one.next) if (move.by === 'node') seen.add(to)
  }
  return false
}
