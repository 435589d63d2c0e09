import type { AlertWords } from '../../../actors/alert/chart.ts'
import { groupAddress } from '../../../actors/vocabulary/addresses.ts'
import { contextOf, isIn, valueOf } from '../../core/kernel/actor-record.ts'
import type { StateView } from '../../core/kernel/kernel-state.ts'
import type { Clock } from '../../lib/ports/clock.ts'
import { isoTime } from '../../lib/ports/iso-time.ts'
import type { Condition, Finding } from './watch-conditions.ts'

/** A machine that reboots is back before that, and a group that fell silent has its own alert by then. */
export const OFFLINE_AFTER_MS = 90_000
/** Nodes that went offline within so long after the first went together. */
const TOGETHER_MS = 60_000
const NAMES_MAX = 8
const KIND = 'offline-nodes'

interface Offline {
  readonly name: string
  readonly sinceMs: number
  readonly groups: readonly string[]
}

/**
 * Nodes that went offline together are one alert, until the last of them is back or removed. The alert names the span
 * of time in which they went, so its size does not grow with their number, and a later outage is an alert of its own.
 */
export function offlineNodes(clock: Clock): Condition {
  return {
    kind: KIND,
    whyOver: 'the nodes are online again or were removed',
    look(view) {
      const offline = offlineIn(view)
      if (offline.length === 0) return []
      const outages = raised(view, KIND).filter(outage => offline.some(node => isOf(outage, node)))
      const silent = new Set(raised(view, 'silent-group').map(({ subject }) => subject))
      const untold = offline.filter(
        node =>
          !outages.some(outage => isOf(outage, node)) &&
          !node.groups.some(group => silent.has(groupAddress(group))),
      )
      return [...outages, ...newOutage(untold, clock.wallMs())]
    },
  }
}

/** The longest offline first. A node that said farewell is `left`; drained and ephemeral ones are meant to go. */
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

function raised(view: StateView, kind: string): readonly AlertWords[] {
  return view
    .listBelow(`alert/${kind}/`)
    .filter(record => isIn(record, 'raised'))
    .map(record => contextOf(record))
}

function isOf({ evidence: { fromMs, toMs } }: AlertWords, { sinceMs }: Offline): boolean {
  return sinceMs >= Number(fromMs) && sinceMs <= Number(toMs)
}

function newOutage(untold: readonly Offline[], nowMs: number): readonly Finding[] {
  const fromMs = untold[0]?.sinceMs
  if (fromMs === undefined || nowMs - fromMs < OFFLINE_AFTER_MS) return []
  const toMs = fromMs + TOGETHER_MS
  const names = untold.filter(({ sinceMs }) => sinceMs <= toMs).map(({ name }) => name)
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
