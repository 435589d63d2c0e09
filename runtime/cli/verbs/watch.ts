import process from 'node:process'
import type { Command } from 'commander'
import type { EventView } from '../../control/views.ts'
import { nodeClock } from '../../ports/node/node-clock.ts'
import type { StreamedEvent } from '../../client/event-stream.ts'
import { openSession, type Session } from '../session.ts'
import { teach } from '../verb.ts'

export function declareWatch(program: Command): void {
  const verb = program
    .command('watch')
    .summary('events as they happen')
    .description(
      'Prints public events as they happen, a line each, until Ctrl-C. Lost connections lose nothing.',
    )
    .argument('[group]', 'only events of this group')
    .option('--since <event>', 'begin after this event, TIMELINE-SEQ.K, or so long ago, as 10m')
    .action(async (group: string | undefined, options: { readonly since?: string }, command: Command) => {
      const session = await openSession(command)
      const stopped = new AbortController()
      // A group that is not there has no events: better said at once than waited for.
      if (group !== undefined) await session.client().get(`/api/v1/groups/${encodeURIComponent(group)}`)
      if (session.settings.durationMs('timeout') !== undefined)
        nodeClock.startTimer(session.followTimeoutMs, () => stopped.abort())
      for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => stopped.abort())
      const client = session.client()
      const events = client.events({
        group,
        since: options.since,
        signal: stopped.signal,
        awayMsMax: Infinity,
        onConnected: async isAgain =>
          isAgain
            ? session.io.note('connected again: what happened meanwhile follows')
            : client.learnOthers(),
        onLost(cause) {
          if (cause !== undefined) session.io.detail(`the stream broke: ${String(cause)}`)
          session.io.note('connection lost; connecting again …')
        },
      })
      for await (const event of events) session.io.out(`${lineOf(session, event)}\n`)
    })
  teach(verb, {
    examples: [
      ['konor watch payments-prod', 'one group'],
      ['konor watch --since 1h30m', 'what happened lately, and goes on'],
      ['konor watch -o jsonl | jq .type', 'as data'],
    ],
    next: 'konor describe KIND NAME for what an event names.',
  })
}

function lineOf({ format, io }: Session, { event, data }: StreamedEvent): string {
  if (format !== 'table' && format !== 'wide') return data
  if (event === 'reset') return io.paint('yellow', 'history before this point is not there any more; now:')
  const view = JSON.parse(data) as EventView
  const details = Object.entries(view.data).map(([key, value]) => `${key}=${JSON.stringify(value)}`)
  return [io.paint('dim', view.at), view.address, io.paint('cyan', view.type), ...details].join('  ')
}
