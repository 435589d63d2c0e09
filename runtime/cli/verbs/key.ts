import type { Command } from 'commander'
import { isKonorError, KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import type { ApiKeyView, NewApiKey } from '../../control/access-views.ts'
import { jsonBody } from '../client/client.ts'
import { apiKeyColumns } from '../output/columns.ts'
import { listOf } from '../output/print.ts'
import { openSession, type Session } from '../session.ts'
import { teach } from '../verb.ts'
import type { WhoView } from '../../control/request-views.ts'

interface CreateOptions {
  readonly readOnly?: boolean
  readonly team?: readonly string[]
  readonly person?: string
  readonly expires?: string
}

export function declareKey(program: Command): void {
  const key = program.command('key').summary('API keys of people and services')
  key.description('Who has a key of their own is named in the audit, in jobs and in the history of paths.')
  declareCreate(key)
  const list = key
    .command('ls')
    .alias('list')
    .summary('keys by their names, never the keys themselves')
    .action(async (_options: object, command: Command) => {
      const session = await openSession(command)
      const keys = await session.client().list<ApiKeyView>('/api/v1/keys')
      await session.print(listOf(keys, apiKeyColumns, ({ id }) => (isPerson(id) ? id : `key/${id}`)))
    })
  teach(list, { examples: [['konor key ls', 'who has one, and until when']], next: 'konor key revoke ID.' })

  const rotate = key
    .command('rotate')
    .summary('replace the first key of the cluster, with that key')
    .description(
      'Prints the new key alone on standard output. Centrals write it to admin.key in their data directories.',
    )
    .action(async (_options: object, command: Command) => {
      const session = await openSession(command)
      const made = await rotated(session)
      await session.print({ data: made, names: [`key/${made.id}`], text: () => `${made.key}\n` })
      session.io.note(`key/${made.id} is this one now, and what it was before opens nothing any more`)
    })
  teach(rotate, {
    examples: [['konor key rotate > new-admin.key', 'somebody who knew it has left']],
    next: 'konor key ls, and revoke what else they knew.',
  })

  const revoke = key
    .command('revoke')
    .summary('make a key useless at once, or lock a person out')
    .description('Of a person it ends all browser sessions, and refuses their tokens and keys from then on.')
    .argument('<id>', 'its name, see `konor key ls`; or person/NAME, as the audit has it')
    .action(async (id: string, _options: object, command: Command) => {
      const session = await openSession(command)
      const isStranger = isPerson(id) && !(await hasCome(session, id))
      await session.client().write('DELETE', `/api/v1/keys/${encodeURIComponent(id)}`)
      const name = isPerson(id) ? id : `key/${id}`
      const done = isPerson(id) ? 'locked out' : 'revoked'
      await session.print({ data: { id, revoked: true }, names: [name], text: () => `${name} ${done}\n` })
      if (isStranger)
        session.io.note(`nobody came as ${id} so far: compare the name with konor get audit -o wide`)
      if (isPerson(id)) session.io.note(`to let them in again: konor key allow ${id}`)
    })
  teach(revoke, {
    examples: [
      ['konor key revoke build-bot', 'it is not needed any more'],
      ['konor key revoke person/ana@example.com', 'she has left, or lost her laptop'],
    ],
    next: 'konor get audit --actor key/ID.',
  })
  declareAllow(key)
  teach(key, {
    examples: [['konor key create ana', 'a key for a person']],
    next: 'konor get audit, which names who did what.',
  })
}

function declareAllow(key: Command): void {
  const allow = key
    .command('allow')
    .summary('let a person in again who was locked out')
    .description('Their tokens and keys work again at once; browsers have to sign in anew.')
    .argument('<person>', 'person/NAME: see `konor key ls`')
    .action(async (id: string, _options: object, command: Command) => {
      const session = await openSession(command)
      await session.client().write('POST', `/api/v1/keys/${encodeURIComponent(id)}/allow`)
      await session.print({ data: { id, revoked: false }, names: [id], text: () => `${id} may come in\n` })
    })
  teach(allow, {
    examples: [['konor key allow person/ana@example.com', 'she has a new laptop']],
    next: 'konor key ls.',
  })
}

function isPerson(id: string): boolean {
  return id.startsWith('person/')
}

async function hasCome(session: Session, person: string): Promise<boolean> {
  try {
    await session.client().get(`/api/v1/actors/${person.split('/').map(encodeURIComponent).join('/')}`)
    return true
  } catch (thrown) {
    // A key that may not look at actors gets the refusal from central.
    return !isKonorError(thrown, 'KONOR_ENGINE_NOT_FOUND')
  }
}

async function rotated(session: Session): Promise<NewApiKey> {
  try {
    return await session.client().write<NewApiKey>('POST', '/api/v1/keys/rotation')
  } catch (thrown) {
    if (!isKonorError(thrown, 'KONOR_API_UNAUTHENTICATED')) throw thrown
    // The request is sent again when its answer was lost: with a key that opens nothing by then.
    throw new KonorError(thrown.code, `${thrown.message}, or it has just been replaced`, {
      help: 'Centrals have the first key as it is now in admin.key of their data directories.',
    })
  }
}

function declareCreate(key: Command): void {
  const create = key
    .command('create')
    .summary('make a key; it is shown once')
    .description('Prints the key alone on standard output, so that a script can keep it.')
    .argument('<name>', 'of the person or service')
    .option('--read-only', 'it may read everything and change nothing')
    .option('--team <team>', 'a team that it belongs to; repeatable', collected)
    .option('--person <name>', 'whose key it is: with their other keys and tokens they count as one person')
    .option('--expires <duration>', 'how long it is good, as in 12h or 90d; without it until it is revoked')
    .action(async (name: string, { readOnly, team, person, expires }: CreateOptions, command: Command) => {
      const session = await openSession(command)
      const body = jsonBody({ name, readOnly, teams: team, person, expires })
      const created = await session.client().write<NewApiKey>('POST', '/api/v1/keys', { body })
      await session.print({ data: created, names: [`key/${name}`], text: () => `${created.key}\n` })
      // The key is made by now, so a question that fails must not fail the command.
      const namespaces = await session
        .client()
        .get<{ items: unknown[] }>('/api/v1/namespaces', { limit: '1' })
        .catch(() => undefined)
      const who = await session
        .client()
        .get<WhoView>('/api/v1/whoami')
        .catch(() => undefined)
      const much =
        namespaces?.items.length === 0 && who?.strictAccess !== true
          ? 'everything'
          : 'what namespaces allow its teams'
      const what = created.readOnly ? `may read ${much} and change nothing` : `may do ${much}`
      const end = created.expiresAt === undefined ? 'it is revoked' : created.expiresAt
      session.io.note(`key/${name} ${what} until ${end}; the key is not shown again`)
    })
  teach(create, {
    examples: [
      ['konor key create ana --expires 90d > ana.key', 'for a person'],
      ['konor key create dashboard --read-only', 'for a service that only looks'],
    ],
    next: 'KONOR_API_KEY=KEY, or konor context set NAME --api-key-file FILE, where it is used.',
  })
}

function collected(team: string, before: readonly string[] | undefined): readonly string[] {
  return [...(before ?? []), team]
}
