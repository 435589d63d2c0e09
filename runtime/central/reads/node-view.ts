import { subscriptionAddress } from '../../../actors/vocabulary/addresses.ts'
import { versionSkew } from '../../control/version-skew.ts'
import type { NodeView } from '../../control/views.ts'
import { type ActorRecord, contextAt, contextOf, valueOf } from '../../kernel/actor-record.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import { isoTime } from '../../ports/iso-time.ts'
import { livenessOf } from './liveness-of.ts'
import { processViews } from './known-programs.ts'
import { isStale, stagedOf } from './subscription-standing.ts'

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
    platform: node.platform,
    ...(node.version === '' ? {} : { version: node.version }),
    ...(skew === undefined ? {} : { versionSkew: skew }),
    groups: subscriptions.map(sub => {
      const { group, active, digest } = sub
      return { group, staged: stagedOf(sub), active, digest, stale: isStale(view, sub) }
    }),
    processes: subscriptions.flatMap(sub => processViews(sub).map(one => ({ group: sub.group, ...one }))),
  }
}
