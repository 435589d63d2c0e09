import { labelsText, type NodeLabels } from '../../../actors/vocabulary/node-labels.ts'
import type { Command } from 'commander'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import { isLoopback } from '../../control/rest-terms.ts'
import type { TokenView } from '../../control/views.ts'
import type { CliIo } from '../cli-io.ts'
import { jsonBody } from '../client/client.ts'
import { tokenColumns } from '../output/columns.ts'
import { listOf } from '../output/print.ts'
import { openSession } from '../session.ts'
import { parseLabel } from '../settings/agent-settings.ts'
import { teach } from '../verb.ts'

interface Created {
  readonly id: string
  readonly token: string
  readonly address?: string
  readonly uses: number
  readonly expiresAt: string
}

interface CreateOptions {
  readonly label?: readonly string[]
  readonly namespace?: string
  readonly uses?: string
  readonly ephemeral?: true
  readonly expires?: string
}

export function declareToken(program: Command): void {
  const token = program.command('token').summary('subscription tokens')
  token.description(
    'A token lets an agent join, and gives the node a group, labels that groups select by, or both.',
  )
  declareCreate(token)
  const list = token
    .command('ls')
    .alias('list')
    .summary('tokens, without their secrets')
    .action(async (_options: object, command: Command) => {
      const session = await openSession(command)
      const tokens = await session.client().list<TokenView>('/api/v1/tokens')
      await session.print(listOf(tokens, tokenColumns, ({ id }) => `token/${id}`))
    })
  teach(list, { examples: [['konor token ls', 'which are still good']], next: 'konor token revoke ID.' })

  const revoke = token
    .command('revoke')
    .summary('make a token useless; nodes that joined stay')
    .argument('<id>', 'see `konor token ls`')
    .action(async (id: string, _options: object, command: Command) => {
      const session = await openSession(command)
      await session.client().write('DELETE', `/api/v1/tokens/${encodeURIComponent(id)}`)
      await session.print({
        data: { id, revoked: true },
        names: [`token/${id}`],
        text: () => `token/${id} revoked\n`,
      })
    })
  teach(revoke, { examples: [['konor token revoke t-4f', 'it was lost']], next: 'konor token ls.' })
  teach(token, {
    examples: [['konor token create payments-prod', 'one node may join']],
    next: 'konor agent --token TOKEN on the node.',
  })
}

function declareCreate(token: Command): void {
  const create = token
    .command('create')
    .summary('make a token; its secret is shown once')
    .description('Prints the token alone on standard output, so that a script can keep it.')
    .argument('[group]', 'the group that it adds to the node')
    .option(
      '--label <key=value>',
      'a label that it binds to the node, for groups to select by; repeatable',
      (one: string, all: readonly string[] | undefined) => [...(all ?? []), one],
    )
    .option('--namespace <path>', 'the Namespace whose machines get the labels; default: the cluster itself')
    .option('--uses <count>', 'how many nodes may join with it')
    .option('--expires <duration>', 'how long it is good, as in 30m, 24h or 7d')
    .option(
      '--ephemeral',
      'for pods and other nodes that are meant to end: they are forgotten then, and give their use back; 1000 at a time for 365d, unless given',
    )
    .action(async (group: string | undefined, options: CreateOptions, command: Command) => {
      const binds = bindsOf(group, options)
      const session = await openSession(command)
      const body = jsonBody({
        ...binds,
        ...usesOf(options.uses),
        ...(options.ephemeral && { ephemeral: true }),
        ...(options.expires === undefined ? {} : { expires: options.expires }),
      })
      const route =
        group === undefined ? '/api/v1/tokens' : `/api/v1/groups/${encodeURIComponent(group)}/tokens`
      const created = await session.client().write<Created>('POST', route, { body })
      await session.print({
        data: created,
        names: [`token/${created.id}`],
        text: () => `${created.token}\n`,
      })
      const uses = created.uses === 1 ? 'one node' : `${created.uses} nodes`
      const what = [group ?? [], binds === undefined ? [] : `as ${labelsText(binds)}`].flat().join(' ')
      session.io.note(
        `token ${created.id}: ${uses}${options.ephemeral ? ' at a time' : ''} may join ${what} with it until ${created.expiresAt}`,
      )
      warnOfLoopback(session.io, created)
      // Only where a terminal has shown the token already: standard error of a script is often a log.
      const given =
        session.io.covered && session.io.watched ? `--token ${created.token}` : '--token-file FILE'
      session.io.note(`it is not shown again; on the node:\n  sudo konor agent install ${given}`)
    })
  teach(create, {
    examples: [
      ['konor token create payments-prod > token', 'for one node'],
      ['konor token create payments-prod --uses 50 --expires 1h', 'for an autoscaling group'],
      ['konor token create payments-prod --ephemeral', 'for the pods of a workload'],
      ['konor token create --label role=web --uses 50', 'for machines that groups take by spec.nodes'],
    ],
    next: 'konor agent --token-file FILE on the node, then konor get nodes.',
  })
}

function warnOfLoopback(io: CliIo, { address }: Created): void {
  const hosts = address?.split(',').map(one => one.replace(/:\d+$/, '').replace(/^\[|\]$/g, ''))
  if (hosts?.every(isLoopback) !== true) return
  io.note(
    `warning: the token contains the address ${address}, which works only on central's machine. For other machines, start central with --link and --advertise, then create a new token`,
  )
}

function bindsOf(
  group: string | undefined,
  { label = [], namespace }: CreateOptions,
): NodeLabels | undefined {
  const usage = (message: string): KonorError => new KonorError('KONOR_CLI_USAGE', message)
  if (label.length === 0) {
    if (namespace !== undefined) throw usage('--namespace says whose machines get labels: give a --label too')
    if (group === undefined) throw usage('a token needs a GROUP, a --label KEY=VALUE, or both')
    return undefined
  }
  const labels = Object.fromEntries(label.map(parseLabel))
  if (Object.keys(labels).length < label.length)
    throw usage('--label: a node has one value for each key: give each key once')
  return { labels, ...(namespace !== undefined && { namespace }) }
}

function usesOf(text: string | undefined): { readonly uses?: number } {
  if (text === undefined) return {}
  const uses = Number(text)
  if (Number.isSafeInteger(uses) && uses > 0) return { uses }
  throw new KonorError(
    'KONOR_CLI_USAGE',
    `--uses: expected a whole number above 0, got ${JSON.stringify(text)}`,
  )
}
