import type { ComponentChildren } from 'preact'
import type {
  RolloutTimelineView,
  TimelineWave,
  NodeTimeline,
} from '../../../core/contract/timeline-views.ts'
import {
  isUnhealthyStatus,
  type NodeRolloutStatus,
  NODE_ROLLOUT_STATUSES,
} from '../../../core/contract/node-status.ts'
import { usePointInTime } from '../../data/point-in-time.ts'
import { Shape } from '../../parts/status.tsx'
import { clockTime, plural } from '../../parts/format-text.ts'
import { NodeButton } from '../nodes/node-details-panel.tsx'
import { Counts, STATUS_STYLES, StatusMark, useWidth } from '../nodes/node-statuses.tsx'
import { checkLine, decisionLine, durationText, type Line } from './timeline-events.tsx'
import { RequestPlots } from './request-plots.tsx'
import { timeAxis } from './time-axis.ts'

/** Estimated width of one character, for deciding which labels fit. */
const LETTER_PX = 7.5
/** The axis's share of the width. The rest leaves room for the latest event. */
const AXIS_PERCENT = 88

/** Maps times to positions, in percent of the picture's width. */
interface Scale {
  readonly timeline: RolloutTimelineView
  readonly moments: readonly string[]
  /** Position at which the known data ends. */
  readonly end: number
  x(at: string): number
  fits(text: string, percent: number): boolean
}

function scaleOf(timeline: RolloutTimelineView, widthPx: number): Scale {
  const { waves, phases, decisions, upTo, endedAt, isUndone } = timeline
  const pinned = [
    ...[...phases, ...decisions].map(({ at }) => at),
    ...waves.flatMap(({ offeredAt, counts }) => [offeredAt, counts.at(-1)?.at]),
    // The axis is linear within a bake, so that the current time is placed proportionally.
    endedAt ??
      [upTo, phases.at(-1)?.until]
        .filter(at => at !== undefined)
        .sort()
        .at(-1),
  ]
  // A committed revision stays on the nodes. A rolled-back one does not.
  const lastAt = endedAt === undefined ? upTo : isUndone && endedAt
  const axis = timeAxis(pinned.flatMap(at => (at === undefined ? [] : Date.parse(at))))
  const x = (at: string): number => axis.place(Date.parse(at)) * AXIS_PERCENT
  return {
    timeline,
    moments: axis.moments.map(ms => new Date(ms).toISOString()),
    end: lastAt === undefined ? 100 : x(lastAt),
    x,
    fits: (text, percent) => (text.length + 1) * LETTER_PX <= (percent * widthPx) / 100,
  }
}

const between = (from: number, to: number) => ({ left: `${from}%`, width: `${Math.max(0, to - from)}%` })

/** Draws a rollout over time: the policy's waits, the decisions, and each wave with its nodes. */
export function TimelinePicture({ timeline }: { readonly timeline: RolloutTimelineView }) {
  const [ref, widthPx] = useWidth<HTMLDivElement>()
  const scale = scaleOf(timeline, widthPx)
  const { waves, phases, checks, decisions, endedAt, isPartial, isUndone } = timeline
  const ticks = ticksOf(scale)
  const isPast = usePointInTime().seq !== undefined
  const present = isPartial ? 'loaded' : isPast ? 'then' : 'now'
  const undone = scale.fits('rolled back', 100 - scale.end) ? 'rolled back' : 'end'
  const people = decisions.map(decisionLine).filter(({ isPerson, tone }) => isPerson || tone !== 'busy')
  return (
    <div class="course">
      <div ref={ref} class="backdrop" aria-hidden="true">
        {phaseSpansOf(scale)
          .filter(({ waitsFor }) => waitsFor === 'person')
          .map(({ from, to }) => (
            <i class="waited" style={between(from, to)} />
          ))}
        {ticks.map(({ left, text }) => (
          <span class="tick" style={{ left: `${left}%` }}>
            {text}
          </span>
        ))}
        {(endedAt === undefined || isUndone) && (
          <span class="tick now" style={{ left: `${scale.end}%` }}>
            {isUndone ? undone : present}
          </span>
        )}
      </div>
      {people.length > 0 && <Marks title="Decisions" lines={people} scale={scale} />}
      {phases.length > 0 && <Phases scale={scale} />}
      {checks.length > 0 && <Marks title="Checks" lines={checks.map(checkLine)} scale={scale} />}
      <RequestPlots timeline={timeline} x={scale.x} />
      {waves.map((wave, index) => (
        <Wave
          key={index}
          wave={wave}
          title={waves.length > 1 ? `Wave ${index + 1}` : 'Nodes'}
          scale={scale}
        />
      ))}
    </div>
  )
}

