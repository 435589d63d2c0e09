import type { Command } from 'commander'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import type { AnnouncedView } from '../../control/writes.ts'
import type { CentralView, HandOverView } from '../../control/fleet-views.ts'
import { jsonBody } from '../client/client.ts'
import { centralColumns } from '../output/columns.ts'
import { renderTable } from '../output/print.ts'
import { namesText } from '../output/render-diff.ts'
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
  declareAnnounce(verb)
}

function declareAnnounce(centrals: Command): void {
  const verb = centrals
    .command('announce')
    .summary('tell agents where central is about to move')
    .description(
      'Agents keep these addresses across restarts, and look for central there and where it is now.',
    )
    .argument('[address...]', 'where agents will reach the link, as HOST:PORT')
    .option('--clear', 'announce nothing any more')
    .action(async (addresses: readonly string[], { clear }: { readonly clear?: true }, command: Command) => {
      if ((addresses.length === 0) !== (clear === true))
        throw new KonorError('KONOR_CLI_USAGE', 'give either the new address as HOST:PORT, or --clear')
      const session = await openSession(command)
      const body = jsonBody({ addresses })
      const data = await session.client().write<AnnouncedView>('POST', '/api/v1/centrals/announce', { body })
      await session.print({
        data,
        names: data.unlinked.map(node => `node/${node}`),
        text: () => announcedText(data),
      })
    })
  teach(verb, {
    examples: [['konor centrals announce konor-new.example:7601', 'before central moves there']],
    next: 'konor get nodes, once central runs at its new place.',
  })
}

function announcedText({ addresses, linked, unlinked }: AnnouncedView): string {
  if (addresses.length === 0) return 'no address is announced any more\n'
  const told = `${addresses.join(', ')} announced: ${linked} of ${linked + unlinked.length} nodes are linked, and hear of it within seconds\n`
  if (unlinked.length === 0) return told
  return `${told}not linked, and told only if they link before the move: ${namesText(unlinked)}\n`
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
