import { Option } from 'commander'
import { hasLostNodes } from '../../core/contract/cause.ts'
import type { GroupView, NodeView } from '../../core/contract/views.ts'
import type { HealthRange, NodeHealthView } from '../../core/contract/analytics-views.ts'
import { nodeColumns } from '../output/columns.ts'
import { renderNodeHealth } from '../output/health-text.ts'
import { printableItem } from '../output/print.ts'
import type { CliCommand } from '../cli-command.ts'
import { groupRoute, nodeRoute } from '../client/routes.ts'

export function declareNode(program: CliCommand): void {
  const node = program
    .command('node')
    .summary('inspect, drain, undrain or remove a node, or forget a process on it')
    .description('Show the health of a node, take it out of service, or return it to service.')
    .example('konor node drain n7', 'Drain a node before maintenance')
    .next('konor get nodes.')
  declareHealth(node)
  declareForget(node)
  node
    .command('drain')
    .summary('exclude a node from rollouts')
    .argument('<name>', 'node name')
    .example('konor node drain n7', 'Drain a node before maintenance')
    .next('konor node undrain NAME, or konor node remove NAME if the node will not return.')
    .run(async (session, name: string) => {
      const view = await session.client().post<NodeView>(`${nodeRoute(name)}/drain`)
      await session.print(printableItem(view, nodeColumns, `node/${name}`))
      session.io.note(
        `its processes keep their current configuration; return it to service with: konor node undrain ${name}`,
      )
    })
  node
    .command('undrain')
    .summary('include a drained node in rollouts again')
    .argument('<name>', 'node name')
    .example('konor node undrain n7', 'Return a node to service after maintenance')
    .next('konor wait node/NAME --for=operating.')
    .run(async (session, name: string) => {
      const view = await session.client().post<NodeView>(`${nodeRoute(name)}/undrain`)
      await session.print(printableItem(view, nodeColumns, `node/${name}`))
      session.io.note('the node now receives the committed revisions of its groups')
    })

  node
    .command('remove')
    .summary('remove a node and its subscriptions')
    .argument('<name>', 'node name')
    .example('konor node remove n7', 'Remove a node. It needs a new token to rejoin')
    .next('konor get nodes.')
    .run(async (session, name: string) => {
      // These reads only add a hint, so their failure must not fail the removal.
      const read = <View>(path: string) =>
        session
          .client()
          .get<View>(path)
          .catch(() => undefined)
      const before = await read<NodeView>(nodeRoute(name))
      await session.client().write('DELETE', nodeRoute(name))
      const data = { node: name, removed: true }
      await session.print({ data, names: [`node/${name}`], text: () => `node/${name} removed\n` })
      session.io.note('central rotates the gossip key, so the node can no longer read gossip')
      for (const { group } of before?.groups ?? []) {
        const rollout = (await read<GroupView>(groupRoute(group)))?.rollout
        if (rollout?.waitsFor !== undefined && hasLostNodes(rollout.waitCause))
          session.io.note(`the rollout of group ${group} is still waiting: ${rollout.waitsFor}`)
      }
    })
}

function declareForget(node: CliCommand): void {
  node
    .command('forget-lost')
    .summary('end the alerts about pods or containers that will not be replaced')
    .argument('<group>', 'group name')
    .example('konor node forget-lost shop-prod', 'End the page after a scale-down that killed its containers')
    .next('konor get alerts, which changes within ten seconds.')
    .run(async (session, group: string) => {
      await session.client().write('DELETE', `${groupRoute(group)}/lost-nodes`)
      const text = (): string =>
        `${group} no longer expects a replacement for its ended pods and containers\n`
      await session.print({ data: { group, forgotten: true }, names: [`group/${group}`], text })
    })
  node
    .command('forget')
    .summary('stop waiting for a process that will not return to a node')
    .argument('<name>', 'node name')
    .argument('<process>', 'process name, as listed by `konor describe node NAME`')
    .option('--group <name>', 'required when the process is absent from several groups')
    .example(
      'konor node forget n7 billing --group payments',
      'Stop waiting for billing after it moved to another node',
    )
    .next('konor rollout resume GROUP, if the rollout has paused.')
    .run(async (session, name: string, process: string, { group }: { readonly group?: string }) => {
      const path = `${nodeRoute(name)}/forget`
      const data = await session.client().post<NodeView>(path, { process, group })
      const text = (): string =>
        `rollouts${group === undefined ? '' : ` of ${group}`} no longer wait for ${process} on ${name}\n`
      await session.print({ data, names: [`node/${name}`], text })
      session.io.note(`if ${process} had not finished a bake, the bake on ${name} starts again without it`)
    })
}

interface HealthOptions {
  readonly resolution: HealthRange['resolution']
  readonly from?: string
  readonly to?: string
}

function declareHealth(node: CliCommand): void {
  node
    .command('health')
    .summary('show the current and past health of a node')
    .argument('<name>', 'node name')
    .addOption(
      new Option('--resolution <interval>', 'size of each time bucket in the history')
        .choices(['10s', '1m', '1h'])
        .default('10s'),
    )
    .option('--from <time>', 'start of the history, in ISO 8601 format')
    .option('--to <time>', 'end of the history, in ISO 8601 format')
    .example('konor node health n7', 'Show current health and the last ten minutes')
    .example('konor node health n7 --resolution 1h', 'Show hourly history')
    .next('konor get alerts.')
    .run(async (session, name: string, { resolution, from, to }: HealthOptions) => {
      const path = `${nodeRoute(name)}/health`
      const view = await session.client().get<NodeHealthView>(path, { resolution, from, to })
      const text = (): string => renderNodeHealth(view, session.io)
      await session.print({ data: view, names: [`node/${name}`], text })
    })
}