/** Returns the ticks whose labels overlap neither each other nor `now`. */
function ticksOf({ moments, x, fits, end }: Scale): readonly { left: number; text: string }[] {
  const ticks: { left: number; text: string }[] = []
  for (const at of moments) {
    const [left, text, before] = [x(at), clockTime(at), ticks.at(-1)]
    const isFree =
      before === undefined || (before.text !== text && fits(`${before.text} `, left - before.left))
    const hasSpace = left < end ? fits(text, end - left) : fits('now ', left - end) && fits(text, 100 - left)
    if (isFree && hasSpace) ticks.push({ left, text })
  }
  return ticks
}

interface RowProps {
  readonly label: ComponentChildren
  readonly kind?: string
  readonly children: ComponentChildren
}

function Row({ label, kind = '', children }: RowProps) {
  return (
    <div class={`course-row ${kind}`}>
      <div class="row-label">{label}</div>
      <div class="track" aria-hidden="true">
        {children}
      </div>
    </div>
  )
}

interface MarksProps {
  readonly title: string
  readonly lines: readonly Line[]
  readonly scale: Scale
}

function Marks({ title, lines, scale: { x, fits } }: MarksProps) {
  return (
    <Row kind="marks" label={<span aria-hidden="true">{title}</span>}>
      {lines.map(({ at, tone, who, isPerson, did, detail }, index) => {
        const next = lines[index + 1]
        const room = (next === undefined ? 100 : x(next.at)) - x(at)
        const name = isPerson ? who : who.replace('The ', '')
        const texts = title === 'Checks' ? [did] : [`${name} ${did}`, name]
        return (
          <span
            style={{ left: `${x(at)}%` }}
            title={`${clockTime(at)} ${who} ${did}${detail ? `: ${detail}` : ''}`}
          >
            <Shape tone={tone} />
            {texts.find(text => fits(`${text}  `, room))}
          </span>
        )
      })}
    </Row>
  )
}

function phaseSpansOf({ timeline: { phases, endedAt, upTo }, x }: Scale) {
  return phases.map((phase, index) => {
    const next = phases[index + 1]?.at ?? endedAt
    const endAt = next ?? upTo ?? phase.at
    const tookMs = Date.parse(endAt) - Date.parse(phase.at)
    return { ...phase, from: x(phase.at), to: x(endAt), tookMs, isOn: next === undefined }
  })
}

function Phases({ scale }: { readonly scale: Scale }) {
  return (
    <Row kind="phases" label={<span aria-hidden="true">Policy</span>}>
      {phaseSpansOf(scale).map(({ at, state, waitsFor, until, from, to, tookMs, isOn }) => {
        const dueAt = isOn ? until : undefined
        const end = dueAt === undefined ? to : Math.max(to, scale.x(dueAt))
        const what = waitsFor === 'person' ? `${isOn ? 'waiting' : 'waited'} for a user` : (waitsFor ?? state)
        const planned = dueAt === undefined ? '' : ` of ${durationText(Date.parse(dueAt) - Date.parse(at))}`
        const took = `${durationText(tookMs)}${planned}`
        const texts = [
          `${what}, ${took}`,
          ...(waitsFor === undefined ? [what] : [`${what.split(' ')[0]} ${took}`, took]),
        ]
        return (
          <span
            class="phase"
            data-waits-for={waitsFor}
            style={between(from, end)}
            title={`${clockTime(at)} ${state}: ${texts[0]}`}
          >
            {texts.find(text => scale.fits(text, end - from))}
          </span>
        )
      })}
    </Row>
  )
}

