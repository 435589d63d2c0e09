import type { HistoryView, KeyView, PathView } from '../../core/contract/views.ts'
import type { Client } from '../client/client.ts'
import { RemoteError } from '../../client/remote-error.ts'
import { configRoute, historyRoute, absolute } from '../resources/config-sets.ts'
import { isLikelySecret, secretKeys } from '../../core/manifest/detect-secrets.ts'
import { isSealed } from '../../lib/sealing/sealed-value.ts'
import { withTrailingNewline } from '../../../agent/run/read-group.ts'
import { redactedEntries, type EntryRow, entryColumns } from '../output/columns.ts'
import { renderHistory } from '../output/history-text.ts'
import { renderTable, printableList } from '../output/print.ts'
import type { Session } from '../session.ts'
import { keysFromFiles, typedEntries } from '../typed-entries.ts'
import { isPath } from '../../../actors/domain/names.ts'
import type { Query } from '../../client/requester.ts'
import { declareConfigFiles } from './config-files.ts'
import { namesText } from '../output/render-diff.ts'
import { declareConfigEnvironments } from './config-environments.ts'
import type { CliCommand } from '../cli-command.ts'
import { ignoreRequestsOption, supersedeOption, forceUrgentOption, urgentOption } from '../queue-options.ts'
import { sealByGuess } from '../seal-by-guess.ts'
import { revealOption } from '../reveal-option.ts'
import { sequence, usageError } from '../arguments.ts'
import { submitJob } from '../follow-job.ts'
import type { FoundView, SearchView } from '../../core/contract/overview-views.ts'
import type { Column } from '../../core/kinds/column.ts'
import { previewUndo } from '../preview-undo.ts'
import { versionText } from '../../lib/text/version-text.ts'
import { breakGlassOption } from '../break-glass.ts'
import { allowJumpOption } from '../allow-jump.ts'
import { writeEdit, type WriteOptions } from '../write-edit.ts'
import { declareConfigEdit } from './config-edit.ts'

interface ReadOptions {
  readonly at?: string
  readonly reveal?: boolean
}

interface UndoOptions {
  readonly dryRun?: boolean
  readonly to?: string
  readonly wait?: boolean
}

/** The most that central returns. */
const RESULTS_MAX = 100

const columns: readonly Column<FoundView>[] = [
  { title: 'PATH', cell: ({ path }) => path },
  { title: 'KEY', cell: ({ name }) => name },
  { title: 'VALUE', cell: ({ detail = 'redacted' }) => detail },
]

export function declareConfig(program: CliCommand): void {
  const config = program
    .command('config')
    .summary('read and change keys in a ConfigSet')
    .description('Read and change keys in a ConfigSet without a manifest. Each change runs as a job.')
    .example(
      'konor config set /teams/payments rate-limit=1000 --wait',
      'Change one key and wait for the rollout',
    )
    .next('konor rollout status GROUP.')
  declareRead(config)
  declareConfigSearch(config)
  declareWrites(config)
  declareConfigEdit(config)
  declareConfigUndo(config)
  declareConfigEnvironments(config)
  declareConfigFiles(config)
}

function declareRead(config: CliCommand): void {
  config
    .command('get')
    .summary('print the entries of a ConfigSet, or one value')
    .argument('<path>', 'ConfigSet path, or PATH/KEY')
    .argument('[key]', 'print only the value of this key')
    .option('--at <version>', 'read this version instead of the head')
    .option('--reveal', 'decrypt sealed values; requires the publisher role and is audited')
    .example('konor config get /teams/payments', 'List all entries')
    .example('konor config get /teams/payments rate-limit', 'Print one raw value')
    .example('konor config get /teams/payments password --reveal', 'Decrypt a sealed value')
    .next('konor config set PATH KEY=VALUE.')
    .run(async (session, path: string, key: string | undefined, { at, reveal }: ReadOptions) => {
      const [client, query] = [session.client(), { version: at, reveal }]
      if (key === undefined) return printConfig(session, client, path, query)
      // A URL with such a last segment names a ConfigSet.
      if (['', '.', '..'].includes(key)) throw usageError(`${JSON.stringify(key)} is not a key`)
      const view = await client.get<KeyView>(`${configRoute(path)}${encodeURIComponent(key)}`, query)
      await printValue(session, `${view.path}/${key}`, view)
    })

  config
    .command('history')
    .summary('show the change history of a ConfigSet')
    .argument('<path>', 'ConfigSet path')
    .addOption(revealOption())
    .example(
      'konor config history /teams/payments',
      'List each change with its author and outcome, newest first',
    )
    .next('konor config get PATH --at N.')
    .run(async (session, path: string) => {
      const versions = await session.client().list<HistoryView>(historyRoute(path), { changes: true })
      await session.print({
        data: versions,
        names: versions.map(({ version }) => `configset${path}@${version}`),
        text: isWide => renderHistory(versions, isWide, session.io),
      })
    })
}

