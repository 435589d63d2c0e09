import { type Command, Option } from 'commander'
import type { NodeView } from '../../core/contract/views.ts'
import type { HealthRange, NodeHealthView } from '../../core/contract/analytics-views.ts'
import { jsonBody } from '../client/client.ts'
import { nodeColumns } from '../output/columns.ts'
import { renderNodeHealth } from '../output/health-text.ts'
import { oneOf } from '../output/print.ts'
import { openSession } from '../session.ts'
import { addExamples } from '../command-help.ts'

export function declareNode(program: Command): void {
  const node = program
    .command('node')
    .summary('inspect, drain, undrain or remove a node, or forget a process on it')
  node.description('Show the health of a node, take it out of service, or return it to service.')
  declareHealth(node)
  declareForget(node)
  const drain = node
    .command('drain')
    .summary('exclude a node from rollouts')
    .argument('<name>', 'node name')
    .action(async (name: string, _options: object, command: Command) => {
      const session = await openSession(command)
      const view = await session
        .client()
        .write<NodeView>('POST', `/api/v1/nodes/${encodeURIComponent(name)}/drain`)
      await session.print(oneOf(view, nodeColumns, `node/${name}`))
      session.io.note(
        `its processes keep their current configuration; return it to service with: konor node undrain ${name}`,
      )
    })
  addExamples(drain, {
    examples: [['konor node drain n7', 'Drain a node before maintenance']],
    next: 'konor node undrain NAME, or konor node remove NAME if the node will not return.',
  })
  const undrain = node
    .command('undrain')
    .summary('include a drained node in rollouts again')
    .argument('<name>', 'node name')
    .action(async (name: string, _options: object, command: Command) => {
      const session = await openSession(command)
      const view = await session
        .client()
        .write<NodeView>('POST', `/api/v1/nodes/${encodeURIComponent(name)}/undrain`)
      await session.print(oneOf(view, nodeColumns, `node/${name}`))
      session.io.note('the node now receives the committed revisions of its groups')
    })
  addExamples(undrain, {
    examples: [['konor node undrain n7', 'Return a node to service after maintenance']],
    next: 'konor wait node/NAME --for=operating.',
  })

  const remove = node
    .command('remove')
    .summary('remove a node and its subscriptions')
    .argument('<name>', 'node name')
    .action(async (name: string, _options: object, command: Command) => {
      const session = await openSession(command)
      await session.client().write('DELETE', `/api/v1/nodes/${encodeURIComponent(name)}`)
      const data = { node: name, removed: true }
      await session.print({ data, names: [`node/${name}`], text: () => `node/${name} removed\n` })
      session.io.note('central rotates the gossip key, so the node can no longer read gossip')
    })
  addExamples(remove, {
    examples: [['konor node remove n7', 'Remove a node. It needs a new token to rejoin']],
    next: 'konor get nodes.',
  })
  addExamples(node, {
    examples: [['konor node drain n7', 'Drain a node before maintenance']],
    next: 'konor get nodes.',
  })
}

function declareForget(node: Command): void {
  const forget = node
    .command('forget')
    .summary('stop waiting for a process that will not return to a node')
    .argument('<name>', 'node name')
    .argument('<process>', 'process name, as listed by `konor describe node NAME`')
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
  addExamples(forget, {
    examples: [
      [
        'konor node forget n7 billing --group payments',
        'Stop waiting for billing after it moved to another node',
      ],
    ],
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
    .summary('show the current and past health of a node')
    .argument('<name>', 'node name')
    .addOption(
      new Option('--resolution <interval>', 'size of each time bucket in the history')
        .choices(['10s', '1m', '1h'])
        .default('10s'),
    )
    .option('--from <time>', 'start of the history, in ISO 8601 format')
    .option('--to <time>', 'end of the history, in ISO 8601 format')
    .action(async (name: string, { resolution, from, to }: HealthOptions, command: Command) => {
      const session = await openSession(command)
      const path = `/api/v1/nodes/${encodeURIComponent(name)}/health`
      const view = await session.client().get<NodeHealthView>(path, { resolution, from, to })
      const text = (): string => renderNodeHealth(view, session.io)
      await session.print({ data: view, names: [`node/${name}`], text })
    })
  addExamples(health, {
    examples: [
      ['konor node health n7', 'Show current health and the last ten minutes'],
      ['konor node health n7 --resolution 1h', 'Show hourly history'],
    ],
    next: 'konor get alerts.',
  })
}
