import { useEffect, useMemo, useRef } from 'preact/hooks'
import type { DrawnState } from '../../../core/drawing/statechart-drawing.ts'
import { type GraphNode, CHAR_WIDTH, LINE } from '../../../core/drawing/statechart-graph.ts'
import { Arrowheads, LabelText } from '../../statechart/statechart-picture.tsx'
import { keepInView, useLayout } from '../../statechart/statechart.tsx'
import { addressHref } from '../../parts/format-text.ts'
import type { Participant, MessageStep } from './fold-messages.ts'

/** The sender of the messages that come directly from an input. */
export const ROUTER = 'router'
const NAME_LENGTH_MAX = 20
/** Maximum number of event names on one arrow. The list next to the graph has all of them. */
const EVENTS_NAMED_MAX = 3

interface MessageGraphProps {
  readonly participants: readonly Participant[]
  readonly steps: readonly MessageStep[]
  /** Index of the current step. */
  readonly at: number
  readonly seq: number
  readonly own: string | undefined
}

/** Draws actors as boxes and messages as arrows. Later steps are dimmed. */
export function MessageGraph({ participants, steps, at, seq, own }: MessageGraphProps) {
  const drawn = useLayout(useMemo(() => graphOf(participants, steps), [steps]))
  const frame = useRef<HTMLDivElement>(null)
  useEffect(() => keepInView(frame.current), [drawn, at])
  if (drawn === 'failed') return <p role="alert">The message graph could not be drawn.</p>
  const played = steps.slice(0, at + 1)
  const now = played.at(-1)
  const underWay = drawn?.transitions.find(({ id }) => now && id === arrowId(now))
  return (
    <div class="chart-frame" ref={frame}>
      {drawn === undefined ? (
        <p class="quiet">Drawing the message graph…</p>
      ) : (
        <svg
          class="statechart"
          width={drawn.width}
          height={drawn.height}
          role="group"
          aria-label="Messages between actors"
        >
          <Arrowheads />
          {drawn.transitions.map(({ id, path }) => (
            <path key={id} class={played.some(one => arrowId(one) === id) ? 'arc usual' : 'arc'} d={path} />
          ))}
          {underWay && <path key={at} class="arc raised under-way" d={underWay.path} pathLength={1} />}
          {drawn.states.map(box => (
            <Box
              key={box.id}
              box={box}
              href={hrefOf(
                participants.find(({ id }) => id === box.id),
                seq,
              )}
              classes={[
                played.some(({ from, to }) => from.id === box.id || to.id === box.id) && 'usual',
                box.id === now?.from.id && 'near',
                box.id === now?.to.id && 'lit',
                box.id === ROUTER && 'any',
                box.id === own && 'own',
              ]}
            />
          ))}
          {drawn.transitions.map(({ id, labelBackgrounds, lines }) => (
            <LabelText key={id} plate={labelBackgrounds[0]} lines={lines} isRaised={id === underWay?.id} />
          ))}
        </svg>
      )}
    </div>
  )
}

interface BoxProps {
  readonly box: DrawnState
  readonly href: string | undefined
  readonly classes: readonly (string | false)[]
}

function Box({ box: { id, borders, title, notes }, href, classes }: BoxProps) {
  const shape = (
    <g class={['state', ...classes].filter(Boolean).join(' ')}>
      <title>{id}</title>
      {borders.map(border => (
        <rect key={border.rx} {...border} />
      ))}
      <text class="name" x={title.x} y={title.y}>
        {title.text}
      </text>
      <g class="state-notes">
        <LabelText plate={undefined} lines={notes} />
      </g>
    </g>
  )
  return href === undefined ? shape : <a href={href}>{shape}</a>
}

/** A single actor links to its page at this record. A merged party links to the list of its kind. */
function hrefOf(participant: Participant | undefined, seq: number): string | undefined {
  if (participant === undefined || participant.id === ROUTER) return undefined
  return participant.addresses.length > 1
    ? `/actors?kind=${participant.kind}&at=${seq}`
    : `${addressHref(participant.id)}?at=${seq}`
}

function arrowId({ from, to }: MessageStep): string {
  return `${from.id}>${to.id}`
}

function graphOf(participants: readonly Participant[], steps: readonly MessageStep[]): GraphNode {
  const edges = [...new Map(steps.map(one => [arrowId(one), one]))].map(([id, { from, to }]) => {
    const events = [...new Set(steps.filter(one => arrowId(one) === id).map(({ event }) => event))]
    const lines = events.length > EVENTS_NAMED_MAX ? [...events.slice(0, EVENTS_NAMED_MAX - 1), '…'] : events
    // Event names are in capitals, which are wider.
    const width = Math.max(...lines.map(line => line.length)) * CHAR_WIDTH * 1.2 + 8
    const label = {
      text: lines.join('\n'),
      width,
      height: lines.length * LINE,
      layoutOptions: { 'elk.edgeLabels.inline': 'true' },
    }
    return { id, sources: [from.id], targets: [to.id], labels: [label] }
  })
  const layoutOptions = {
    'elk.algorithm': 'layered',
    'elk.direction': 'DOWN',
    // Parties are ordered by their first message, so only replies point up.
    'elk.layered.cycleBreaking.strategy': 'MODEL_ORDER',
    'elk.layered.nodePlacement.strategy': 'NETWORK_SIMPLEX',
    'elk.layered.spacing.nodeNodeBetweenLayers': '18',
    'elk.layered.spacing.edgeNodeBetweenLayers': '14',
  }
  return { id: '#messages', labels: [], layoutOptions, children: participants.map(boxOf), edges }
}

function boxOf({ id, kind, addresses }: Participant): GraphNode {
  const isMany = addresses.length > 1
  const text = id === ROUTER ? 'input' : isMany ? `${addresses.length} × ${kind}` : kind
  const name = isMany ? '' : id.slice(kind.length + 1)
  // Truncate the start, because names of one kind differ at the end.
  const note = name.length > NAME_LENGTH_MAX ? `…${name.slice(1 - NAME_LENGTH_MAX)}` : name
  const notes = note === '' ? [] : [note]
  const width = Math.max(96, text.length * CHAR_WIDTH * 1.25 + 24, note.length * CHAR_WIDTH * 1.1 + 24)
  const height = 34 + notes.length * LINE
  return { id, notes, width, height, labels: [{ text, width, height: LINE }], ...(isMany && { mark: 'end' }) }
}
