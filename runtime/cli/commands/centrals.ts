import type { AnnouncedView } from '../../core/contract/fleet-views.ts'
import type { CentralView, HandOverView } from '../../core/contract/fleet-views.ts'
import { centralColumns } from '../output/columns.ts'
import { renderTable } from '../output/print.ts'
import { namesText } from '../output/render-diff.ts'
import type { CliCommand } from '../cli-command.ts'
import { usageError } from '../arguments.ts'

export function declareCentrals(program: CliCommand): void {
  const subcommand = program
    .command('centrals')
    .summary('list centrals with their role and replication lag')
    .description(
      'List the centrals that the contacted central has seen recently. LAG is the number of journal records that a central has not applied yet.',
    )
    .example('konor centrals', 'List the leader and the followers')
    .example(
      'konor centrals -o json | jq -r ".items[] | select(.role==\\"leading\\") | .url"',
      'Print the URL of the leader',
    )
    .next('konor up --journal nats://HOST:PORT --cluster-key FILE adds a central.')
    .run(async session => {
      const data = await session.client().get<{ readonly items: readonly CentralView[] }>('/api/v1/centrals')
      await session.print({
        data,
        names: data.items.map(({ name }) => `central/${name}`),
        text: isWide =>
          renderTable(data.items, centralColumns, isWide) + data.items.map(problemLines).join(''),
      })
    })
  declareHandOver(subcommand)
  declareAnnounce(subcommand)
}

function declareAnnounce(centrals: CliCommand): void {
  centrals
    .command('announce')
    .summary("announce central's new address to agents before a move")
    .description(
      "Announce central's new address to agents before a move. Agents store the address across restarts, and try both the new and the current address.",
    )
    .argument('[address...]', 'new link address, as HOST:PORT')
    .option('--clear', 'withdraw the announcement')
    .example('konor centrals announce konor-new.example:7601', 'Prepare agents for a move')
    .next('konor get nodes, after central starts at the new address.')
    .run(async (session, addresses: readonly string[], { clear }: { readonly clear?: true }) => {
      if ((addresses.length === 0) !== (clear === true))
        throw usageError('specify either the new address as HOST:PORT, or --clear')
      const data = await session.client().post<AnnouncedView>('/api/v1/centrals/announce', { addresses })
      await session.print({
        data,
        names: data.unlinked.map(node => `node/${node}`),
        text: () => announcedText(data),
      })
    })
}

function announcedText({ addresses, linked, unlinked }: AnnouncedView): string {
  if (addresses.length === 0) return 'announcement withdrawn\n'
  const summary = `announced ${addresses.join(', ')}: ${linked} of ${linked + unlinked.length} nodes are connected and receive it within seconds\n`
  if (unlinked.length === 0) return summary
  return `${summary}not connected (these nodes receive it only if they connect before the move): ${namesText(unlinked)}\n`
}

function declareHandOver(centrals: CliCommand): void {
  centrals
    .command('hand-over')
    .summary('transfer leadership to another central')
    .description(
      'Transfer leadership to another central. The leader finishes its in-flight writes and becomes a follower. The command returns when the cluster has a new leader.',
    )
    .argument('[name]', 'new leader, as listed by `konor centrals` (default: any follower)')
    .example('konor centrals hand-over', "Prepare for maintenance on the leader's machine")
    .example('konor centrals hand-over konor-2:7600', 'Choose the new leader')
    .next('konor centrals.')
    .run(async (session, name: string | undefined) => {
      const body = name === undefined ? {} : { to: name.replace(/^central\//, '') }
      const data = await session.client().post<HandOverView>('/api/v1/centrals/hand-over', body)
      const { from, leader, epoch } = data
      await session.print({
        data,
        names: [`central/${leader}`],
        text: () =>
          from === leader
            ? `${leader} is already the leader, epoch ${epoch}\n`
            : `${leader} is now the leader, epoch ${epoch}; ${from} is a follower\n`,
      })
    })
}

function problemLines({ name, unable, unreached }: CentralView): string {
  return (
    (unable === undefined ? '' : `${name} cannot become the leader: ${unable}\n`) +
    (unreached === undefined ? '' : `${name} cannot reach ${unreached.join(' and ')}\n`)
  )
}
