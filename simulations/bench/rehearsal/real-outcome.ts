import { setTimeout as pause } from 'node:timers/promises'
import { readEventStream } from '../../../runtime/cli/client/event-stream.ts'
import type { EventView } from '../../../runtime/control/views.ts'
import type { RealOutcome } from './contains.ts'
import type { RealCluster } from './real-cluster.ts'
import { NODES } from './trials.ts'

const AGAIN_MS = 200

/** Adds central's events to `events` from now on, without a gap also when central is killed. */
export async function followJournal(
  { url, apiKey }: RealCluster,
  events: EventView[],
  signal: AbortSignal,
): Promise<void> {
  const open = (more: Record<string, string>): Promise<Response> => {
    const headers = { 'x-api-key': apiKey, accept: 'text/event-stream', ...more }
    return fetch(`${url}/api/v1/events`, { headers, signal })
  }
  const read = async (opening: Promise<Response>): Promise<void> => {
    try {
      const { body, ok } = await opening
      if (!ok || body === null) return
      for await (const { data } of readEventStream(body, () => {})) events.push(JSON.parse(data) as EventView)
    } catch {
      // Central was killed: the next attempt goes on after the last event.
    }
  }
  const first = open({})
  await first
  void (async () => {
    await read(first)
    while (!signal.aborted)
      await pause(AGAIN_MS).then(() => read(open({ 'last-event-id': events.at(-1)?.id ?? '' })))
  })()
}

/**
 * How the job ended, timed by central's own clock; undefined while it has not. It shares no code with the rehearsal's
 * watch, so that a mistake there shows as a difference.
 */
export function outcomeOf(events: readonly EventView[], job: string): RealOutcome | undefined {
  const started = events.find(({ type }) => type === 'rollout.started')
  const halted = events.find(({ type }) => type === 'rollout.undone' || type === 'rollout.paused')
  const last = halted ?? events.find(({ type, data }) => type === 'job.ended' && data['job'] === job)
  if (started === undefined || last === undefined) return undefined
  const rejecting = events
    .filter(
      ({ type, data }) => type === 'subscription.rejected' && data['revision'] === started.data['revision'],
    )
    .map(({ data }) => data['node'])
  const measured = {
    endMs: Date.parse(last.at) - Date.parse(started.at),
    rejectedShare: new Set(rejecting).size / NODES.length,
  }
  if (last.data['state'] === 'succeeded') return { end: 'committed', reason: null, ...measured }
  const [reason = ''] = typeof last.data['reason'] === 'string' ? last.data['reason'].split(': ') : []
  if (halted === undefined) return { end: 'failed', reason, ...measured }
  return { end: halted.type === 'rollout.paused' ? 'paused' : 'rolled-back', reason, ...measured }
}
