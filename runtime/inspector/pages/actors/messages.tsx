import type { RecordDetailView } from '../../../control/record-views.ts'
import { useResource } from '../../data/resource.ts'
import { Loaded, Panel } from '../../parts/panel.tsx'
import { plural } from '../../parts/words.ts'

type Message = RecordDetailView['messages'][number]

const LANE = 190
const ROW = 30
const TOP = 46
/** More lanes or rows than these help nobody: the rest is counted. */
const LANES_MAX = 8
const ROWS_MAX = 60

/** The messages between actors while a record was folded, from top to bottom. */
export function Messages({ seq }: { readonly seq: number }) {
  const record = useResource<RecordDetailView>(`/records/${seq}`, { isAtItsOwnTime: true })
  return (
    <Panel title={`Messages of record ${seq}`}>
      <Loaded of={record}>
        {({ messages, inputs }) => (
          <>
            <p class="quiet">
              Caused by {inputs.map(({ route, by }) => `${route} from ${by}`).join(', ')}:{' '}
              {plural(messages.length, 'message')}.
            </p>
            {messages.length > 0 && <Sequence messages={messages} />}
          </>
        )}
      </Loaded>
    </Panel>
  )
}

function Sequence({ messages }: { readonly messages: readonly Message[] }) {
  const lanes = [...new Set(messages.flatMap(({ from, to }) => [from, to]))].slice(0, LANES_MAX)
  const shown = messages
    .filter(({ from, to }) => lanes.includes(from) && lanes.includes(to))
    .slice(0, ROWS_MAX)
  const [width, height] = [lanes.length * LANE, TOP + (shown.length + 1) * ROW]
  const hidden = messages.length - shown.length
  return (
    <div class="scrolling" tabIndex={0} role="group" aria-label="Messages between actors">
      <svg
        class="sequence"
        width={width}
        height={height}
        role="img"
        aria-label={shown.map(textOf).join('; ')}
      >
        <defs>
          <marker
            id="said"
            viewBox="0 0 8 8"
            refX="7"
            refY="4"
            markerWidth="7"
            markerHeight="7"
            orient="auto"
          >
            <path d="M0 0 8 4 0 8Z" />
          </marker>
        </defs>
        {lanes.map((lane, index) => (
          <g key={lane} transform={`translate(${(index + 0.5) * LANE} 0)`}>
            <text class="lane" y={18}>
              {shortened(lane)}
            </text>
            <line y1={28} y2={height} />
          </g>
        ))}
        {shown.map((message, index) => (
          <Said key={index} message={message} lanes={lanes} y={TOP + (index + 0.6) * ROW} />
        ))}
      </svg>
      {hidden > 0 && <p class="quiet">and {plural(hidden, 'more message')}</p>}
    </div>
  )
}

interface SaidProps {
  readonly message: Message
  readonly lanes: readonly string[]
  readonly y: number
}

function Said({ message: { from, to, event }, lanes, y }: SaidProps) {
  const [start, end] = [from, to].map(lane => (lanes.indexOf(lane) + 0.5) * LANE) as [number, number]
  const path =
    start === end ? `M${start} ${y - 6}h26v10h-24` : `M${start} ${y}H${end + (end > start ? -4 : 4)}`
  return (
    <g>
      <path d={path} marker-end="url(#said)" />
      <text x={start === end ? start + 60 : (start + end) / 2} y={y - 5}>
        {event}
      </text>
    </g>
  )
}

function textOf({ from, to, event }: Message): string {
  return `${from} says ${event} to ${to}`
}

function shortened(address: string): string {
  return address.length > 26 ? `${address.slice(0, 25)}…` : address
}
