import type { AlertContent } from '../../../actors/alert/statechart.ts'
import { groupAddress } from '../../../actors/vocabulary/addresses.ts'
import { contextOf, isIn, valueOf } from '../../core/kernel/actor-record.ts'
import type { StateView } from '../../core/kernel/kernel-state.ts'
import type { Clock } from '../../lib/ports/clock.ts'
import { isoTime } from '../../lib/ports/iso-time.ts'
import type { Condition, Finding } from './watch-conditions.ts'

/** Long enough for a node to reboot, and for a silent group to raise its own alert first. */
export const OFFLINE_AFTER_MS = 90_000
/** Nodes that go offline within this time of the first node belong to the same outage. */
const OUTAGE_WINDOW_MS = 60_000
const NAMES_MAX = 8
const KIND = 'offline-nodes'

interface Offline {
  readonly name: string
  readonly sinceMs: number
  readonly groups: readonly string[]
}

/**
 * Raises one alert per outage, and clears it when all of its nodes are online or removed. The alert identifies the
 * nodes by a time range, so its size is bounded and a later outage gets its own alert.
 */
export function offlineNodes(clock: Clock): Condition {
  return {
    kind: KIND,
    whyOver: 'the nodes are online again or were removed',
    evaluate(view) {
      const offline = offlineIn(view)
      if (offline.length === 0) return []
      const outages = raised(view, KIND).filter(outage => offline.some(node => isInOutage(outage, node)))
      const silent = new Set(raised(view, 'silent-group').map(({ subject }) => subject))
      const unreported = offline.filter(
        node =>
          !outages.some(outage => isInOutage(outage, node)) &&
          !node.groups.some(group => silent.has(groupAddress(group))),
      )
      return [...outages, ...newOutage(unreported, clock.wallMs())]
    },
  }
}

/**
 * Returns offline nodes, longest offline first. Excludes expected departures: graceful leaves (`left`), draining nodes
 * and ephemeral nodes.
 */
function offlineIn(view: StateView): readonly Offline[] {
  return view
    .list('node')
    .filter(record => {
      const { liveness, lifecycle } = valueOf(record) as Readonly<Record<string, string>>
      return liveness === 'offline' && lifecycle !== 'draining'
    })
    .map(record => contextOf(record))
    .filter(({ ephemeral }) => ephemeral !== true)
    .map(({ name, sinceMs, groups }) => ({ name, sinceMs, groups: Object.keys(groups) }))
    .sort((a, b) => a.sinceMs - b.sinceMs)
}

function raised(view: StateView, kind: string): readonly AlertContent[] {
  return view
    .listBelow(`alert/${kind}/`)
    .filter(record => isIn(record, 'raised'))
    .map(record => contextOf(record))
}

function isInOutage({ evidence: { fromMs, toMs } }: AlertContent, { sinceMs }: Offline): boolean {
  return sinceMs >= Number(fromMs) && sinceMs <= Number(toMs)
}

function newOutage(unreported: readonly Offline[], nowMs: number): readonly Finding[] {
  const fromMs = unreported[0]?.sinceMs
  if (fromMs === undefined || nowMs - fromMs < OFFLINE_AFTER_MS) return []
  const toMs = fromMs + OUTAGE_WINDOW_MS
  const names = unreported.filter(({ sinceMs }) => sinceMs <= toMs).map(({ name }) => name)
  const nodes = names.toSorted().slice(0, NAMES_MAX)
  const more = names.length > nodes.length ? `, and ${names.length - nodes.length} more` : ''
  const many = names.length === 1 ? '1 node' : `${names.length} nodes`
  return [
    {
      subject: `outage/${isoTime(fromMs)}`,
      summary: `${many} went offline unexpectedly: ${nodes.join(', ')}${more}`,
      evidence: { count: names.length, nodes, fromMs, toMs },
    },
  ]
}
