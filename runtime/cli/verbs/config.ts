import type { Command } from 'commander'
import type { HistoryView, JobView, KeyView, PathView } from '../../control/views.ts'
import { type Client, jsonBody } from '../client/client.ts'
import { RemoteError } from '../../client/remote-error.ts'
import { finishEdit } from '../output/held-text.ts'
import { configRoute } from '../things/config-sets.ts'
import { looksSecret } from '../../manifest/looks-secret.ts'
import { isSealed } from '../../sealing/sealed-value.ts'
import { inLines } from '../../../agent/run/read-group.ts'
import { coveredEntries, type EntryRow, entryColumns } from '../output/columns.ts'
import { renderHistory } from '../output/history-text.ts'
import { renderTable } from '../output/print.ts'
import { openSession, type Session } from '../session.ts'
import { teach } from '../verb.ts'
import { type Edit, watchEdit } from '../tell-edit.ts'
import { tellWarnings } from '../cli-io.ts'
import { keysFromFiles, lostNumber, typedEntries, versionIn } from '../typed-entries.ts'
import { isPath } from '../../../actors/vocabulary/names.ts'
import type { Query } from '../../client/requester.ts'
import { declareConfigFiles } from './config-files.ts'
import { declareConfigUndo } from './config-undo.ts'

interface ReadOptions {
  readonly at?: string
  readonly reveal?: boolean
}

interface WriteOptions {
  readonly wait?: boolean
  readonly string?: boolean
  readonly seal?: boolean
  readonly ifVersion?: string
  readonly from?: string
  readonly supersede?: boolean
}

export function declareConfig(program: Command): void {
  const config = program.command('config').summary('read and change single keys')
  config.description('Reads and changes keys of a ConfigSet without a manifest. Every change is a job.')
  declareRead(config)
  declareWrites(config)
  declareConfigUndo(config)
  declareConfigFiles(config)
  teach(config, {
    examples: [
      ['konor config set /teams/payments rate-limit=1000 --wait', 'change one key and watch it roll'],
    ],
    next: 'konor rollout status GROUP.',
  })
}

function declareRead(config: Command): void {
  const get = config
    .command('get')
    .summary('the keys of a path, or the value of one key')
    .argument('<path>', 'PATH lists its keys; PATH/KEY prints the value alone')
    .option('--at <version>', 'an older version')
    .option('--reveal', 'also the values behind sealed ones, for publishers; the audit tells of it')
    .action(async (path: string, { at, reveal }: ReadOptions, command: Command) => {
      const session = await openSession(command)
      return printConfig(session, session.client(), path, { version: at, reveal })
    })
  teach(get, {
    examples: [
      ['konor config get /teams/payments', 'all keys'],
      ['konor config get /teams/payments/rate-limit', 'one value, as it stands'],
      ['konor config get /teams/payments/password --reveal', 'the value behind a sealed one'],
    ],
    next: 'konor config set PATH KEY=VALUE.',
  })

  const history = config
    .command('history')
    .summary('who changed what, from what to what, and what became of it')
    .argument('<path>', 'the path of a ConfigSet')
    .action(async (path: string, _options: object, command: Command) => {
      const session = await openSession(command)
      const route = `/api/v1/history${configRoute(path).slice('/api/v1/config'.length, -1)}`
      const versions = await session.client().list<HistoryView>(route, { changes: true })
      await session.print({
        data: versions,
        names: versions.map(({ version }) => `configset${path}@${version}`),
        text: isWide => renderHistory(versions, isWide, session.io),
      })
    })
  teach(history, {
    examples: [['konor config history /teams/payments', 'the newest change first']],
    next: 'konor config get PATH --at N.',
  })
}

function declareWrites(config: Command): void {
  const set = config
    .command('set')
    .summary('set keys, all in one job')
    .argument('<path>', 'the path of a ConfigSet')
    .argument(
      '<entries...>',
      'KEY=VALUE, or KEY=@FILE for the text of a file; a value that reads as JSON is JSON, all else is text; a = in a key is \\=',
    )
    .option('--string', 'take every value as text, as it stands')
    .option('--seal', 'seal these values, as all later ones of the same keys; KEY alone seals what is there')
    .option('--no-seal', 'write them in plain, though they were sealed')
    .option('--if-version <version>', 'only when the path still has this version')
    .option('--from <version>', 'start from this version, where groups run different ones')
    .option(
      '--supersede',
      'take back what rolls out, and replace what waits to set the same keys, instead of waiting for both',
    )
    .option('--wait', 'follow the job to its end')
    .action(async (path: string, entries: readonly string[], options: WriteOptions, command: Command) => {
      const asText = options.string === true
      const there = options.seal === true ? entries.filter(entry => !entry.includes('=')) : []
      const typed = entries.filter(entry => !there.includes(entry))
      const set = typedEntries(typed, asText)
      const named = [...there, ...Object.keys(set)]
      const sealing = options.seal === undefined ? {} : { [options.seal ? 'seal' : 'unseal']: named }
      const fromFile = keysFromFiles(typed, asText)
      return change(command, { path, set, remove: [], ...sealing, fromFile }, options)
    })
  teach(set, {
    examples: [
      ['konor config set /teams/payments rate-limit=1000 region=eu', 'a number and a text'],
      ['konor config set /teams/payments --string port=8080', 'a text that looks like a number'],
      ['konor config set /teams/web nginx.conf=@nginx.conf', 'a whole file as one value'],
      ['konor config set /teams/shop db-password=@password.txt --seal', 'a secret, which only processes get'],
    ],
    next: 'konor rollout status GROUP.',
  })

  const rm = config
    .command('rm')
    .summary('remove keys, all in one job')
    .argument('<path>', 'the path of a ConfigSet')
    .argument('<keys...>', 'keys to remove')
    .option('--if-version <version>', 'only when the path still has this version')
    .option('--from <version>', 'start from this version, where groups run different ones')
    .option(
      '--supersede',
      'take back what rolls out, and replace what waits to set the same keys, instead of waiting for both',
    )
    .option('--wait', 'follow the job to its end')
    .action(async (path: string, keys: readonly string[], options: WriteOptions, command: Command) =>
      change(command, { path, set: {}, remove: keys, fromFile: new Set() }, options),
    )
  teach(rm, {
    examples: [['konor config rm /teams/payments old-limit', 'its tombstone reaches the nodes']],
    next: 'konor rollout status GROUP.',
  })
}

