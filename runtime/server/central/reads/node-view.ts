import { groupAddress, subscriptionAddress } from '../../../../actors/vocabulary/addresses.ts'
import { versionSkew } from '../../../core/contract/version-skew.ts'
import type { NodeView } from '../../../core/contract/views.ts'
import { type ActorRecord, contextAt, contextOf, valueOf } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { isoTime } from '../../../lib/ports/iso-time.ts'
import type { SubscriptionContext } from '../../../../actors/subscription/chart.ts'
import type { Revision } from '../../../../actors/vocabulary/revision.ts'
import { programsThere, type ProgramsThere } from '../../../../actors/vocabulary/counts.ts'
import type { ProcessView } from '../../../core/contract/process-view.ts'
import { livenessOf } from './look-up.ts'

/** A node as readers get it, its groups by name. Its version is compared with `centralVersion`, where that is known. */
export function nodeView(view: StateView, record: ActorRecord<'node'>, centralVersion?: string): NodeView {
  const node = contextOf(record)
  const { lifecycle } = valueOf(record) as { readonly lifecycle: NodeView['lifecycle'] }
  const subscriptions = Object.keys(node.groups)
    .sort()
    // Of a group that was deleted the node only remembers that it was in it.
    .flatMap(group => contextAt(view, subscriptionAddress(group, node.name)) ?? [])
  const skew = centralVersion === undefined ? undefined : versionSkew(node.version, centralVersion)
  return {
    name: node.name,
    id: node.key,
    lifecycle,
    liveness: livenessOf(record),
    since: isoTime(node.sinceMs),
    labels: node.labels,
    ...(node.bound && { bound: node.bound }),
    platform: node.platform,
    ...(node.ephemeral && { ephemeral: true }),
    ...(node.refusedName !== undefined && { refusedName: node.refusedName }),
    ...(node.version === '' ? {} : { version: node.version }),
    ...(skew === undefined ? {} : { versionSkew: skew }),
    groups: subscriptions.map(sub => {
      const { group, via = 'token', active, digest } = sub
      return { group, via, staged: stagedOf(sub), active, digest, stale: isStale(view, sub) }
    }),
    processes: subscriptions.flatMap(sub => processViews(sub).map(one => ({ group: sub.group, ...one }))),
  }
}

/** The newest revision that the node holds ready: what it staged last, or else what it serves. */
export function stagedOf({ active, progress }: SubscriptionContext): Revision | null {
  if (progress === null || progress.phase === 'staging' || progress.phase === 'rejected') return active
  return progress.revision
}

/**
 * Served although central cannot reach the node, or although the group neither committed nor offers it any
 * more.
 */
export function isStale(view: StateView, { group, active, offline }: SubscriptionContext): boolean {
  if (active === null) return false
  const wanted = contextAt(view, groupAddress(group))
  const current = active === wanted?.committed?.revision || active === wanted?.candidate?.revision
  return offline || !current
}

/** Whether programs read the group on the node, also by what an agent of before said: it only counted them. */
export function programsAt({ processes, known = [] }: SubscriptionContext): ProgramsThere {
  return programsThere({ processes, programs: known })
}

/** What is known of each program that reads the group on the node, troubled ones first. */
export function processViews({ known = [] }: SubscriptionContext): readonly ProcessView[] {
  return known.map(({ sinceMs, crashes: _crashes, ...one }) => ({ ...one, since: isoTime(sinceMs) }))
}