function declareWrites(config: CliCommand): void {
  config
    .command('set')
    .summary('set keys in one job')
    .argument('<path>', 'ConfigSet path')
    .argument(
      '<entries...>',
      'KEY=VALUE, or KEY=@FILE to read the value from a file, which is text unless it contains a flag as JSON. 8080 is a number, true is a boolean and [1,2] is a list. 1.10 and 0042 are strings, because a number would lose digits. Any value that is not valid JSON is a string. Write \\= for = in a key',
    )
    .option('--string', 'treat every value as a literal string')
    .option(
      '--seal',
      'seal these values and later values of the same keys; KEY without a value seals the current value (default: seal new keys that look like secrets)',
    )
    .option(
      '--no-seal',
      'store the values as plain text, even if they look like secrets or the keys were sealed',
    )
    .option('--if-version <version>', 'apply only if the ConfigSet is still at this version')
    .option('--from <version>', 'base the change on this version when groups run different versions')
    .addOption(supersedeOption())
    .addOption(urgentOption())
    .addOption(forceUrgentOption())
    .addOption(ignoreRequestsOption())
    .addOption(breakGlassOption())
    .addOption(allowJumpOption())
    .option('--dry-run', 'print the effective change in each group, and change nothing')
    .option('--wait', 'wait for the job to finish')
    .example('konor config set /teams/payments rate-limit=1000 region=eu', 'Set a number and a string')
    .example('konor config set /teams/payments --string port=8080', 'Set a string that looks like a number')
    .example('konor config set /teams/web nginx.conf=@nginx.conf', 'Store a whole file as one value')
    .example(
      'konor config set /teams/shop db-password=@password.txt --seal',
      'Store a secret as a sealed value',
    )
    .example(
      'konor config set /teams/shop checkout=false --urgent --message "checkout fails"',
      'Deliver a value to every node at once',
    )
    .example('konor config set /teams/shop maintenance=true --ignore-requests', 'Roll out a maintenance page')
    .next('konor rollout status GROUP.')
    .run((session, path: string, entries: readonly string[], options: WriteOptions) => {
      const asText = options.string === true
      const existingKeys = options.seal === true ? entries.filter(entry => !entry.includes('=')) : []
      const typed = entries.filter(entry => !existingKeys.includes(entry))
      const set = typedEntries(typed, asText)
      const named = [...existingKeys, ...Object.keys(set)]
      const sealing =
        options.seal === undefined
          ? sealByGuess(secretKeys(set))
          : { [options.seal ? 'seal' : 'unseal']: named }
      const fromFile = keysFromFiles(typed, asText)
      return writeEdit(session, { path, set, remove: [], ...sealing, fromFile }, options)
    })

  config
    .command('rm')
    .summary('remove keys in one job')
    .argument('<path>', 'ConfigSet path')
    .argument('<keys...>', 'keys to remove')
    .option('--if-version <version>', 'apply only if the ConfigSet is still at this version')
    .option('--from <version>', 'base the change on this version when groups run different versions')
    .addOption(supersedeOption())
    .addOption(urgentOption())
    .addOption(forceUrgentOption())
    .addOption(ignoreRequestsOption())
    .addOption(breakGlassOption())
    .addOption(allowJumpOption())
    .option('--dry-run', 'print the effective change in each group, and change nothing')
    .option('--wait', 'wait for the job to finish')
    .example('konor config rm /teams/payments old-limit', 'Remove a key and roll out the removal')
    .next('konor rollout status GROUP.')
    .run((session, path: string, keys: readonly string[], options: WriteOptions) =>
      writeEdit(session, { path, set: {}, remove: keys, fromFile: new Set() }, options),
    )
}

/**
 * Lists the keys of a path. If the path does not exist, reads it as `PATH/KEY`. A trailing slash always means a path.
 */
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
      for (const one of running) {
        const command =
          one.plus === undefined
            ? `config get ${path} --at ${one.version}`
            : `get values ${one.groups[0] ?? 'GROUP'}`
        session.io.note(
          `${groupsRunPhrase(one.groups)} ${versionText(one.version, one.plus)}; read it with: konor ${command}`,
        )
      }
    }
    const rows = query.reveal === true ? entries : redactedEntries(entries)
    const text = (isWide: boolean, isRedacted: boolean): string =>
      renderTable(isRedacted ? rows : entries, entryColumns, isWide)
    await session.print({ data, names, text })
    const isText = session.format === 'table' || session.format === 'wide'
    if (isText && session.io.redacts && rows.some(({ isRedacted }) => isRedacted))
      session.io.note(
        `possible secrets are redacted on a terminal; read ${path}/KEY to show one, or use --reveal to show all`,
      )
    return
  } catch (error) {
    // A key such as `DB_HOST` is not a valid path segment, which causes a 400.
    if (!(error instanceof RemoteError && [400, 404].includes(error.problem.status))) throw error
    view = await keyAt(client, path, query, error).catch(async (missing: unknown) => {
      await printChildPaths(session, client, path)
      throw missing
    })
  }
  await printValue(session, path, view)
}

