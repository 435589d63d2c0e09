import { useEffect, useRef } from 'preact/hooks'
import type { HealthBucketView } from '../../../core/contract/analytics-views.ts'
import { Table } from '../../parts/table.tsx'
import { clockTime } from '../../parts/words.ts'

const SERIES = [
  { title: 'Event loop lag (ms)', of: ({ loopLagMs }: HealthBucketView) => loopLagMs?.max },
  { title: 'Peer round-trip time (ms)', of: ({ roundTripMs }: HealthBucketView) => roundTripMs?.mean },
  { title: 'Load average (1m)', of: ({ load1 }: HealthBucketView) => load1?.mean },
] as const

/** How a node did; the same as a table for those who do not see curves. */
export function HealthCharts({ buckets }: { readonly buckets: readonly HealthBucketView[] }) {
  return (
    <>
      <div class="charts">
        {SERIES.map(({ title, of }) => (
          <Chart
            key={title}
            title={title}
            at={buckets.map(({ at }) => Date.parse(at) / 1_000)}
            values={buckets.map(of)}
          />
        ))}
      </div>
      <details>
        <summary>Show as a table</summary>
        <Table
          caption="Health over time"
          empty="No health data yet."
          keyOf={({ at }) => at}
          rows={buckets.slice(-30)}
          columns={[
            { title: 'Time', cell: ({ at }) => clockTime(at) },
            ...SERIES.map(({ title, of }) => ({
              title,
              cell: (bucket: HealthBucketView) => of(bucket)?.toFixed(1) ?? '',
              isNumber: true,
            })),
          ]}
        />
      </details>
    </>
  )
}

interface ChartProps {
  readonly title: string
  readonly at: readonly number[]
  readonly values: readonly (number | undefined)[]
}

/** Seconds since 1970 as on every other page. */
function timeOfDay(at: number): string {
  return clockTime(new Date(at * 1_000).toISOString())
}

/** uPlot comes with the first page that draws with it. */
function Chart({ title, at, values }: ChartProps) {
  const place = useRef<HTMLDivElement>(null)
  useEffect(() => {
    let isGone = false
    let plot: { destroy(): void } | undefined
    void import('uplot').then(({ default: UPlot }) => {
      if (isGone || place.current === null) return
      // A canvas knows no custom properties: it takes the colours that two elements have.
      const colour = getComputedStyle(place.current).color
      const axis = { stroke: getComputedStyle(document.body).color, grid: { stroke: 'transparent' } }
      plot = new UPlot(
        {
          width: place.current.clientWidth,
          height: 120,
          legend: { show: false },
          cursor: { show: false },
          series: [{}, { stroke: colour, width: 2 }],
          axes: [
            { ...axis, space: 80, values: (_, at) => at.map(timeOfDay) },
            { ...axis, size: 48 },
          ],
        },
        [[...at], values.map(value => value ?? null)],
        place.current,
      )
    })
    return () => {
      isGone = true
      plot?.destroy()
    }
  }, [at.at(-1), values.length])
  return (
    <figure>
      <figcaption>{title}</figcaption>
      <div ref={place} class="busy" aria-hidden="true" />
    </figure>
  )
}
