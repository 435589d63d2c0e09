import { labelsText, type NodeLabels } from '../../../actors/domain/node-labels.ts'
import type { NewToken, TokenView } from '../../core/contract/views.ts'
import type { CliIo } from '../cli-io.ts'
import { jsonBody } from '../client/client.ts'
import { tokenColumns } from '../output/columns.ts'
import { printableList } from '../output/print.ts'
import { parseLabel } from '../settings/agent-settings.ts'
import { PORT_HINT } from '../port-hint.ts'
import type { CliCommand } from '../cli-command.ts'
import { repeated, positiveInteger, usageError } from '../arguments.ts'
import { isLocalToken } from '../local-token.ts'
import { groupRoute } from '../client/routes.ts'

interface CreateOptions {
  readonly label?: readonly string[]
  readonly namespace?: string
  readonly uses?: string
  readonly ephemeral?: true
  readonly expires?: string
}

export function declareToken(program: CliCommand): void {
  const token = program
    .command('token')
    .summary('manage join tokens')
    .description(
      'Manage join tokens. An agent uses a token to join a group, to get labels, or both. Group selectors match only labels from a join token.',
    )
    .example('konor token create payments-prod', 'Create a token for one node')
    .next('konor agent --token TOKEN on the node.')
  declareCreate(token)
  token
    .command('ls')
    .alias('list')
    .summary('list join tokens, without their secrets')
    .example('konor token ls', 'List tokens with their state and expiry')
    .next('konor token revoke ID.')
    .run(async session => {
      const tokens = await session.client().list<TokenView>('/api/v1/tokens')
      await session.print(printableList(tokens, tokenColumns, ({ id }) => `token/${id}`))
    })

  token
    .command('revoke')
    .summary('revoke a join token; nodes that already joined remain')
    .argument('<id>', 'token ID, as listed by `konor token ls`')
    .example('konor token revoke t-4f', 'Revoke a leaked token')
    .next('konor token ls.')
    .run(async (session, id: string) => {
      await session.client().write('DELETE', `/api/v1/tokens/${encodeURIComponent(id)}`)
      await session.print({
        data: { id, revoked: true },
        names: [`token/${id}`],
        text: () => `token/${id} revoked\n`,
      })
    })
}

function declareCreate(token: CliCommand): void {
  token
    .command('create')
    .summary('create a join token')
    .description(
      'Create a join token. The command prints only the token on standard output. You cannot retrieve the token later.',
    )
    .argument('[group]', 'group that the node joins')
    .option(
      '--label <key=value>',
      'label to assign to the node; group selectors match only these labels (repeatable)',
      repeated,
    )
    .option('--namespace <path>', 'Namespace that owns the labeled nodes (default: the cluster)')
    .option('--uses <count>', 'number of nodes that may join with the token')
    .option('--expires <duration>', 'lifetime, such as 30m, 24h or 7d')
    .option(
      '--ephemeral',
      'for short-lived nodes such as pods. Central removes each node after it stops and frees its use of the token (default: 1000 nodes at a time, for 365d)',
    )
    .example('konor token create payments-prod > token', 'Create a token for one node')
    .example(
      'konor token create payments-prod --uses 50 --expires 1h',
      'Create a token for an autoscaling group',
    )
    .example('konor token create payments-prod --ephemeral', 'Create a token for the pods of a workload')
    .example(
      'konor token create --label role=web --uses 50',
      'Label nodes for groups that select with spec.nodes',
    )
    .next('konor agent --token-file FILE on the node, then konor get nodes.')
    .run(async (session, group: string | undefined, options: CreateOptions) => {
      const binds = tokenLabelsOf(group, options)
      const body = jsonBody({
        ...binds,
        uses: options.uses === undefined ? undefined : positiveInteger('--uses', options.uses),
        ephemeral: options.ephemeral,
        expires: options.expires,
      })
      const route = group === undefined ? '/api/v1/tokens' : `${groupRoute(group)}/tokens`
      const created = await session.client().write<NewToken>('POST', route, { body })
      await session.print({
        data: created,
        names: [`token/${created.id}`],
        text: () => `${created.token}\n`,
      })
      const uses = created.uses === 1 ? 'one node' : `${created.uses} nodes`
      const what = [group ?? [], binds === undefined ? [] : `with labels ${labelsText(binds)}`]
        .flat()
        .join(' ')
      const until = `${created.expiresAt}${created.expiresWithKey ? ', when your API key expires' : ''}`
      const who = `${uses}${options.ephemeral ? ' at a time' : ''}`
      session.io.note(`token ${created.id}: ${who} may join ${what} until ${until}`)
      warnOfLoopback(session.io, created)
      // Repeat the token only on a terminal that already shows it. A script's standard error is often a log.
      const shown = session.io.redacts && session.io.watched ? created.token : undefined
      const command = options.ephemeral && group !== undefined ? joinCommand(shown) : installCommand(shown)
      session.io.note(`the token is not shown again. On the node, run:\n  ${command}`)
    })
}

/** The command keeps running, and every user of the machine can read its arguments. */
function joinCommand(token: string | undefined): string {
  const start =
    token === undefined ? 'konor run --join --token-file FILE' : `KONOR_TOKEN=${token} konor run --join`
  return `${start} -- COMMAND\n${PORT_HINT}`
}

function installCommand(token: string | undefined): string {
  return `sudo konor agent install ${token === undefined ? '--token-file FILE' : `--token ${token}`}`
}

function warnOfLoopback(io: CliIo, token: NewToken): void {
  if (!isLocalToken(token)) return
  io.note(
    `warning: the token contains the address ${token.address}, which works only on central's machine. For other machines, start central with --link and --advertise, then create a new token`,
  )
}

function tokenLabelsOf(
  group: string | undefined,
  { label = [], namespace }: CreateOptions,
): NodeLabels | undefined {
  if (label.length === 0) {
    if (namespace !== undefined) throw usageError('--namespace requires --label')
    if (group === undefined) throw usageError('a token needs a GROUP, a --label KEY=VALUE, or both')
    return undefined
  }
  const labels = Object.fromEntries(label.map(parseLabel))
  if (Object.keys(labels).length < label.length) throw usageError('--label: specify each key only once')
  return { labels, ...(namespace !== undefined && { namespace }) }
}
