import { isKonorError, KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { labelsText } from '../../../actors/domain/node-labels.ts'
import type { ApiKeyView, NewApiKey } from '../../core/contract/access-views.ts'
import { apiKeyColumns } from '../output/columns.ts'
import { printableList } from '../output/print.ts'
import type { Session } from '../session.ts'
import type { TokenView } from '../../core/contract/views.ts'
import type { CliCommand } from '../cli-command.ts'
import { formatNames } from '../../lib/text/format-names.ts'
import { repeated } from '../arguments.ts'

const ROLES_NAMED_MAX = 10

interface CreateOptions {
  readonly readOnly?: boolean
  readonly operator?: boolean
  readonly team?: readonly string[]
  readonly person?: string
  readonly expires?: string
}

export function declareKey(program: CliCommand): void {
  const key = program
    .command('key')
    .summary('manage API keys')
    .description('Manage API keys. The audit log, jobs and config history record which key made each change.')
    .example('konor key create ana --operator', 'Create an API key for a user')
    .next('konor get audit shows who changed what.')
  declareCreate(key)
  key
    .command('ls')
    .alias('list')
    .summary('list API keys, without their secrets')
    .example('konor key ls', 'List API keys and their expiry')
    .next('konor key revoke ID.')
    .run(async session => {
      const keys = await session.client().list<ApiKeyView>('/api/v1/keys')
      await session.print(printableList(keys, apiKeyColumns, ({ id }) => (isPerson(id) ? id : `key/${id}`)))
    })

  key
    .command('rotate')
    .summary('rotate the root key')
    .description(
      'Rotate the root key. You must authenticate with the current root key. The command prints only the new key on standard output. Each central writes it to admin.key in its data directory.',
    )
    .example('konor key rotate > new-admin.key', 'Rotate the root key after an operator leaves')
    .next('konor key ls, then revoke any other exposed keys.')
    .run(async session => {
      const made = await rotateRootKey(session)
      await session.print({ data: made, names: [`key/${made.id}`], text: () => `${made.key}\n` })
      session.io.note(`key/${made.id} rotated; the previous key is no longer valid`)
    })

  key
    .command('revoke')
    .summary('revoke an API key or lock out a user')
    .description(
      "Revoke an API key immediately, or lock out a user. The join tokens that they created end too, and nodes that already joined remain. A lockout ends the user's browser sessions, and central denies their tokens and API keys.",
    )
    .argument('<id>', 'key name from `konor key ls`, or person/NAME from the audit log')
    .option('--keep-tokens', "pass the key's join tokens to you, instead of ending them")
    .example('konor key revoke build-bot', 'Revoke an API key')
    .example('konor key revoke person/ana@example.com', 'Lock out a user')
    .next('konor get audit --actor key/ID.')
    .run(async (session, given: string, { keepTokens }: { readonly keepTokens?: boolean }) => {
      const id = given.replace(/^key\//, '')
      const isUnknownUser = isPerson(id) && !(await hasSignedIn(session, id))
      const name = isPerson(id) ? id : `key/${id}`
      const tokens = await tokensOf(session, name)
      const created = (await session.client().list<ApiKeyView>('/api/v1/keys'))
        .filter(({ by, state, id: other }) => by === name && state === 'active' && other !== id)
        .map(one => `key/${one.id}`)
      await session
        .client()
        .write('DELETE', `/api/v1/keys/${encodeURIComponent(id)}`, { query: { keepTokens } })
      const done = isPerson(id) ? 'locked out' : 'revoked'
      await session.print({ data: { id, revoked: true }, names: [name], text: () => `${name} ${done}\n` })
      for (const { id: token, group, binds } of tokens) {
        const joins = group === undefined ? `labels ${labelsText(binds ?? { labels: {} })}` : `group ${group}`
        session.io.note(`token/${token} for ${joins} ${keepTokens ? 'is now yours' : 'admits no more nodes'}`)
      }
      if (created.length > 0) session.io.note(`keys that it created are still valid: ${created.join(', ')}`)
      if (isUnknownUser)
        session.io.note(`${id} has never signed in; check the name with: konor get audit -o wide`)
      if (isPerson(id)) session.io.note(`restore access with: konor key allow ${id}`)
    })
  declareAllow(key)
}

function declareAllow(key: CliCommand): void {
  key
    .command('allow')
    .summary('restore access for a locked-out user')
    .description(
      'Restore access for a locked-out user. Their tokens and API keys work again immediately. They must sign in again in the browser.',
    )
    .argument('<user>', 'person/NAME, as listed by `konor key ls`')
    .example('konor key allow person/ana@example.com', 'End a lockout')
    .next('konor key ls.')
    .run(async (session, id: string) => {
      await session.client().post(`/api/v1/keys/${encodeURIComponent(id)}/allow`)
      await session.print({ data: { id, revoked: false }, names: [id], text: () => `${id} unlocked\n` })
    })
}

function isPerson(id: string): boolean {
  return id.startsWith('person/')
}

async function hasSignedIn(session: Session, person: string): Promise<boolean> {
  try {
    await session.client().get(`/api/v1/actors/${person.split('/').map(encodeURIComponent).join('/')}`)
    return true
  } catch (thrown) {
    // Central denies this read to a key that may not read actors. Assume that the user exists.
    return !isKonorError(thrown, 'KONOR_ENGINE_NOT_FOUND')
  }
}

async function rotateRootKey(session: Session): Promise<NewApiKey> {
  try {
    return await session.client().post<NewApiKey>('/api/v1/keys/rotation')
  } catch (thrown) {
    if (!isKonorError(thrown, 'KONOR_API_UNAUTHENTICATED')) throw thrown
    // If the response was lost, the client retried the request with the key that it had just invalidated.
    throw new KonorError(thrown.code, `${thrown.message}, or the key was just rotated`, {
      help: 'The current root key is in admin.key in the data directory of each central.',
    })
  }
}

function declareCreate(key: CliCommand): void {
  key
    .command('create')
    .summary('create an API key')
    .description(
      'Create an API key. Without --operator, it has only the roles of its teams. The command prints only the key on standard output. You cannot retrieve the key later.',
    )
    .argument('<name>', 'name of the user or service')
    .option('--operator', 'grant every right of the root key. With --read-only, the key may read everything')
    .option('--read-only', 'allow reads and deny all changes')
    .option('--team <team>', 'add the key to a team (repeatable)', repeated)
    .option('--person <name>', "user who owns the key; all of a user's keys and tokens count as one user")
    .option('--expires <duration>', 'lifetime, such as 12h or 90d (default: until revoked)')
    .example('konor key create ana --operator --expires 90d > ana.key', 'Create a key with every right')
    .example('konor key create bo --team shop > bo.key', "Create a key with a team's roles")
    .example('konor key create dashboard --operator --read-only', 'Create a key that may read everything')
    .next('set KONOR_API_KEY, or run konor context set NAME --url URL --api-key-file FILE.')
    .run(async (session, name: string, { readOnly, operator, team, person, expires }: CreateOptions) => {
      const body = { name, readOnly, operator, teams: team, person, expires }
      const created = await session.client().post<NewApiKey>('/api/v1/keys', body)
      await session.print({ data: created, names: [`key/${name}`], text: () => `${created.key}\n` })
      const end = created.expiresAt === undefined ? 'it is revoked' : created.expiresAt
      session.io.note(`key/${name} ${rightsText(created)}`)
      session.io.note(`it is valid until ${end}; the key is not shown again`)
    })
}

function rightsText({ id, operator, readOnly, teams, roles = [] }: NewApiKey): string {
  if (operator) return readOnly ? 'may read everything' : 'is an operator, with every right'
  if (roles.length > 0)
    return `is ${formatNames(
      roles.map(({ role, path }) => `${role} at ${path}`),
      ROLES_NAMED_MAX,
    )}`
  const [team] = teams
  return team === undefined
    ? `has no role. List ${id} in a Team that a Namespace names, or create a key with --team or --operator`
    : `has no role yet. Grant one with roles: { editor: [${team}] } in a Namespace. Changes there need an approval, unless it has approvals: 0`
}

/** Returns the tokens with which nodes can still join. */
async function tokensOf(session: Session, creator: string): Promise<readonly TokenView[]> {
  const tokens = await session.client().list<TokenView>('/api/v1/tokens')
  return tokens.filter(
    ({ by, state, ephemeral }) =>
      by === creator && (state === 'active' || (state === 'exhausted' && ephemeral)),
  )
}
