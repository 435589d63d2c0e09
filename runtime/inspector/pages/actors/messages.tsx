import type { ComponentChildren } from 'preact'
import { useMemo, useState } from 'preact/hooks'
import type { RecordDetailView } from '../../../core/contract/record-views.ts'
import { StepList, Stepper } from '../../statechart/stepper.tsx'
import { useResource } from '../../data/resource.ts'
import { Loaded, Panel } from '../../parts/panel.tsx'
import { Time } from '../../parts/time.tsx'
import { plural } from '../../parts/format-text.ts'
import { foldMessages, type Participant, type MessageStep } from './fold-messages.ts'
import { MessageGraph, ROUTER } from './message-graph.tsx'

interface MessagesProps {
  readonly seq: number
  /** The actor whose page this is. */
  readonly own?: string
  readonly aside?: ComponentChildren
}

/** Steps through the messages that actors exchanged while a record was folded. */
export function Messages({ seq, own, aside }: MessagesProps) {
  // Pin the record that the user is stepping through, so that a busy actor does not replace it.
  const [held, setHeld] = useState<{ readonly seq: number; readonly at: number }>()
  const shown = held?.seq ?? seq
  const record = useResource<RecordDetailView>(`/records/${shown}`, { hasOwnPointInTime: true })
  const newer = shown !== seq && (
    <button type="button" onClick={() => setHeld(undefined)}>
      Show record {seq}
    </button>
  )
  return (
    <Panel title="Messages" aside={newer || aside}>
      <Loaded of={record}>
        {found => (
          <Playback record={found} own={own} at={held?.at ?? 0} onStep={at => setHeld({ seq: shown, at })} />
        )}
      </Loaded>
    </Panel>
  )
}

interface PlaybackProps {
  readonly record: RecordDetailView
  readonly own: string | undefined
  readonly at: number
  readonly onStep: (at: number) => void
}

function Playback({ record, own, at, onStep }: PlaybackProps) {
  const { seq, messages, moreMessages, inputs } = record
  const { participants, steps } = useMemo(() => foldMessages(messages, own), [messages, own])
  const causes = [...new Set(inputs.map(({ route, by }) => `${route} from ${by}`))]
  const head = (
    <p>
      <strong>Record {seq}</strong>, <Time at={record.at} />
      <br />
      <span class="quiet">
        Input: {causes[0] ?? 'none'}
        {inputs.length > 1 && ` and ${plural(inputs.length - 1, 'other input')}`}.{' '}
        {messages.length === 0 && 'No actor sent a message.'}
        {moreMessages !== undefined &&
          `Showing the first ${messages.length} of ${messages.length + moreMessages} messages.`}
      </span>
    </p>
  )
  if (steps.length === 0) return head
  return (
    <div class="chart-desk">
      <div class="chart-stage">
        <MessageGraph participants={participants} steps={steps} at={at} seq={seq} own={own} />
      </div>
      <div class="chart-side">
        {head}
        <Stepper noun="step" count={steps.length} at={at} onStep={onStep} />
        <StepList label="messages" lines={steps.map(formatStep)} at={at} onStep={onStep} />
      </div>
    </div>
  )
}

function formatStep({ from, to, event, count }: MessageStep): string {
  return `${nameOf(from)} → ${nameOf(to)}: ${event}${count > 1 ? `, ${count} times` : ''}`
}

function nameOf({ id, kind, addresses }: Participant): string {
  return id === ROUTER ? 'input' : addresses.length > 1 ? `${addresses.length} × ${kind}` : id
}
