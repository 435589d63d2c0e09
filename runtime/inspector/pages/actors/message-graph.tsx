import { useEffect, useMemo, useRef } from 'preact/hooks'
import type { DrawnState } from '../../../core/drawing/chart-drawing.ts'
import { type GraphNode, LETTER, LINE } from '../../../core/drawing/chart-graph.ts'
import { Arrowheads, Words } from '../../statechart/chart-picture.tsx'
import { keepInView, usePlaced } from '../../statechart/statechart.tsx'
import { addressHref } from '../../parts/words.ts'
import type { Party, Telling } from './fold-messages.ts'

/** The sender of what an input asks for itself. */
export const ROUTER = 'router'
const NAME_LENGTH_MAX = 20
/** Events that are named on one arrow; the list beside the graph has all. */
const EVENTS_NAMED_MAX = 3

interface MessageGraphProps {
  readonly parties: readonly Party[]
  readonly tellings: readonly Telling[]
  /** The telling that is under way. */
  readonly at: number
  readonly seq: number
  readonly own: string | undefined
}

/** Actors as boxes, and an arrow where one told another. What is still to come is faint. */
export function MessageGraph({ parties, tellings, at, seq, own }: MessageGraphProps) {
  const drawn = usePlaced(useMemo(() => graphOf(parties, tellings), [tellings]))
  const frame = useRef<HTMLDivElement>(null)
  useEffect(() => keepInView(frame.current), [drawn, at])
  if (drawn === 'failed') return <p role="alert">The message graph could not be drawn.</p>
  const told = tellings.slice(0, at + 1)
  const now = told.at(-1)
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
            <path key={id} class={told.some(one => arrowId(one) === id) ? 'way usual' : 'way'} d={path} />
          ))}
          {underWay && <path key={at} class="way raised under-way" d={underWay.path} pathLength={1} />}
          {drawn.states.map(box => (
            <Box
              key={box.id}
              box={box}
              href={hrefOf(
                parties.find(({ id }) => id === box.id),
                seq,
              )}
              looks={[
                told.some(({ from, to }) => from.id === box.id || to.id === box.id) && 'usual',
                box.id === now?.from.id && 'near',
                box.id === now?.to.id && 'lit',
                box.id === ROUTER && 'any',
                box.id === own && 'own',
              ]}
            />
          ))}
          {drawn.transitions.map(({ id, plates, lines }) => (
            <Words key={id} plate={plates[0]} lines={lines} isRaised={id === underWay?.id} />
          ))}
        </svg>
      )}
    </div>
  )
}

interface BoxProps {
  readonly box: DrawnState
  readonly href: string | undefined
  readonly looks: readonly (string | false)[]
}

function Box({ box: { id, borders, title, notes }, href, looks }: BoxProps) {
  const shape = (
    <g class={['state', ...looks].filter(Boolean).join(' ')}>
      <title>{id}</title>
      {borders.map(border => (
        <rect key={border.rx} {...border} />
      ))}
      <text class="name" x={title.x} y={title.y}>
        {title.text}
      </text>
      <Words plate={undefined} lines={notes} />
    </g>
  )
  return href === undefined ? shape : <a href={href}>{shape}</a>
}

/** An actor leads to its page as it was after the record, and many lead to the list of their kind. */
function hrefOf(party: Party | undefined, seq: number): string | undefined {
  if (party === undefined || party.id === ROUTER) return undefined
  return party.addresses.length > 1
    ? `/actors?kind=${party.kind}&at=${seq}`
    : `${addressHref(party.id)}?at=${seq}`
}

function arrowId({ from, to }: Telling): string {
  return `${from.id}>${to.id}`
}

function graphOf(parties: readonly Party[], tellings: readonly Telling[]): GraphNode {
  const edges = [...new Map(tellings.map(one => [arrowId(one), one]))].map(([id, { from, to }]) => {
    const events = [...new Set(tellings.filter(one => arrowId(one) === id).map(({ event }) => event))]
    const lines = events.length > EVENTS_NAMED_MAX ? [...events.slice(0, EVENTS_NAMED_MAX - 1), '…'] : events
    // Names of events are in capitals, which are wider.
    const width = Math.max(...lines.map(line => line.length)) * LETTER * 1.2 + 8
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
    // Parties are in the order in which they were first told something: only answers point up.
    'elk.layered.cycleBreaking.strategy': 'MODEL_ORDER',
    'elk.layered.nodePlacement.strategy': 'NETWORK_SIMPLEX',
    'elk.layered.spacing.nodeNodeBetweenLayers': '18',
    'elk.layered.spacing.edgeNodeBetweenLayers': '14',
  }
  return { id: '#messages', labels: [], layoutOptions, children: parties.map(boxOf), edges }
}

function boxOf({ id, kind, addresses }: Party): GraphNode {
  const isMany = addresses.length > 1
  const text = id === ROUTER ? 'input' : isMany ? `${addresses.length} × ${kind}` : kind
  const name = isMany ? '' : id.slice(kind.length + 1)
  // Names of one kind differ at their ends.
  const note = name.length > NAME_LENGTH_MAX ? `…${name.slice(1 - NAME_LENGTH_MAX)}` : name
  const notes = note === '' ? [] : [note]
  const width = Math.max(96, text.length * LETTER * 1.25 + 24, note.length * LETTER * 1.1 + 16)
  const height = 34 + notes.length * LINE
  return { id, notes, width, height, labels: [{ text, width, height: LINE }], ...(isMany && { mark: 'end' }) }
}
