import process from 'node:process'
import type { EventView } from '../../core/contract/views.ts'
import { nodeClock } from '../../lib/ports/node/node-clock.ts'
import type { StreamedEvent } from '../../client/event-stream.ts'
import type { Session } from '../session.ts'
import type { CliCommand } from '../cli-command.ts'
import { groupRoute } from '../client/routes.ts'

export function declareWatch(program: CliCommand): void {
  program
    .command('watch')
    .summary('stream cluster events')
    .description(
      'Stream cluster events, one per line, until you press Ctrl-C. After a lost connection, the stream resumes without gaps.',
    )
    .argument('[group]', 'show only the events of this group')
    .option('--since <event>', 'start after this event ID (TIMELINE-SEQ.K), or this long ago, such as 10m')
    .example('konor watch payments-prod', 'Stream the events of one group')
    .example('konor watch --since 1h30m', 'Print recent events, then stream new ones')
    .example('konor watch -o jsonl | jq .type', 'Stream events as JSON lines')
    .next('konor describe KIND NAME shows the resource in an event.')
    .run(async (session, group: string | undefined, options: { readonly since?: string }) => {
      const stopped = new AbortController()
      // Fail fast on an unknown group, which would never have events.
      if (group !== undefined) await session.client().get(groupRoute(group))
      if (session.settings.durationMs('timeout') !== undefined)
        nodeClock.startTimer(session.followTimeoutMs, () => stopped.abort())
      for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => stopped.abort())
      const client = session.client()
      const events = client.events({
        group,
        since: options.since,
        signal: stopped.signal,
        awayMsMax: Infinity,
        onConnected: async isReconnect =>
          isReconnect ? session.io.note('reconnected; missed events follow') : client.discoverCentrals(),
        onLost(cause) {
          if (cause !== undefined) session.io.detail(`stream interrupted: ${String(cause)}`)
          session.io.note('connection lost; reconnecting …')
        },
      })
      for await (const event of events) session.io.out(`${lineOf(session, event)}\n`)
    })
}

function lineOf({ format, io }: Session, { event, data }: StreamedEvent): string {
  if (format !== 'table' && format !== 'wide') return data
  if (event === 'reset')
    return io.paint('yellow', 'earlier events are no longer available; continuing from now')
  const view = JSON.parse(data) as EventView
  const details = Object.entries(view.data).map(([key, value]) => `${key}=${JSON.stringify(value)}`)
  return [io.paint('dim', view.at), view.address, io.paint('cyan', view.type), ...details].join('  ')
}
