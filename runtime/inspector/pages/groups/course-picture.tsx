import type { ComponentChildren } from 'preact'
import type { CourseView, CourseWave, NodeWay } from '../../../core/contract/course-views.ts'
import { isTrouble, type Standing, STANDINGS } from '../../../core/contract/standing.ts'
import { useMoment } from '../../data/moment.ts'
import { Shape } from '../../parts/status.tsx'
import { clockTime, plural } from '../../parts/words.ts'
import { NodeButton } from '../nodes/node-why.tsx'
import { Counts, LOOKS, Mark, useWidth } from '../nodes/standings.tsx'
import { checkLine, decisionLine, lasting, type Line } from './course-story.tsx'
import { timeAxis } from './time-axis.ts'

/** Room for a letter of a label, to tell which labels fit. */
const LETTER_PX = 7.5
/** The share of the width that the axis takes: what happened last needs room to be seen. */
const AXIS_PERCENT = 88

/** Where things stand in the picture, in percent of its width. */
interface Scale {
  readonly course: CourseView
  readonly widthPx: number
  readonly moments: readonly string[]
  /** Where what is known ends. */
  readonly end: number
  x(at: string): number
  fits(text: string, percent: number): boolean
}

function scaleOf(course: CourseView, widthPx: number): Scale {
  const { waves, phases, decisions, upTo, endedAt, isUndone } = course
  const pinned = [
    ...[...phases, ...decisions].map(({ at }) => at),
    ...waves.flatMap(({ offeredAt, counts }) => [offeredAt, counts.at(-1)?.at]),
    // Within a bake time the axis is even: the present stands where it is due.
    endedAt ??
      [upTo, phases.at(-1)?.until]
        .filter(at => at !== undefined)
        .sort()
        .at(-1),
  ]
  // What was committed stays on the nodes; what was taken back does not.
  const lastAt = endedAt === undefined ? upTo : isUndone && endedAt
  const axis = timeAxis(pinned.flatMap(at => (at === undefined ? [] : Date.parse(at))))
  const x = (at: string): number => axis.place(Date.parse(at)) * AXIS_PERCENT
  return {
    course,
    widthPx,
    moments: axis.moments.map(ms => new Date(ms).toISOString()),
    end: lastAt === undefined ? 100 : x(lastAt),
    x,
    fits: (text, percent) => (text.length + 1) * LETTER_PX <= (percent * widthPx) / 100,
  }
}

const between = (from: number, to: number) => ({ left: `${from}%`, width: `${Math.max(0, to - from)}%` })