/** A path lists its keys; what is no path may be a key of the path above it. A slash at the end means the path. */
async function printConfig(
  session: Session,
  client: Client,
  path: string,
  query: { readonly version: string | undefined; readonly reveal: boolean | undefined },
): Promise<void> {
  const { version } = query
  let view: KeyView
  try {
    const entries = await client.list<EntryRow>(configRoute(path), query)
    const data = Object.fromEntries(entries.map(({ key, value }) => [key, value]))
    const names = entries.map(({ key }) => `${path.replace(/\/$/, '')}/${key}`)
    if (version === undefined) {
      const { running = [], warnings = {} } = await client.get<PathView>(configRoute(path), { limit: 1 })
      for (const [key, warning] of Object.entries(warnings)) session.io.note(`${key} ${warning}`)
      for (const one of running)
        session.io.note(
          `${listed(one.groups)} version ${one.version}: konor config get ${path} --at ${one.version}`,
        )
    }
    const rows = query.reveal === true ? entries : coveredEntries(entries)
    const text = (isWide: boolean, isCovered: boolean): string =>
      renderTable(isCovered ? rows : entries, entryColumns, isWide)
    await session.print({ data, names, text })
    const isText = session.format === 'table' || session.format === 'wide'
    if (isText && session.io.covered && rows.some(({ isCovered }) => isCovered))
      session.io.note(`covered, since others may look on: ${path}/KEY shows one, --reveal all`)
    return
  } catch (error) {
    // Keys may have letters that no path has, as `DB_HOST` does.
    if (!(error instanceof RemoteError && [400, 404].includes(error.problem.status))) throw error
    view = await keyAt(client, path, query, error)
  }
  for (const { groups, value } of view.running ?? [])
    session.io.note(
      `${listed(groups)} ${value === undefined ? 'without it' : runningText(view.key, value)}, which is not what is declared`,
    )
  const text = textOf(view.value)
  if (view.warning !== undefined) session.io.note(`${view.key} ${view.warning}`)
  if (isSealed(view.value)) session.io.note(`this value is sealed: konor config get ${path} --reveal`)
  await session.print({ data: view, names: [path], text: () => inLines(text) })
}

/** Notes of a script end up in its log, which has more readers than its answer. */
function runningText(key: string, value: unknown): string {
  return looksSecret(key, value) ? 'another value' : textOf(value)
}

function textOf(value: unknown): string {
  return typeof value === 'string' ? value : JSON.stringify(value)
}

/** Groups as the beginning of a sentence on what they run. */
function listed(groups: readonly string[]): string {
  return `${groups.join(', ')} ${groups.length === 1 ? 'runs' : 'run'}`
}

async function change(command: Command, edit: Edit, options: WriteOptions): Promise<void> {
  const { path, set, remove, seal, unseal, fromFile } = edit
  const session = await openSession(command)
  const client = session.client()
  const { ifVersion, from, supersede } = options
  for (const [flag, version] of Object.entries({ '--if-version': ifVersion, '--from': from }))
    if (version !== undefined) versionIn(flag, version)
  if (options.string !== true)
    for (const [key, value] of Object.entries(set)) {
      const number = fromFile.has(key) ? undefined : lostNumber(value)
      if (number !== undefined)
        session.io.note(`${key} stays the text ${String(value)}; the number would be ${number}`)
    }
  const tell = await watchEdit(session, client, edit)
  const job = await client.write<JobView>('PATCH', configRoute(path), {
    body: jsonBody({ set, remove, seal, unseal }),
    query: { from, supersede },
    ...(ifVersion === undefined ? {} : { headers: { 'if-match': `"${ifVersion}"` } }),
  })
  await tell(job)
  tellWarnings(session.io, job)
  await finishEdit(session, client, job, path, options)
}

/** The address of one key, whatever is in its name. */
function keyRoute(path: string, key: string): string {
  return `${configRoute(path)}${encodeURIComponent(key)}`
}

/**
 * The key that `PATH/KEY` names. Keys of existing files have slashes, too: then it is the one of the longest path that
 * has it. When there is none, it throws what central says of the longest path, or `noPath` where no part is a path.
 */
export async function keyAt(
  client: Client,
  named: string,
  query: Query,
  noPath: RemoteError,
): Promise<KeyView> {
  let absent: RemoteError | undefined
  for (let at = named.lastIndexOf('/', named.length - 2); at > 0; at = named.lastIndexOf('/', at - 1)) {
    const path = named.slice(0, at)
    if (!isPath(`/${path.replace(/^\//, '')}`)) continue
    try {
      return await client.get<KeyView>(keyRoute(path, named.slice(at + 1)), query)
    } catch (error) {
      if (!(error instanceof RemoteError && error.problem.status === 404)) throw error
      absent ??= error
    }
  }
  throw absent ?? noPath
}
