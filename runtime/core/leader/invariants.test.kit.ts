import { type ActorRecord, contextOf, isDone, isInState, stateValueOf } from '../kernel/actor-record.ts'
import type { StateView } from '../kernel/kernel-state.ts'
import type { StateName } from '../kernel/state-names.ts'

type Invariants = Readonly<Record<string, boolean>>

/** Throws if the state violates the invariants documented on `GroupContext` and `JobContext`. */
export function checkInvariants(view: StateView): void {
  for (const group of view.list('group')) if (!isDone(group)) check(group, ofGroup(group))
  for (const job of view.list('job')) check(job, ofJob(job))
}

function check(record: ActorRecord, invariants: Invariants): void {
  for (const [what, holds] of Object.entries(invariants))
    if (!holds)
      throw new Error(`${record.address} in ${JSON.stringify(stateValueOf(record))} breaks: ${what}`)
}

function ofGroup(record: ActorRecord<'group'>): Invariants {
  const group = contextOf(record)
  const { previous, committed, candidate, lastRevision } = group
  const revisions = [previous, committed, candidate].flatMap(one => one?.revision ?? [])
  const isRolling = isInState(record, 'rolling')
  const isPaused = (stateValueOf(record) as { readonly rolling?: string }).rolling === 'paused'
  return {
    'revisions rise': revisions.every((one, index) => one < (revisions[index + 1] ?? lastRevision + 1)),
    'what is committed is tracked': group.tracked === (committed?.revision ?? null),
    'the attempt is pending with a candidate':
      (group.attempt?.outcome === 'pending') === (candidate !== null),
    'offline nodes are nodes': group.offline >= 0 && group.offline <= group.nodes,
    'a holder while it rolls': (group.holder !== null) === isRolling,
    'a candidate only while it rolls': candidate === null || isRolling,
    'a reason while paused or degraded':
      (group.reason !== null) === (isPaused || isInState(record, 'degraded')),
    'restoring has used up its target': !isInState(record, 'restoring') || group.restoreTo === null,
  }
}

function ofJob(record: ActorRecord<'job'>): Invariants {
  const { kind, held, locks, plan, outcomes, ...job } = contextOf(record)
  const implies = (state: StateName<'job'>, holds: boolean): boolean => !isInState(record, state) || holds
  return {
    'no more held than asked for': held >= 0 && held <= locks.length,
    'no group twice': new Set(outcomes.map(({ group }) => group)).size === outcomes.length,
    'going back under all or nothing': job.isGoingBack !== true || job.onFailure === 'rollback-all',
    'finished when it ended': (job.finishedAtMs !== null) === isDone(record),
    'an error when it failed': job.error === null || isInState(record, 'failed'),
    'waits for a lock': implies(
      'locking',
      (held < locks.length || job.lost !== undefined) && outcomes.length === 0,
    ),
    'queues without a lock': implies('queued', held === 0 && job.behind !== undefined),
    'follows without a lock': implies('following', locks.length === 0 && job.supersededBy !== null),
    'compiles with all locks': implies('compiling', held === locks.length),
    'at the gate with a plan': implies(
      'admitting',
      held === locks.length && (plan !== null || kind === 'delete-group'),
    ),
    'rolls while a group is pending': implies(
      'rolling',
      outcomes.some(one => one.outcome === 'pending'),
    ),
    'succeeds without a failure': implies(
      'succeeded',
      outcomes.every(one => one.outcome === 'committed' || one.outcome === 'unchanged'),
    ),
  }
}
