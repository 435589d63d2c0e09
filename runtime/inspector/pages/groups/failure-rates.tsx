import { failureRateOf, type RequestCount, sumOfRequests } from '../../../../actors/domain/request-counts.ts'
import type { RolloutTimelineView } from '../../../core/contract/timeline-views.ts'
import { plural } from '../../parts/format-text.ts'

const SIDES = [
  ['changed', 'with the change'],
  ['unchanged', 'without it'],
] as const
type Side = (typeof SIDES)[number][0]

/** The possible tops of the vertical axis, in percent. */
const AXIS_TOPS = [2, 5, 10, 20, 50, 100]

interface FailureRatesProps {
  readonly timeline: RolloutTimelineView
  /** Maps a time to a position, in percent of the width. */
  readonly x: (at: string) => number
}

/** Plots the failures and refusals of the nodes with and without the change, on the time axis of the rollout. */
export function FailureRates({ timeline, x }: FailureRatesProps) {
  const asFailures = ({ total, refused = 0 }: RequestCount): RequestCount => ({ total, failed: refused })
  const refusals = (timeline.requests ?? []).map(one => ({
    ...one,
    changed: asFailures(one.changed),
    unchanged: asFailures(one.unchanged),
  }))
  return (
    <>
      <Rates timeline={timeline} x={x} verb="Failed" />
      {refusals.some(({ changed, unchanged }) => changed.failed + unchanged.failed > 0) && (
        <Rates timeline={{ ...timeline, requests: refusals }} x={x} verb="Refused" />
      )}
    </>
  )
}

interface RatesProps extends FailureRatesProps {
  readonly verb: 'Failed' | 'Refused'
}

function Rates({ timeline, x, verb }: RatesProps) {
  const { requests = [] } = timeline
  const counts = requests.flatMap(({ changed, unchanged }) => [changed, unchanged])
  if (counts.every(({ total }) => total === 0)) return null
  const top = AXIS_TOPS.find(one => counts.every(count => 100 * failureRateOf(count) <= one)) ?? 100
  const starts = requests.filter(({ wave }, index) => requests[index - 1]?.wave !== wave)
  const summaries = starts.map(({ wave }) => {
    const own = requests.filter(one => one.wave === wave)
    const rates = SIDES.map(
      ([side, label]) => `${rateText(sumOfRequests(own.map(one => one[side])), verb)} ${label}`,
    )
    return `Wave ${wave}: ${rates.join(', ')}.`
  })
  return (
    <div class="course-row rates" role="img" aria-label={`${verb} requests. ${summaries.join(' ')}`}>
      <div class="row-label">
        <strong>{verb} requests</strong>
        {SIDES.map(([side, label]) => (
          <span key={side} class={side}>
            <svg width="22" height="8">
              <line x2="22" y1="4" y2="4" />
              <circle cx="11" cy="4" r="3" />
            </svg>{' '}
            {label}
          </span>
        ))}
      </div>
      <svg class="plot">
        {[0, 50, 100].map(y => (
          <g key={y} class="grid">
            <line x2="100%" y1={`${y}%`} y2={`${y}%`} />
            <text x="100%" y={`${y}%`} dy="-3" text-anchor="end">
              {(top * (100 - y)) / 100}%
            </text>
          </g>
        ))}
        {starts.map(({ wave, at }) => (
          <g key={wave} class="wave-start">
            <line x1={`${x(at)}%`} x2={`${x(at)}%`} y1="-20" y2="100%" />
            <text x={`${x(at)}%`} dx="4" y="-9">
              {starts.length <= 6 && 'Wave '}
              {wave}
            </text>
          </g>
        ))}
        {SIDES.toReversed().map(([side]) => (
          <Series key={side} timeline={timeline} x={x} side={side} top={top} verb={verb} />
        ))}
      </svg>
    </div>
  )
}

/** The line has a gap between waves, during a pause, and where there were no requests. */
function Series({
  timeline: { requests = [], phases },
  x,
  side,
  top,
  verb,
}: RatesProps & { readonly side: Side; readonly top: number }) {
  const y = (count: RequestCount): string => `${100 - (10_000 * failureRateOf(count)) / top}%`
  return (
    <g class={side}>
      {requests.map(({ at, seq, wave, [side]: count }, index) => {
        if (count.total === 0) return null
        const last = requests[index - 1]
        const isJoined =
          last?.wave === wave &&
          last[side].total > 0 &&
          !phases.some(one => one.waitsFor === 'person' && one.seq >= last.seq && one.seq < seq)
        return (
          <g key={index}>
            <title>{rateText(count, verb)}</title>
            {isJoined && <line x1={`${x(last.at)}%`} y1={y(last[side])} x2={`${x(at)}%`} y2={y(count)} />}
            <circle cx={`${x(at)}%`} cy={y(count)} r={side === 'changed' ? 2 : 3.5} />
          </g>
        )
      })}
    </g>
  )
}

function rateText(count: RequestCount, verb: string): string {
  if (count.total === 0) return 'no requests'
  return `${Number((100 * failureRateOf(count)).toFixed(1))}% of ${plural(count.total, 'request')} ${verb.toLowerCase()}`
}