async function printValue(session: Session, path: string, view: KeyView): Promise<void> {
  for (const { groups, value } of view.running ?? [])
    session.io.note(
      `${groupsRunPhrase(groups)} ${value === undefined ? 'without this key' : runningText(view.key, value)}, but the newest version has:`,
    )
  const text = formatValue(view.value)
  if (view.warning !== undefined) session.io.note(`${view.key} ${view.warning}`)
  if (isSealed(view.value))
    session.io.note(`this value is sealed; decrypt it with: konor config get ${path} --reveal`)
  await session.print({ data: view, names: [path], text: () => withTrailingNewline(text) })
}

/** A path that is not a ConfigSet can still be the prefix of some. */
async function printChildPaths({ io }: Session, client: Client, path: string): Promise<void> {
  const query = { recursive: true }
  const sets = await client.list<{ readonly path: string }>(configRoute(path), query).catch(() => [])
  const prefix = `${absolute(path)}/`
  const below = sets.map(set => set.path).filter(one => one.startsWith(prefix))
  if (below.length > 0) io.note(`ConfigSets under ${path}: ${namesText(below)}`)
}

/** A script's notes go to its log, which has more readers than its output. */
function runningText(key: string, value: unknown): string {
  return isLikelySecret(key, value) ? 'another value' : `${key}=${formatValue(value)}`
}

function formatValue(value: unknown): string {
  return typeof value === 'string' ? value : JSON.stringify(value)
}

/** Returns the start of a sentence: `a runs` or `a, b run`. */
function groupsRunPhrase(groups: readonly string[]): string {
  return `${groups.join(', ')} ${groups.length === 1 ? 'runs' : 'run'}`
}

/** Returns the route of one key, with its name escaped. */
function keyRoute(path: string, key: string): string {
  return `${configRoute(path)}${encodeURIComponent(key)}`
}

/**
 * Resolves `PATH/KEY`. Imported keys can contain slashes, so the longest path that has the key wins. If none does,
 * throws central's error for the longest path, or `noPath` if no prefix is a valid path.
 */
export async function keyAt(client: Client, named: string, query: Query, noPath: Error): Promise<KeyView> {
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

/** Declares `config undo`, which restores an earlier version of a ConfigSet, even a deleted one. */
function declareConfigUndo(config: CliCommand): void {
  config
    .command('undo')
    .summary('restore an earlier version of a ConfigSet')
    .description(
      'Remove the last change of a ConfigSet, or restore an earlier version. The undo does not wait for group order, soak times, windows, waves or a freeze. Each group gets the values that it ran before the change. Each further undo removes the next older change. Publishers need no approvals for an undo, unless the Namespace requires them.',
    )
    .argument('<path>', 'ConfigSet path')
    .option('--to <version>', 'version to restore (default: remove the last change)')
    .option('--wait', 'wait for the job to finish')
    .option('--dry-run', 'print the effective change in each group without making it')
    .addOption(revealOption())
    .example('konor config undo /teams/payments --wait', 'Undo the last change or deletion')
    .example('konor config undo /teams/payments --to 12', 'Restore version 12')
    .next(
      'konor config history PATH shows the versions. To undo one change and keep later ones, run konor job undo ID.',
    )
    .run(async (session, namespace: string, options: UndoOptions) => {
      const version = sequence('--to', options.to, 'a version')
      const route = '/api/v1/admin/rollback'
      if (options.dryRun === true)
        return previewUndo(session, `configset${absolute(namespace)}`, route, { namespace, version })
      await submitJob(session, route, { namespace, version }, options)
    })
}

function declareConfigSearch(config: CliCommand): void {
  config
    .command('search')
    .summary('find keys and values')
    .description(
      'Find keys and values in the ConfigSets that you may read. Values that are sealed or look like secrets are not searched.',
    )
    .argument('<text...>', 'words that must all appear in the path, key or value, in any case')
    .example('konor config search db.example.com', 'Find the keys that name a host')
    .example('konor config search payments timeout', 'Find the timeouts of one service')
    .next('konor describe configset PATH --key KEY lists the groups that use a key.')
    .run(async (session, words: readonly string[]) => {
      const search = words.join(' ').trim()
      if (search === '') throw usageError('expected text to search for')
      const { items, counts, unseen } = await session
        .client()
        .get<SearchView>('/api/v1/search', { search, limit: RESULTS_MAX })
      const keys = items.filter(({ kind }) => kind === 'key')
      await session.print(printableList(keys, columns, ({ path, name }) => `${path}/${name}`))
      const count = counts['key'] ?? 0
      if (count > keys.length)
        session.io.note(`showing ${keys.length} of ${count} keys: add a word to narrow the search`)
      for (const note of unseen) session.io.note(note)
    })
}