interface WaveProps {
  readonly wave: TimelineWave
  readonly title: string
  readonly scale: Scale
}

function Wave({ wave, title, scale }: WaveProps) {
  const { target, offeredAt, nodes, counts, ways, troubled } = wave
  const isBand = ways.length < nodes
  const more = troubled - ways.length
  return (
    <div class="course-wave" role="group" aria-label={`${title}: ${target}`}>
      <p class="wave-head">
        <span class="row-label">
          <strong>{title}</strong> <span class="quiet">{title === 'Nodes' ? target : `up to ${target}`}</span>
        </span>
        <span>
          {offeredAt === undefined && <span class="planned">planned</span>}
          {offeredAt !== undefined && nodes === 0 && <span class="quiet">no additional nodes</span>}
          {isBand && <Counts of={counts.at(-1)?.nodes ?? {}} />}
        </span>
      </p>
      {isBand && (
        <Row kind="band" label={<span class="quiet">{plural(nodes, 'node')}</span>}>
          <StatusAreaPlot wave={wave} scale={scale} />
        </Row>
      )}
      {ways.map(nodeTimeline => (
        <NodeProgressRow key={nodeTimeline.node} nodeTimeline={nodeTimeline} scale={scale} />
      ))}
      {more > 0 && <p class="quiet more">and {plural(more, 'more node')} with problems</p>}
    </div>
  )
}

/** From the bottom up: the most advanced status first, and problems on top. */
const STACK_ORDER = NODE_ROLLOUT_STATUSES.toReversed()

/** A stacked area plot of the statuses of a wave's nodes over time. */
function StatusAreaPlot({ wave: { counts, nodes }, scale: { x, end } }: Omit<WaveProps, 'title'>) {
  const layers = STACK_ORDER.map((is, layer) => {
    const boxes = counts.map(({ at, nodes: by }, index) => {
      const count = by[is] ?? 0
      if (count === 0) return ''
      const next = counts[index + 1]
      const below = STACK_ORDER.slice(0, layer).reduce((sum, lower) => sum + (by[lower] ?? 0), 0)
      // Use a minimum height, so that one failing node among thousands is visible.
      const height = Math.max((100 * count) / nodes, isUnhealthyStatus(is) ? 6 : 0)
      const top = Math.max(0, 100 - (100 * below) / nodes - height)
      return `M${x(at)} ${top}H${next === undefined ? Math.max(end, x(at) + 1) : x(next.at)}v${height}H${x(at)}z`
    })
    return <path key={is} class={`paint-${STATUS_STYLES[is].colorClass}`} d={boxes.join('')} />
  })
  return (
    <svg viewBox="0 0 100 100" preserveAspectRatio="none">
      {layers}
    </svg>
  )
}

function NodeProgressRow({
  nodeTimeline: { node, steps },
  scale,
}: {
  readonly nodeTimeline: NodeTimeline
  readonly scale: Scale
}) {
  const { x, end, timeline, fits } = scale
  const last: NodeRolloutStatus = steps.at(-1)?.is ?? 'offered'
  const label = (
    <NodeButton node={node} group={timeline.group} revision={timeline.revision}>
      <StatusMark is={last} />
      {node}
      <span class="unseen">
        : {steps.map(({ at, is }) => `${STATUS_STYLES[is].label} ${clockTime(at)}`).join(', ')}
      </span>
    </NodeButton>
  )
  return (
    <Row label={label}>
      {steps.map(({ at, is, reason }, index) => {
        const next = steps[index + 1]
        const to = next === undefined ? (timeline.isUndone && isUnhealthyStatus(is) ? 100 : end) : x(next.at)
        const { label, colorClass } = STATUS_STYLES[is]
        const text = reason === undefined ? label : `${label}: ${reason}`
        return (
          <span
            class={`step paint-${colorClass}`}
            style={between(x(at), to)}
            title={`${clockTime(at)} ${text}`}
          >
            {isUnhealthyStatus(is) && fits(label, to - x(at)) && text}
          </span>
        )
      })}
    </Row>
  )
}
