// Describes a wait that lacks evidence. Views and alerts use the same words.

import { configSetAddress } from '../../../actors/domain/address.ts'
import { waitAddress } from '../../../actors/domain/addresses.ts'
import { blockingRoute } from '../../../actors/group/broken-routes.ts'
import { brokenService } from '../../../actors/group/broken-services.ts'
import { isRunning } from '../../../actors/group/run-time.ts'
import type { GroupContext } from '../../../actors/group/context.ts'
import { awaitsRestart, idleGroups, restartKeys } from '../../../actors/wait/statechart.ts'
import { type ActorRecord, contextAt, contextOf, isInState } from '../kernel/actor-record.ts'
import type { StateView } from '../kernel/kernel-state.ts'
import { waitOf } from './commands/waits.ts'
import { keysText } from './committed-values.ts'
import { failsRequests, stallingFlags } from '../../../actors/group/request-flags.ts'
import { heldPaths, jobDeliveringHead } from './prepare/versions/baseline.ts'
import { groupNamed } from './state-queries.ts'
import { undoAdvice } from './output-jobs.ts'

/** Whether another group waits for a change to soak in this one. */
export function isSoakingIn(view: StateView, { name, watchers = [] }: GroupContext): boolean {
  return watchers.some(one => contextAt(view, waitAddress(one))?.evidence?.groups.includes(name))
}

/** Names the evidence that a wait lacks. */
export function missingEvidence(view: StateView, record: ActorRecord<'wait'>): string {
  const wait = contextOf(record)
  const { untested = [], hidden = [], restarts = [] } = wait
  if (isInState(record, 'stalled', 'unchecked'))
    return 'central cannot check which keys upstream processes use (it retries every minute)'
  if (awaitsRestart(wait) && wait.isHeld !== true)
    return `processes in ${restarts.map(({ group }) => group).join(', ')} need a restart to use ${keysText(restartKeys(wait))}`
  if (isInState(record, 'untested')) return `no upstream process can run ${keysText(untested)}`
  const broken = brokenRouteGroups(view, record)
  if (broken.length > 0) return `a route in ${broken.join(', ')} has kept failing since a change`
  const flagged = flaggedGroups(view, record)
  if (flagged.length > 0) return `processes in ${flagged.join(', ')} fail more requests than before`
  const idle = idleGroups(wait)
  if (idle.length === 0) return `upstream processes no longer run ${keysText(hidden)}`
  for (const group of idle.flatMap(name => groupNamed(view, name) ?? []).filter(isRunning)) {
    const { process } = brokenService(group) ?? {}
    if (process !== undefined) return `fewer than half of the nodes with ${process} in ${group.name} work`
  }
  return idle.some(name => runsSomewhere(view, name))
    ? `fewer than half of the nodes in ${idle.join(', ')} are up, healthy and running it`
    : `no process in ${idle.join(', ')} is up, healthy and running it`
}

export function runsSomewhere(view: StateView, group: string): boolean {
  const { running = {}, committed } = groupNamed(view, group) ?? {}
  return Object.keys(running).some(revision => Number(revision) >= (committed?.revision ?? 0))
}

export function pausedWaitText(view: StateView, record: ActorRecord<'wait'>): string {
  const wait = contextOf(record)
  const { group, job } = wait
  const [flagged] = [...brokenRouteGroups(view, record), ...flaggedGroups(view, record)]
  const idle = flagged ?? idleGroups(wait)[0]
  const recovery = flagged === undefined ? 'half of the nodes do' : 'new requests succeed there'
  // A group's description does not list routes.
  const cause =
    brokenRouteGroups(view, record).length > 0 ? 'konor get alerts' : `konor describe group ${idle}`
  const repair =
    idle === undefined || awaitsRestart(wait) || isInState(record, 'stalled', 'unchecked')
      ? ''
      : `. It continues when ${recovery} (for the cause, run ${cause})`
  const accept =
    flagged === undefined ? '' : `. If the failures are intended, run ${acceptance(view, flagged)}`
  const first = waitOf(view, group)?.job ?? job
  // `skip-wait` starts the oldest change, so it is wrong advice for any other.
  const skip =
    first === job
      ? `To skip the wait, run konor rollout skip-wait ${group}`
      : `You can skip the wait after job ${first} has started in ${group}`
  return `paused because ${missingEvidence(view, record)}${repair}${accept}. ${skip}${undoAdvice(view, job, '. To stop the change, run')}`
}

/** A retry would also deliver the group's stopped changes. */
function acceptance(view: StateView, name: string): string {
  const group = groupNamed(view, name)
  const stopped = (group === undefined ? [] : heldPaths(view, group))
    .filter(({ path }) => jobDeliveringHead(view, path, name) === undefined)
    .flatMap(({ path }) => contextAt(view, configSetAddress(path))?.head.job ?? [])
  const undos = [...new Set(stopped)].map(
    job => `konor job undo ${job} to discard that stopped change, then `,
  )
  return `${undos.join('')}konor rollout retry ${name} --ignore-requests`
}

function brokenRouteGroups(view: StateView, record: ActorRecord<'wait'>): readonly string[] {
  return idleGroups(contextOf(record)).filter(name => blockingRoute(groupNamed(view, name) ?? {}))
}

function flaggedGroups(view: StateView, record: ActorRecord<'wait'>): readonly string[] {
  return idleGroups(contextOf(record)).filter(name => {
    const group = groupNamed(view, name)
    return group !== undefined && failsRequests(stallingFlags(group))
  })
}
