/*
 * Lets the instances of a process restart for a trial, one at a time. An instance asks instead of acknowledging. Its
 * replacement inherits the pending acknowledgement, so the node has not applied the trial until that one accepts it.
 *
 *     ack with `restart`  ->  waiting  ->  event `restart`  ->  leaving  ->  a new instance connects  ->  replaced
 */
import { type AckRound, openRound, type Restart, withAckWaived } from './ack-round.ts'
import { withAcknowledgement, withRestart } from './bake.ts'
import type { Registration } from './group-service.ts'
import { change, type Draft, type GroupState, type InputOf, instanceKey } from './group-state.ts'

/** Returns false for an ordinary acknowledgement, and if no bake would test the replacement. */
export function queueRestart(
  draft: Draft,
  { registration, acknowledgement }: InputOf<'ACKNOWLEDGED'>,
): boolean {
  const { activation, phase, outcome, restart } = acknowledgement
  const { applying, bake } = draft.state
  if (restart !== true || phase !== 'applied' || outcome !== 'ok' || bake?.activation !== activation)
    return false
  if (applying?.isLate === true || applying?.result?.ok === false) return false
  const [key, { process }] = [instanceKey(registration), registration]
  // An instance that connected late asks after the round has ended.
  const round = applying ?? openRound(activation, Infinity, [])
  const pending = new Map(round.pending).set(key, process)
  change(draft, { applying: withStage({ ...round, pending, result: null }, key, { process, is: 'waiting' }) })
  return true
}

/** An instance gets its turn when each sibling has accepted the trial or waits too. */
export function grantRestarts(draft: Draft): void {
  adoptReplacements(draft)
  for (const [key, { process }] of restartsOf(draft.state)) {
    const { applying: round, bake, record } = draft.state
    if (round === null || !round.pending.has(key) || !areAllWaiting(round, process)) continue
    if (isExpected(round, process)) continue
    // No sibling's acknowledgement may count for the replacement.
    const acceptedBy = new Set([...round.acceptedBy].filter(name => name !== process))
    change(draft, {
      applying: withStage({ ...round, acceptedBy }, key, { process, is: 'leaving' }),
      bake: bake && withRestart(bake, process, draft.now),
    })
    draft.actions.push({ do: 'push', event: { event: 'restart', group: record.group }, to: [key] })
  }
}

function areAllWaiting({ pending, orphaned, restarts }: AckRound, process: string): boolean {
  const keys = [...pending.keys()].filter(key => pending.get(key) === process)
  return !orphaned.has(process) && keys.length > 0 && keys.every(key => restarts.get(key)?.is === 'waiting')
}

/** Whether an instance may still connect, for example after an agent restart. */
function isExpected({ absences }: AckRound, process: string): boolean {
  return absences.some(one => one.process === process || one.process === null)
}

/**
 * A deploy starts the new instance first, and the old one never returns. Its turn ends if the node has as many
 * instances as before the trial, and one of them has accepted it.
 */
function adoptReplacements(draft: Draft): void {
  for (const [key, { process, is }] of restartsOf(draft.state)) {
    const { applying: round, bake, registrations } = draft.state
    if (is !== 'leaving' || !round?.initial.has(key)) continue
    if (round.pending.has(key) || isExpected(round, process)) continue
    const running = [...registrations].filter(([, one]) => one.process === process)
    const before = [...round.initial.values()].filter(name => name === process)
    if (running.length < before.length || !running.some(([one]) => round.settled.has(one))) continue
    change(draft, {
      applying: withAckWaived(withStage(round, key, { process, is: 'replaced' }), process),
      bake: bake && withAcknowledgement(bake, process, draft.now),
    })
  }
}

/** Call it before the instance joins the round. A sibling that only reconnects replaces nothing. */
export function withReplacement(round: AckRound, joined: Registration): AckRound {
  if (round.restarts.has(instanceKey(joined)) || round.settled.has(instanceKey(joined))) return round
  for (const [key, { process, is }] of round.restarts)
    if (process === joined.process && is === 'leaving' && !round.pending.has(key))
      return withStage(round, key, { process, is: 'replaced' })
  return round
}

export function isLeaving(state: GroupState, registration: Registration): boolean {
  return restartsOf(state).get(instanceKey(registration))?.is === 'leaving'
}

/** Returns the processes that wait for their supervisor, or for a missing sibling. The apply timeout stops for them. */
export function leavingProcesses(state: GroupState): readonly string[] {
  const { applying } = state
  if (applying === null) return []
  return [...restartsOf(state).values()].flatMap(({ process, is }) =>
    is === 'leaving' || (isExpected(applying, process) && areAllWaiting(applying, process)) ? process : [],
  )
}

/** Returns the processes that restart in the open round. */
export function restartingProcesses(state: GroupState): readonly string[] {
  return [...restartsOf(state).values()].map(({ process }) => process)
}

const NO_RESTARTS: AckRound['restarts'] = new Map()

function restartsOf({ applying }: GroupState): AckRound['restarts'] {
  return applying?.result === null && !applying.isLate ? applying.restarts : NO_RESTARTS
}

function withStage(round: AckRound, key: string, restart: Restart): AckRound {
  // One entry of a process is enough to remember that it restarted.
  const others = [...round.restarts].filter(
    ([, one]) => one.is !== 'replaced' || one.process !== restart.process,
  )
  return { ...round, restarts: new Map(others).set(key, restart) }
}
