import type { AlertContent } from '../../../actors/alert/statechart.ts'
import type { NodeContext } from '../../../actors/node/statechart.ts'
import { groupAddress } from '../../../actors/domain/addresses.ts'
import { contextOf, isInState, nodeStateOf } from '../../core/kernel/actor-record.ts'
import type { StateView } from '../../core/kernel/kernel-state.ts'
import type { Clock } from '../../lib/ports/clock.ts'
import { isoTime } from '../../lib/text/iso-time.ts'
import type { Condition, Finding } from './watch-conditions.ts'
import { ALERTS } from './alert-kinds.ts'

/** Nodes that fail within this time of the first node belong to the same outage. */
const OUTAGE_WINDOW_MS = 60_000
const NAMES_MAX = 8

/** A problem that many nodes can have at once. */
export interface OutageKind {
  /** Its delay is at least `OUTAGE_WINDOW_MS`. */
  readonly kind: 'offline-nodes' | 'unlinked-nodes' | 'stalling-links'
  /** Follows the number of nodes in the summary. */
  readonly problem: string
  /** Returns the wall-clock time since which the node has had the problem, or undefined. */
  sinceMs(node: NodeContext, liveness: string | undefined): number | undefined
}

interface AffectedNode {
  readonly name: string
  readonly sinceMs: number
  readonly groups: readonly string[]
}

/**
 * Raises one alert per outage, and clears it when all of its nodes have recovered or are removed. The alert identifies
 * the nodes by a time range, so its size is bounded and a later outage gets its own alert.
 */
export function nodeOutages(outageKind: OutageKind, clock: Clock): Condition {
  const { kind } = outageKind
  return {
    kind,
    evaluate(view) {
      const affected = affectedNodes(view, outageKind)
      if (affected.length === 0) return []
      const outages = raisedAlerts(view, kind).filter(outage =>
        affected.some(node => isInOutage(outage, node)),
      )
      const silent = new Set(
        ALERTS[kind].suppressedBy.flatMap(other => raisedAlerts(view, other)).map(({ subject }) => subject),
      )
      const unreported = affected.filter(
        node =>
          !outages.some(outage => isInOutage(outage, node)) &&
          !node.groups.some(group => silent.has(groupAddress(group))),
      )
      return [...outages, ...newOutage(outageKind, unreported, clock.wallMs())]
    },
  }
}

/** Returns the nodes with the problem, longest first. Excludes draining and removed nodes. */
function affectedNodes(view: StateView, outageKind: OutageKind): readonly AffectedNode[] {
  return view
    .list('node')
    .flatMap(record => {
      const { liveness, lifecycle } = nodeStateOf(record)
      const node = contextOf(record)
      const sinceMs = outageKind.sinceMs(node, liveness)
      if (sinceMs === undefined || lifecycle === 'draining' || lifecycle === 'left') return []
      return { name: node.name, sinceMs, groups: Object.keys(node.groups) }
    })
    .sort((a, b) => a.sinceMs - b.sinceMs)
}

/** Returns the active alerts of one kind. */
export function raisedAlerts(view: StateView, kind: string): readonly AlertContent[] {
  return view
    .listBelow(`alert/${kind}/`)
    .filter(record => isInState(record, 'raised'))
    .map(record => contextOf(record))
}

function isInOutage({ evidence: { fromMs, toMs } }: AlertContent, { sinceMs }: AffectedNode): boolean {
  return sinceMs >= Number(fromMs) && sinceMs <= Number(toMs)
}

function newOutage(
  { kind, problem }: OutageKind,
  unreported: readonly AffectedNode[],
  nowMs: number,
): readonly Finding[] {
  const fromMs = unreported[0]?.sinceMs
  if (fromMs === undefined || nowMs - fromMs < ALERTS[kind].afterMs) return []
  const toMs = fromMs + OUTAGE_WINDOW_MS
  const names = unreported.filter(({ sinceMs }) => sinceMs <= toMs).map(({ name }) => name)
  const nodes = names.toSorted().slice(0, NAMES_MAX)
  const more = names.length > nodes.length ? `, and ${names.length - nodes.length} more` : ''
  const many = names.length === 1 ? '1 node' : `${names.length} nodes`
  return [
    {
      subject: `outage/${isoTime(fromMs)}`,
      summary: `${many} ${problem}: ${nodes.join(', ')}${more}`,
      evidence: { count: names.length, nodes, fromMs, toMs },
    },
  ]
}
