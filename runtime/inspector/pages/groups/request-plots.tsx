import { answerTimeText } from '../../../../actors/domain/durations.ts'
import { failureRateOf, type RequestCount, sumOfRequests } from '../../../../actors/domain/request-counts.ts'
import type { RolloutTimelineView, TimelineRequests } from '../../../core/contract/timeline-views.ts'
import { plural } from '../../parts/format-text.ts'

const SIDES = [
  ['changed', 'with the change'],
  ['unchanged', 'without it'],
] as const
type Side = (typeof SIDES)[number][0]

/** What one plot shows. */
interface Measure {
  readonly title: string
  /** The possible tops of the vertical axis. */
  readonly tops: readonly number[]
  read(sample: TimelineRequests, side: Side): number | undefined
  axisText(value: number): string
  describe(samples: readonly TimelineRequests[], side: Side): string
}

const FAILED = shareOf('Failed', count => count)
const REFUSED = shareOf('Refused', ({ total, refused = 0 }) => ({ total, failed: refused }))

const MEDIAN: Measure = {
  title: 'Median duration',
  tops: [10, 100, 1_000, 10_000, 100_000].flatMap(power => [power, 2 * power, 4 * power, 6 * power]),
  read: ({ medianMs }, side) => medianMs?.[side],
  axisText: answerTimeText,
  describe(samples, side) {
    const all = samples.flatMap(({ medianMs }) => medianMs?.[side] ?? []).sort((a, b) => a - b)
    const middle = all[Math.floor(all.length / 2)]
    return middle === undefined ? 'no durations' : answerTimeText(middle)
  },
}

function shareOf(verb: string, asFailures: (count: RequestCount) => RequestCount): Measure {
  return {
    title: `${verb} requests`,
    tops: [2, 5, 10, 20, 50, 100],
    read: (sample, side) =>
      sample[side].total === 0 ? undefined : 100 * failureRateOf(asFailures(sample[side])),
    axisText: value => `${value}%`,
    describe(samples, side) {
      const count = asFailures(sumOfRequests(samples.map(one => one[side])))
      if (count.total === 0) return 'no requests'
      return `${Number((100 * failureRateOf(count)).toFixed(1))}% of ${plural(count.total, 'request')} ${verb.toLowerCase()}`
    },
  }
}

interface RequestPlotsProps {
  readonly timeline: RolloutTimelineView
  /** Maps a time to a position, in percent of the width. */
  readonly x: (at: string) => number
}

/** Plots the requests of the nodes with and without the change, on the time axis of the rollout. */
export function RequestPlots({ timeline, x }: RequestPlotsProps) {
  const hasRefusals = timeline.requests?.some(one => SIDES.some(([side]) => one[side].refused))
  return (
    <>
      <Plot timeline={timeline} x={x} measure={FAILED} />
      {hasRefusals && <Plot timeline={timeline} x={x} measure={REFUSED} />}
      <Plot timeline={timeline} x={x} measure={MEDIAN} />
    </>
  )
}

interface PlotProps extends RequestPlotsProps {
  readonly measure: Measure
}

function Plot({ timeline, x, measure }: PlotProps) {
  const { requests = [] } = timeline
  const values = requests.flatMap(one => SIDES.flatMap(([side]) => measure.read(one, side) ?? []))
  if (values.length === 0) return null
  const highest = Math.max(...values)
  const top = measure.tops.find(one => highest <= one) ?? highest
  const starts = requests.filter(({ wave }, index) => requests[index - 1]?.wave !== wave)
  const summaries = starts.map(({ wave }) => {
    const own = requests.filter(one => one.wave === wave)
    return `Wave ${wave}: ${SIDES.map(([side, label]) => `${measure.describe(own, side)} ${label}`).join(', ')}.`
  })
  return (
    <div class="course-row rates" role="img" aria-label={`${measure.title}. ${summaries.join(' ')}`}>
      <div class="row-label">
        <strong>{measure.title}</strong>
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
              {measure.axisText((top * (100 - y)) / 100)}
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
          <Series key={side} timeline={timeline} x={x} measure={measure} side={side} top={top} />
        ))}
      </svg>
    </div>
  )
}

/** The line has a gap between waves, during a pause, and where there were no requests. */
function Series({
  timeline: { requests = [], phases },
  x,
  measure,
  side,
  top,
}: PlotProps & { readonly side: Side; readonly top: number }) {
  const y = (value: number): string => `${100 - (100 * value) / top}%`
  return (
    <g class={side}>
      {requests.map((sample, index) => {
        const [{ at, seq, wave }, value] = [sample, measure.read(sample, side)]
        if (value === undefined) return null
        const last = requests[index - 1]
        const before = last?.wave === wave ? measure.read(last, side) : undefined
        const isJoined =
          last !== undefined &&
          before !== undefined &&
          !phases.some(one => one.waitsFor === 'person' && one.seq >= last.seq && one.seq < seq)
        return (
          <g key={index}>
            <title>{measure.describe([sample], side)}</title>
            {isJoined && <line x1={`${x(last.at)}%`} y1={y(before)} x2={`${x(at)}%`} y2={y(value)} />}
            <circle cx={`${x(at)}%`} cy={y(value)} r={side === 'changed' ? 2 : 3.5} />
          </g>
        )
      })}
    </g>
  )
}