/** A rollout along its time: what the policy waited for, who decided, and each wave with its nodes. */
export function CoursePicture({ course }: { readonly course: CourseView }) {
  const [ref, widthPx] = useWidth<HTMLDivElement>()
  const scale = scaleOf(course, widthPx)
  const { waves, phases, checks, decisions, endedAt, isPartial, isUndone } = course
  const ticks = ticksOf(scale)
  const isPast = useMoment().seq !== undefined
  const present = isPartial ? 'loaded' : isPast ? 'then' : 'now'
  const undone = scale.fits('rolled back', 100 - scale.end) ? 'rolled back' : 'end'
  const people = decisions.map(decisionLine).filter(({ isPerson, tone }) => isPerson || tone !== 'busy')
  return (
    <div class="course">
      <div ref={ref} class="backdrop" aria-hidden="true">
        {stretchesOf(scale)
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

/** The moments whose times have room, beside one another and beside `now`. */
function ticksOf({ moments, x, fits, end }: Scale): readonly { left: number; text: string }[] {
  const ticks: { left: number; text: string }[] = []
  for (const at of moments) {
    const [left, text, before] = [x(at), clockTime(at), ticks.at(-1)]
    const isFree =
      before === undefined || (before.text !== text && fits(`${before.text} `, left - before.left))
    const hasRoom = left < end ? fits(text, end - left) : fits('now ', left - end) && fits(text, 100 - left)
    if (isFree && hasRoom) ticks.push({ left, text })
  }
  return ticks
}

interface RowProps {
  readonly label: ComponentChildren
  readonly kind: string
  readonly children: ComponentChildren
}

function Row({ label, kind, children }: RowProps) {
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

function stretchesOf({ course: { phases, endedAt, upTo }, x }: Scale) {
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
      {stretchesOf(scale).map(({ at, state, waitsFor, until, from, to, tookMs, isOn }) => {
        const dueAt = isOn ? until : undefined
        const end = dueAt === undefined ? to : Math.max(to, scale.x(dueAt))
        const what = waitsFor === 'person' ? `${isOn ? 'waiting' : 'waited'} for a user` : (waitsFor ?? state)
        const planned = dueAt === undefined ? '' : ` of ${lasting(Date.parse(dueAt) - Date.parse(at))}`
        const took = `${lasting(tookMs)}${planned}`
        const texts = [
          `${what}, ${took}`,
          ...(waitsFor === undefined ? [what] : [`${what.split(' ')[0]} ${took}`, took]),
        ]
        return (
          <span
            class={`phase for-${waitsFor ?? 'nodes'}`}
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
  readonly wave: CourseWave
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
          <Band wave={wave} scale={scale} />
        </Row>
      )}
      {ways.map(way => (
        <Way key={way.node} way={way} scale={scale} />
      ))}
      {more > 0 && <p class="quiet more">and {plural(more, 'more node')} with problems</p>}
    </div>
  )
}

/** From the ground up: the furthest first, trouble on top. */
const STACKED = STANDINGS.toReversed()

/** The shares of a wave's nodes over time, one standing upon the other. */
function Band({ wave: { counts, nodes }, scale: { x, end } }: Omit<WaveProps, 'title'>) {
  const layers = STACKED.map((is, layer) => {
    const boxes = counts.map(({ at, nodes: by }, index) => {
      const count = by[is] ?? 0
      if (count === 0) return ''
      const next = counts[index + 1]
      const below = STACKED.slice(0, layer).reduce((sum, lower) => sum + (by[lower] ?? 0), 0)
      // One node in trouble among thousands is still a line that can be seen.
      const height = Math.max((100 * count) / nodes, isTrouble(is) ? 6 : 0)
      const top = Math.max(0, 100 - (100 * below) / nodes - height)
      return `M${x(at)} ${top}H${next === undefined ? Math.max(end, x(at) + 1) : x(next.at)}v${height}H${x(at)}z`
    })
    return <path key={is} class={`paint-${LOOKS[is].paint}`} d={boxes.join('')} />
  })
  return (
    <svg viewBox="0 0 100 100" preserveAspectRatio="none">
      {layers}
    </svg>
  )
}

function Way({ way: { node, steps }, scale }: { readonly way: NodeWay; readonly scale: Scale }) {
  const { x, end, course, fits } = scale
  const last: Standing = steps.at(-1)?.is ?? 'offered'
  const label = (
    <NodeButton node={node} group={course.group} revision={course.revision}>
      <Mark is={last} />
      {node}
      <span class="unseen">
        : {steps.map(({ at, is }) => `${LOOKS[is].words} ${clockTime(at)}`).join(', ')}
      </span>
    </NodeButton>
  )
  return (
    <Row kind="way" label={label}>
      {steps.map(({ at, is, reason }, index) => {
        const next = steps[index + 1]
        const to = next === undefined ? (course.isUndone && isTrouble(is) ? 100 : end) : x(next.at)
        const { words, paint } = LOOKS[is]
        const text = reason === undefined ? words : `${words}: ${reason}`
        return (
          <span class={`step paint-${paint}`} style={between(x(at), to)} title={`${clockTime(at)} ${text}`}>
            {isTrouble(is) && fits(words, to - x(at)) && text}
          </span>
        )
      })}
    </Row>
  )
}
