import type {
  AlertView,
  HealthBucketView,
  NodeHealthView,
  VitalsView,
} from '../../core/contract/analytics-views.ts'
import type { NodeView } from '../../core/contract/views.ts'
import type { CliIo } from '../cli-io.ts'
import type { Column } from '../../core/kinds/column.ts'
import { nodeColumns } from './columns.ts'
import { renderTable } from './print.ts'
import { displayName } from '../../core/contract/display-name.ts'

/** Maximum number of bars in a sparkline. */
const BARS_MAX = 60

export const alertColumns: readonly Column<AlertView>[] = [
  { title: 'KIND', cell: alert => displayName(alert.kind) },
  { title: 'SUBJECT', cell: alert => alert.subject },
  { title: 'SEVERITY', cell: alert => alert.severity },
  { title: 'STATE', cell: alert => alert.state },
  { title: 'SUMMARY', cell: alert => alert.summary },
  { title: 'UNDELIVERED', cell: alert => alert.deliveries.undelivered, wide: true },
  { title: 'CLEARED', cell: alert => alert.clearedAt, wide: true },
  { title: 'RAISED', age: 'AGE', cell: alert => alert.raisedAt },
]

/** A node in a list, with its health if known. */
export type NodeRow = NodeView & { readonly health?: VitalsView | undefined }

const HEALTH_COLUMNS: readonly Column<NodeRow>[] = [
  { title: 'HEALTH', cell: ({ health }) => health?.state },
  { title: 'HOST-TYPE', cell: ({ health }) => health && hostTypeText(health) },
  { title: 'RTT', cell: ({ health }) => msText(health?.roundTripMs ?? health?.centralRoundTripMs) },
  { title: 'LOSS', cell: ({ health }) => percentText(health?.loss) },
  { title: 'LAG', cell: ({ health }) => msText(health?.loopLagP99Ms) },
  { title: 'LOAD', cell: ({ health }) => health?.load1?.toFixed(2) },
  { title: 'RSS', cell: ({ health }) => mebibytesText(health?.rssBytes) },
  { title: 'LAST-SEEN', cell: ({ health }) => health?.lastSeenAt },
]

/** Node columns with the wide health columns inserted before the time. */
export const nodeHealthColumns: readonly Column<NodeRow>[] = [
  ...nodeColumns.slice(0, -1),
  ...HEALTH_COLUMNS.map(column => ({ ...column, wide: true })),
  ...nodeColumns.slice(-1),
]

/** Renders a node's current health, then one sparkline per metric. */
export function renderNodeHealth(health: NodeHealthView, io: Pick<CliIo, 'paint'>): string {
  const style = { healthy: 'green', degraded: 'yellow', unknown: 'dim' } as const
  const state = io.paint(style[health.state], health.state)
  const facts: readonly (readonly [string, string | undefined])[] = [
    ['liveness', health.liveness],
    ['version', health.version],
    ['host type', hostTypeText(health) ?? 'unknown'],
    ['last seen', health.lastSeenAt],
    ['last seen by gossip', health.lastSeenByGossipAt],
    ['last seen by link', health.lastSeenByLinkAt],
    ['round trip', msText(health.roundTripMs)],
    ['round trip from central', msText(health.centralRoundTripMs)],
    ['packet loss', percentText(health.loss)],
    ['loop lag', lagText(health)],
    ['load', health.load1?.toFixed(2)],
    ['CPU', percentText(health.cpuShare)],
    ['memory', mebibytesText(health.rssBytes)],
    ['processes', health.processes?.toString()],
  ]
  const rows = facts.filter(([, value]) => value !== undefined && value !== '')
  const width = Math.max(...rows.map(([name]) => name.length))
  const now = rows.map(([name, value]) => `  ${name.padEnd(width)}   ${value}\n`).join('')
  const reasons = health.reasons.map(reason => `  ${reason}\n`).join('')
  const alerts = health.alerts.length === 0 ? '' : `\n${renderTable(health.alerts, alertColumns, false)}`
  return `${health.name}   ${state}\n${reasons}${now}${alerts}${historyText(health)}`
}

function historyText({ history: { resolution, from, to, buckets } }: NodeHealthView): string {
  if (buckets.length === 0) return `\nno history from ${from} to ${to}\n`
  const shown = buckets.slice(-BARS_MAX)
  const lines: readonly (readonly [
    string,
    (bucket: HealthBucketView) => number | undefined,
    typeof msText,
  ])[] = [
    ['round trip', bucket => (bucket.roundTripMs ?? bucket.centralRoundTripMs)?.mean, msText],
    ['loss', bucket => bucket.loss?.mean, percentText],
    ['loop lag', bucket => bucket.loopLagMs?.max, msText],
    ['load', bucket => bucket.load1?.mean, value => value?.toFixed(2)],
    ['heartbeats', bucket => bucket.heard, value => value?.toString()],
  ]
  const rendered = lines.flatMap(([name, valueOf, textOf]) => {
    const values = shown.map(valueOf)
    const measured = values.filter(value => value !== undefined)
    if (measured.length === 0) return []
    const highest = textOf(Math.max(...measured)) ?? ''
    return [`  ${name.padEnd(10)}   ${sparkline(values)}   max ${highest}\n`]
  })
  return `\n${shown.length} buckets of ${resolution}, up to ${shown.at(-1)?.at}\n${rendered.join('')}`
}

function lagText({ loopLagP99Ms, loopLagMaxMs }: VitalsView): string | undefined {
  const worst = msText(loopLagMaxMs)
  return loopLagP99Ms === undefined ? undefined : `${msText(loopLagP99Ms)} (max ${worst})`
}

/** Returns the parts of `cloud/aws/docker` that the agent detected. */
function hostTypeText({ platform: { kind, provider, container } }: VitalsView): string | undefined {
  const known = [kind, provider, container].filter(part => part !== 'unknown' && part !== 'none')
  return known.length === 0 ? undefined : known.join('/')
}

function msText(value: number | undefined): string | undefined {
  return value === undefined ? undefined : `${value < 10 ? value.toFixed(2) : Math.round(value)} ms`
}

function percentText(value: number | undefined): string | undefined {
  return value === undefined ? undefined : `${(value * 100).toFixed(1)} %`
}

function mebibytesText(value: number | undefined): string | undefined {
  return value === undefined ? undefined : `${Math.round(value / 1_048_576)} MiB`
}

const BARS = '▁▂▃▄▅▆▇█'

/** Draws one bar per value, scaled from zero to the maximum. A missing value leaves a gap. */
function sparkline(values: readonly (number | undefined)[]): string {
  const highest = Math.max(...values.map(value => value ?? 0))
  return values.map(value => (value === undefined ? ' ' : barOf(value, highest))).join('')
}

function barOf(value: number, highest: number): string {
  const step = highest <= 0 ? 0 : Math.round((value / highest) * (BARS.length - 1))
  return BARS[Math.min(Math.max(step, 0), BARS.length - 1)] ?? ' '
}
