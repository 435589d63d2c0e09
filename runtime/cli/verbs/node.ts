import { type Command, Option } from 'commander'
import type { NodeView } from '../../control/views.ts'
import type { HealthRange, NodeHealthView } from '../../control/analytics-views.ts'
import { jsonBody } from '../client/client.ts'
import { nodeColumns } from '../output/columns.ts'
import { renderNodeHealth } from '../output/health-text.ts'
import { oneOf } from '../output/print.ts'
import { openSession } from '../session.ts'
import { teach } from '../verb.ts'

export function declareNode(program: Command): void {
  const node = program
    .command('node')
    .summary('inspect, drain, undrain or remove a node, or forget a process on it')
  node.description('Shows how a node does, takes it out of service, or brings it back.')
  declareHealth(node)
  declareForget(node)
  const drain = node
    .command('drain')
    .summary('no further rollout reaches the node')
    .argument('<name>', 'of the node')
    .action(async (name: string, _options: object, command: Command) => {
      const session = await openSession(command)
      const view = await session
        .client()
        .write<NodeView>('POST', `/api/v1/nodes/${encodeURIComponent(name)}/drain`)
      await session.print(oneOf(view, nodeColumns, `node/${name}`))
      session.io.note(`its processes keep what they have; bring it back with: konor node undrain ${name}`)
    })
  teach(drain, {
    examples: [['konor node drain n7', 'before maintenance']],
    next: 'konor node undrain NAME, or konor node remove NAME when it does not come back.',
  })
  const undrain = node
    .command('undrain')
    .summary('rollouts reach the node again')
    .argument('<name>', 'of the node')
    .action(async (name: string, _options: object, command: Command) => {
      const session = await openSession(command)
      const view = await session
        .client()
        .write<NodeView>('POST', `/api/v1/nodes/${encodeURIComponent(name)}/undrain`)
      await session.print(oneOf(view, nodeColumns, `node/${name}`))
      session.io.note('it gets what its groups committed meanwhile')
    })
  teach(undrain, {
    examples: [['konor node undrain n7', 'after maintenance']],
    next: 'konor wait node/NAME --for=operating.',
  })

  const remove = node
    .command('remove')
    .summary('forget a node and its subscriptions')
    .argument('<name>', 'of the node')
    .action(async (name: string, _options: object, command: Command) => {
      const session = await openSession(command)
      await session.client().write('DELETE', `/api/v1/nodes/${encodeURIComponent(name)}`)
      const data = { node: name, removed: true }
      await session.print({ data, names: [`node/${name}`], text: () => `node/${name} removed\n` })
      session.io.note('the key of gossip is rotated, so that the node cannot listen any longer')
    })
  teach(remove, {
    examples: [['konor node remove n7', 'it needs a new token to come back']],
    next: 'konor get nodes.',
  })
  teach(node, { examples: [['konor node drain n7', 'before maintenance']], next: 'konor get nodes.' })
}

function declareForget(node: Command): void {
  const forget = node
    .command('forget')
    .summary('stop waiting for a process that will not return to a node')
    .argument('<name>', 'of the node')
    .argument('<process>', 'as `konor describe node NAME` lists it')
    .option('--group <name>', 'required when the process is absent from several groups')
    .action(
      async (name: string, process: string, { group }: { readonly group?: string }, command: Command) => {
        const session = await openSession(command)
        const path = `/api/v1/nodes/${encodeURIComponent(name)}/forget`
        const data = await session
          .client()
          .write<NodeView>('POST', path, { body: jsonBody({ process, group }) })
        const text = (): string =>
          `rollouts${group === undefined ? '' : ` of ${group}`} no longer wait for ${process} on ${name}\n`
        await session.print({ data, names: [`node/${name}`], text })
        session.io.note(`if ${process} had not finished a bake, the bake on ${name} starts again without it`)
      },
    )
  teach(forget, {
    examples: [['konor node forget n7 billing --group payments', 'billing was moved to another node']],
    next: 'konor rollout resume GROUP, if the rollout has paused.',
  })
}

interface HealthOptions {
  readonly resolution: HealthRange['resolution']
  readonly from?: string
  readonly to?: string
}

function declareHealth(node: Command): void {
  const health = node
    .command('health')
    .summary('how a node does, and did')
    .argument('<name>', 'of the node')
    .addOption(
      new Option('--resolution <stretch>', 'stretches of the history [10s]')
        .choices(['10s', '1m', '1h'])
        .default('10s'),
    )
    .option('--from <time>', 'ISO 8601: where the history begins')
    .option('--to <time>', 'ISO 8601: where it ends')
    .action(async (name: string, { resolution, from, to }: HealthOptions, command: Command) => {
      const session = await openSession(command)
      const path = `/api/v1/nodes/${encodeURIComponent(name)}/health`
      const view = await session.client().get<NodeHealthView>(path, { resolution, from, to })
      const text = (): string => renderNodeHealth(view, session.io)
      await session.print({ data: view, names: [`node/${name}`], text })
    })
  teach(health, {
    examples: [
      ['konor node health n7', 'now, and the last ten minutes'],
      ['konor node health n7 --resolution 1h', 'hours'],
    ],
    next: 'konor get alerts.',
  })
}
