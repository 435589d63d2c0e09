import { allProcessesOf } from '../../../../actors/subscription/idle-processes.ts'
import { groupAddress, nodeAddress, subscriptionAddress } from '../../../../actors/domain/addresses.ts'
import type { LinkFault } from '../../../../actors/node/statechart.ts'
import type { NodeRolloutStatus } from '../../../core/contract/node-status.ts'
import { versionSkew } from '../../../core/contract/version-skew.ts'
import type { NodeView } from '../../../core/contract/views.ts'
import { type ActorRecord, contextAt, contextOf, nodeStateOf } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { isoTime } from '../../../lib/text/iso-time.ts'
import type { SubscriptionContext } from '../../../../actors/subscription/statechart.ts'
import type { Revision } from '../../../../actors/domain/revision.ts'
import { processPresence, type ProcessPresence } from '../../../../actors/domain/counts.ts'
import type { ProcessView } from '../../../core/contract/process-view.ts'
import { livenessOf } from './lookup.ts'
import { causeField } from '../../../core/contract/cause.ts'
import { processCause } from '../../../core/leader/parse-cause.ts'

/**
 * Returns the API view of a node, with its groups sorted by name. Compares its version with `centralVersion`, if
 * known.
 */
export function nodeView(
  view: StateView,
  record: ActorRecord<'node'>,
  statusOf: (sub: ActorRecord<'sub'>) => NodeRolloutStatus,
  centralVersion?: string,
): NodeView {
  const node = contextOf(record)
  const { lifecycle } = nodeStateOf(record)
  const subscriptions = Object.keys(node.groups)
    .sort()
    // A node still lists a deleted group, which has no subscription.
    .flatMap(group => view.get(subscriptionAddress(group, node.name)) ?? [])
  const skew = centralVersion === undefined ? undefined : versionSkew(node.version, centralVersion)
  return {
    name: node.name,
    id: node.key,
    lifecycle,
    liveness: livenessOf(record),
    since: isoTime(node.sinceMs),
    ...(node.linkFault && { linkFault: node.linkFault.kind }),
    labels: node.labels,
    ...(node.bound && { bound: node.bound }),
    platform: node.platform,
    ...(node.ephemeral && { ephemeral: true }),
    ...(node.refusedName !== undefined && { refusedName: node.refusedName }),
    ...(node.version === '' ? {} : { version: node.version }),
    ...(skew === undefined ? {} : { versionSkew: skew }),
    groups: subscriptions.map(one => {
      const sub = contextOf(one)
      const { group, via = 'token', active, digest } = sub
      return {
        group,
        via,
        staged: stagedOf(sub),
        active,
        digest,
        stale: isStale(view, sub),
        status: statusOf(one),
      }
    }),
    processes: subscriptions
      .map(one => contextOf(one))
      .flatMap(sub => processViews(sub).map(one => ({ group: sub.group, ...one }))),
  }
}

/** Returns the newest revision that is ready on the node: the last staged one, or else the active one. */
export function stagedOf({ active, progress }: SubscriptionContext): Revision | null {
  if (progress === null || progress.phase === 'staging' || progress.phase === 'rejected') return active
  return progress.revision
}

export function linkFaultOf(view: StateView, node: string): LinkFault | undefined {
  return contextAt(view, nodeAddress(node))?.linkFault?.kind
}

/**
 * Whether the node serves a revision while it is offline or has no working link, or one that is neither committed nor
 * the candidate.
 */
export function isStale(view: StateView, { group, node, active, offline }: SubscriptionContext): boolean {
  if (active === null) return false
  const wanted = contextAt(view, groupAddress(group))
  const current = active === wanted?.committed?.revision || active === wanted?.candidate?.revision
  return offline || !current || linkFaultOf(view, node) !== undefined
}

/** Whether processes read the group on this node. A stored report may have only their number. */
export function programsAt({ processes, known = [] }: SubscriptionContext): ProcessPresence {
  return processPresence({ processes, programs: known })
}

/** Returns the processes that read the group on this node, troubled ones first. */
export function processViews(subscription: SubscriptionContext): readonly ProcessView[] {
  return allProcessesOf(subscription).map(report => {
    const {
      sinceMs,
      said: message,
      crashes: _crashes,
      exits: _exits,
      slow: _slow,
      restartsOnChange: _restarts,
      baked: _baked,
      young: _young,
      stopped: _stopped,
      unlisted: _unlisted,
      looping: _looping,
      hung: _hung,
      requests: _requests,
      idleSinceMs: _idleSinceMs,
      countsStopped: _countsStopped,
      withoutRoutes: _withoutRoutes,
      withoutDurations: _withoutDurations,
      ends: _ends,
      wrapper: _wrapper,
      container: _container,
      stopping: _stopping,
      exited: _exited,
      loads: _loads,
      withoutCommand: _withoutCommand,
      unprobed: _unprobed,
      traffic: _traffic,
      lostSource: _lostSource,
      unreadLines: _unreadLines,
      canary: _canary,
      idle: _idle,
      unchanged: _unchanged,
      paused: _paused,
      withoutAdmission: _withoutAdmission,
      unusedConfigMaps: _unusedConfigMaps,
      otherSecrets: _otherSecrets,
      failingSince: _failingSince,
      failingAtMs: _failingAtMs,
      failingPercent: _failingPercent,
      refusing: _refusing,
      baseline: _baseline,
      ...one
    } = report
    const cause = causeField(processCause(report))
    return { ...one, ...(message !== undefined && { message }), ...cause, since: isoTime(sinceMs) }
  })
}
