import {
  REHEARSAL_ENDS,
  type RehearsalOutcome,
  shareRejected,
} from '../../../runtime/core/rehearsals/rehearsal-outcome.ts'
import type {
  BoundedNames,
  RehearsalIdentity,
  RehearsalReport,
} from '../../../runtime/core/rehearsals/rehearsal-report.ts'
import { renderTable } from '../../../runtime/cli/output/print.ts'

/** Number of trace lines that a report shows for the worst run. `--seed` shows all. */
const TRACE_LINES_SHOWN = 25

/** Renders the line that identifies a rehearsal. It suffices to reproduce the rehearsal with the same build. */
export function renderIdentity(identity: RehearsalIdentity): string {
  const { version, seeds, nodes, groups, faults, strikes = [], rejectShare, slowP99Ms, digest } = identity
  const [first, last] = seeds
  const range = first === last ? `seed ${first}` : `seeds ${first}..${last}`
  const injected = strikes.map(strike => ` inject=${strike}`).join('')
  const model = `faults=${faults}${injected} reject=${percent(rejectShare)} slow=p99=${duration(slowP99Ms)}`
  return `rehearsal ${digest.slice(0, 12)}: konor ${version}, ${range}, nodes=${nodes} groups=${groups} ${model}`
}

export function renderReport(report: RehearsalReport): string {
  const parts = [renderHead(report), renderEnds(report), renderTimes(report), renderReasons(report)]
  return `${[...parts, renderLimits(report), renderWorst(report)].filter(part => part !== '').join('\n\n')}\n`
}

/** Renders one run: its retained trace and its outcome. */
export function renderOutcome(report: RehearsalReport, outcome: RehearsalOutcome): string {
  return `${renderHead(report)}\n\n${outcome.story.join('\n')}\n\n${verdictOf(outcome)}\n`
}

/** Renders the identity, the change, the offline nodes and the caveats. */
function renderHead({ identity, scene, notes, runs, wanted }: RehearsalReport): string {
  const { groups, paths, away } = scene
  const changes = [groups, paths].filter(({ count }) => count > 0).map(namesOf)
  return [
    renderIdentity(identity),
    `changes: ${changes.join(', at ')}`,
    ...(away.count === 0 ? [] : [`offline: ${namesOf(away)}`]),
    ...notes.map(note => `note: ${note}`),
    ...(runs < wanted ? [`stopped after ${runs} of ${wanted} runs`] : []),
  ].join('\n')
}

function namesOf({ names, count }: BoundedNames): string {
  const more = count - names.length
  return more === 0 ? names.join(', ') : `${names.join(', ')} and ${more} more`
}

function renderEnds({ ends, shares, runs }: RehearsalReport): string {
  const rows = REHEARSAL_ENDS.map(end => ({ end, runs: ends[end], share: percent(shares[end]) }))
  const table = renderTable(
    rows,
    [
      { title: `OF ${runs} RUNS`, cell: row => row.end },
      { title: 'RUNS', cell: row => row.runs },
      { title: 'SHARE', cell: row => row.share },
    ],
    false,
  )
  return table.trimEnd()
}

function renderTimes({ commitMs, blastRadius, rejected }: RehearsalReport): string {
  const blast = `blast radius     worst ${percent(blastRadius.max)}, mean ${percent(blastRadius.mean)} of the nodes`
  const impact = `${blast}\n${renderRejected(rejected)}`
  if (commitMs === null) return `time to commit   never\n${impact}`
  const { p50, p90, p99, max } = commitMs
  const times = [
    `p50 ${duration(p50)}`,
    `p90 ${duration(p90)}`,
    `p99 ${duration(p99)}`,
    `max ${duration(max)}`,
  ]
  return `time to commit   ${times.join(', ')}\n${impact}`
}

/** Renders rejections separately, because a quorum can commit despite them and the outcome counts hide that. */
function renderRejected({ mean, maxCommitted, worst }: RehearsalReport['rejected']): string {
  if (worst === null) return 'rejected by      no node'
  const { nodes, of, group, end } = worst
  const most = `rejected by      worst ${nodes} of ${of} nodes of ${group}, mean ${percent(mean)}`
  if (end === 'committed') return `${most}, in runs that committed`
  return `${most} (worst committed run: ${percent(maxCommitted)})`
}

function renderReasons({ reasons }: RehearsalReport): string {
  return reasons
    .map(({ end, reason, runs, endMs, because, seed }) => {
      const causes = because.map(({ what, runs: times }) => `  ${String(times).padStart(5)} × ${what}`)
      const after = [...new Set([endMs.min, endMs.max].map(duration))].join(' to ')
      return [`${end} in ${runs} runs: ${reason} (see --seed ${seed}), after ${after}`, ...causes].join('\n')
    })
    .join('\n')
}

function renderLimits({ limits, runs }: RehearsalReport): string {
  // With no runs, every limit would hold vacuously.
  if (runs === 0) return ''
  return limits
    .map(({ limit, allowed, found, exceeded }) => {
      const show = limit.startsWith('max-time') ? duration : percent
      return `${exceeded ? 'EXCEEDED' : 'ok      '} ${limit} ${show(allowed)}: ${found === null ? 'never' : show(found)}`
    })
    .join('\n')
}

function renderWorst({ worst }: RehearsalReport): string {
  if (worst === null) return ''
  const { story } = worst
  const shown = story.slice(0, TRACE_LINES_SHOWN)
  const more = story.length - shown.length
  const rest = more > 0 ? [`      ... ${more} more lines: --seed ${worst.seed}`] : []
  return [`worst run, seed ${worst.seed}: ${verdictOf(worst)}`, ...shown, ...rest].join('\n')
}

function verdictOf(outcome: RehearsalOutcome): string {
  const { end, reason, because, commitMs, endMs, blastRadius, rejected } = outcome
  if (end === 'committed') {
    const but =
      rejected === null
        ? ''
        : `, but ${rejected.nodes} of ${rejected.of} nodes of ${rejected.group} rejected it (${percent(shareRejected(outcome))})`
    return `committed after ${duration(commitMs ?? endMs)}${but}${because === null ? '' : `; ${because}`}`
  }
  const why = because === null ? (reason ?? '') : `${reason}, because ${because}`
  const blast = blastRadius > 0 ? ` (blast radius ${percent(blastRadius)})` : ''
  return `${end} after ${duration(endMs)}: ${why}${blast}`
}

function percent(share: number): string {
  const value = share * 100
  return `${Number.isInteger(value) ? value : value.toFixed(value < 1 ? 2 : 1)}%`
}

function duration(ms: number): string {
  if (ms < 1_000) return `${Math.round(ms)}ms`
  return ms < 120_000 ? `${(ms / 1_000).toFixed(1)}s` : `${(ms / 60_000).toFixed(1)}m`
}
