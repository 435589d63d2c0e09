import type { Command } from 'commander'
import type { CentralView, HandOverView } from '../../control/fleet-views.ts'
import { jsonBody } from '../client/client.ts'
import { centralColumns } from '../output/columns.ts'
import { renderTable } from '../output/print.ts'
import { openSession } from '../session.ts'
import { teach } from '../verb.ts'

export function declareCentrals(program: Command): void {
  const verb = program
    .command('centrals')
    .summary('who leads, who follows, how far behind')
    .description('Lists the centrals of this cluster, as the one that is asked has heard of them lately.')
    .action(async (_options: object, command: Command) => {
      const session = await openSession(command)
      const data = await session.client().get<{ readonly items: readonly CentralView[] }>('/api/v1/centrals')
      await session.print({
        data,
        names: data.items.map(({ name }) => `central/${name}`),
        text: isWide => renderTable(data.items, centralColumns, isWide) + data.items.map(unableLine).join(''),
      })
    })
  teach(verb, {
    examples: [
      ['konor centrals', 'of the central that you talk to'],
      [
        'konor centrals -o json | jq -r ".items[] | select(.role==\\"leading\\") | .url"',
        'where the leader is',
      ],
    ],
    next: 'konor up --journal nats://HOST:PORT --cluster-key FILE, for another one.',
  })
  declareHandOver(verb)
}

function declareHandOver(centrals: Command): void {
  const verb = centrals
    .command('hand-over')
    .summary('give the lead to another central')
    .description(
      'The leader answers the writes that are under way, lets go, and follows. Ends when another central leads.',
    )
    .argument(
      '[name]',
      'the central that is to lead, as `konor centrals` names it; any other one, unless given',
    )
    .action(async (name: string | undefined, _options: object, command: Command) => {
      const session = await openSession(command)
      const body = jsonBody(name === undefined ? {} : { to: name.replace(/^central\//, '') })
      const data = await session.client().write<HandOverView>('POST', '/api/v1/centrals/hand-over', { body })
      const { from, leader, epoch } = data
      await session.print({
        data,
        names: [`central/${leader}`],
        text: () =>
          from === leader
            ? `${leader} leads already, epoch ${epoch}\n`
            : `${leader} leads now, epoch ${epoch}; ${from} follows\n`,
      })
    })
  teach(verb, {
    examples: [
      ['konor centrals hand-over', "before work on the leader's machine"],
      ['konor centrals hand-over konor-2:7600', 'to this one'],
    ],
    next: 'konor centrals.',
  })
}

function unableLine({ name, unable }: CentralView): string {
  return unable === undefined ? '' : `${name} cannot lead now: ${unable}\n`
}
