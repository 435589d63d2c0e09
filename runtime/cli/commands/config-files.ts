import { type Command, Option } from 'commander'
import type { CborValue } from '../../../actors/vocabulary/canonical/cbor-value.ts'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import type { Entries } from '../../../agent/run/entries-as-environment.ts'
import type { JobView, PathView } from '../../core/contract/views.ts'
import { checkEntries } from '../../core/manifest/check-entries.ts'
import { API_VERSION } from '../../core/manifest/schemas.ts'
import { isLikelySecret } from '../../core/manifest/detect-secrets.ts'
import { isSealed } from '../../lib/sealing/sealed-value.ts'
import { type Client, jsonBody } from '../client/client.ts'
import { finishEdit } from '../output/held-text.ts'
import {
  FILE_FORMATS,
  type FileFormat,
  formatOf,
  readValues,
  TEXT_FORMATS,
  type Values,
} from '../formats/read-values.ts'
import { INI_COMMENTS, type IniComments } from '../formats/read-ini.ts'
import { keysLostInRoundTrip, treesAsText, flattenToDottedKeys } from '../formats/round-trip.ts'
import type { EntryRow } from '../output/columns.ts'
import { listOf } from '../output/print.ts'
import { openSession, type Session } from '../session.ts'
import { addExamples } from '../command-help.ts'
import { watchEdit } from '../report-edit.ts'
import { printWarnings } from '../cli-io.ts'
import { readText } from '../text-file.ts'
import { configRoute } from '../resources/config-sets.ts'

interface ImportOptions {
  readonly as?: string
  readonly nested: 'dots' | 'json'
  readonly string?: boolean
  readonly expand?: boolean
  readonly comments?: IniComments
  readonly seal?: boolean
  readonly dryRun?: boolean
  readonly wait?: boolean
}

interface ExportOptions {
  readonly as: string
  readonly nested?: 'dots' | 'json'
  readonly at?: string
  readonly reveal?: boolean
}

const nested = (otherwise = ''): Option =>
  new Option(
    '--nested <how>',
    `represent nested values as JSON under one key, or as dotted keys such as a.b.c${otherwise}`,
  ).choices(['dots', 'json'])

/** Declares `config import` and `config export`, which convert the configuration files of other programs. */
export function declareConfigFiles(config: Command): void {
  declareImport(config)
  declareExport(config)
}

function declareImport(config: Command): void {
  const subcommand = config
    .command('import')
    .summary('import keys from a configuration file, as one job')
    .argument('<path>', 'ConfigSet path; keys that are not in the file remain unchanged')
    .argument('<file>', '.env, .json, .yaml, .toml, .properties or .ini')
    .addOption(
      new Option('--as <format>', 'file format, if the file name does not indicate it').choices(FILE_FORMATS),
    )
    .addOption(nested().default('json'))
    .option('--string', 'treat every value as a string (.env, .properties and .ini)')
    .option('--expand', 'expand ${NAME} in a .env file, using the variables that the file defines')
    .addOption(
      new Option(
        '--comments <where>',
        'in an .ini file, whether # or ; after a value starts a comment (inline) or is part of the value (lines)',
      ).choices(INI_COMMENTS),
    )
    .option('--seal', 'seal entries whose key or value looks like a secret')
    .option('--dry-run', 'print each key with its type and value without importing')
    .option('--wait', 'wait for the job to finish')
    .action(async (path: string, file: string, options: ImportOptions, command: Command) => {
      const session = await openSession(command)
      const values = await valuesIn(file, options, text => session.io.note(text))
      const set = options.nested === 'dots' ? flattenToDottedKeys(values) : values
      refuseInvalidEntries(file, set)
      const secrets = Object.keys(set).filter(key => isLikelySecret(key, set[key]))
      printSecretNotes(session, path, secrets, options)
      if (options.dryRun === true) return session.print(preview(set, new Set(secrets)))
      const client = session.client()
      const fromFile = new Set(Object.keys(set))
      const seal = options.seal === true && secrets.length > 0 ? secrets : undefined
      const report = await watchEdit(session, client, { path, set, remove: [], fromFile })
      const job = await client.write<JobView>('PATCH', configRoute(path), {
        body: jsonBody({ set, remove: [], seal }),
      })
      await report(job)
      printWarnings(session.io, job)
      await finishEdit(session, client, job, path, options)
    })
  addExamples(subcommand, {
    examples: [
      ['konor config import /teams/shop .env --dry-run', 'Preview the keys and their types'],
      ['konor config import /teams/shop .env --seal --wait', 'Import and seal passwords and tokens'],
      ['konor config import /teams/shop appsettings.json --wait', 'Import each top-level section as one key'],
    ],
    next: 'konor config get PATH.',
  })
}

function declareExport(config: Command): void {
  const subcommand = config
    .command('export')
    .summary('export a ConfigSet as a configuration file')
    .argument('<path>', 'ConfigSet path; with --as manifest, a trailing slash exports every path under it')
    .addOption(
      new Option('--as <format>', 'output format').choices([...FILE_FORMATS, 'manifest']).default('yaml'),
    )
    .addOption(nested('; the default depends on the format'))
    .option('--at <version>', 'export this version instead of the head')
    .option('--reveal', 'decrypt sealed values; requires the publisher role and is audited')
    .action(async (path: string, options: ExportOptions, command: Command) => {
      const session = await openSession(command)
      const client = session.client()
      const { at: version, reveal } = options
      if (options.as === 'manifest')
        return session.io.outWhenRead(await manifests(client, path, { version, reveal }))
      const format = formatOf('', options.as)
      const entries = await valuesAt(client, path, { version, reveal })
      const sealed = Object.keys(entries).filter(key => isSealed(entries[key]))
      if (sealed.length > 0)
        session.io.note(`sealed values are not decrypted: ${sealed.join(', ')}; use --reveal to export them`)
      const values = nestedAs(entries, format, options.nested)
      const { keysReadDifferently, renderEntries } = await import('../../../agent/run/render-entries.ts')
      const unsure = keysReadDifferently(values, format).join(', ')
      if (unsure !== '')
        session.io.note(
          `parsers of this format disagree on the values of ${unsure}; use --as json for a portable export`,
        )
      const text = renderEntries(values, format)
      const retyped = TEXT_FORMATS.includes(format) ? await keysLostInRoundTrip(values, text, format) : []
      if (retyped.length > 0)
        session.io.note(
          `importing this file would change the type of ${retyped.join(', ')}: ${format} supports only strings`,
        )
      return session.io.outWhenRead(text)
    })
  addExamples(subcommand, {
    examples: [
      ['konor config export /teams/shop --as env > .env', 'Write a .env file'],
      ['konor config export / --as manifest > all.yaml', 'Export every ConfigSet for konor apply -f'],
    ],
    next: 'konor config import PATH FILE.',
  })
}

type ReadQuery = Readonly<{ version: string | undefined; reveal: boolean | undefined }>

function nestedAs(values: Entries, format: FileFormat, nested: ExportOptions['nested']): Entries {
  if (nested === 'dots') return flattenToDottedKeys(values)
  return nested === 'json' && TEXT_FORMATS.includes(format) ? treesAsText(values) : values
}

async function valuesAt(client: Client, path: string, query: ReadQuery): Promise<Entries> {
  const entries = await client.list<EntryRow>(configRoute(path), query)
  return Object.fromEntries(entries.map(({ key, value }) => [key, value as CborValue]))
}

/** Renders ConfigSets as manifests that `apply` accepts. */
async function manifests(client: Client, path: string, query: ReadQuery): Promise<string> {
  const { stringify } = await import('yaml')
  const isTree = path.endsWith('/')
  const route = path === '/' ? '/api/v1/config/' : configRoute(path)
  const sets = isTree
    ? await client.list<{ path: string }>(route, path === '/' ? {} : { recursive: true })
    : [{ path }]
  const documents: string[] = []
  for (const set of sets) {
    const { labels, path: own } = await client.get<PathView>(configRoute(set.path), {
      limit: 1,
      version: query.version,
    })
    const entries = await valuesAt(client, set.path, query)
    const metadata = { path: own, ...(Object.keys(labels).length === 0 ? {} : { labels }) }
    documents.push(
      stringify(
        { apiVersion: API_VERSION, kind: 'ConfigSet', metadata, spec: { entries } },
        { compat: 'yaml-1.1' },
      ),
    )
  }
  return documents.join('---\n')
}

async function valuesIn(
  file: string,
  { as, string: asText = false, expand: isExpanded = false, comments }: ImportOptions,
  note: (text: string) => void,
): Promise<Values> {
  // Read the file first. Otherwise a compressed file would fail with "unknown format", which hides the cause.
  if (as === undefined && /\.(t?gz|bz2|xz|zst|lz4|zip|7z|tar)$/i.test(file))
    readText(file, 'the configuration')
  const format = formatOf(file, as)
  if (isExpanded && format !== 'env')
    throw new KonorError('KONOR_CLI_USAGE', `--expand applies only to .env files, and ${file} is ${format}`)
  // The .properties specification uses Latin-1, although newer files are UTF-8.
  const text = readText(file, 'the configuration', format === 'properties' ? 'latin1' : undefined)
  return readValues(text, format, file, { asText, isExpanded, note, ...(comments && { comments }) })
}

/** Applies central's validation locally, so that a preview never shows keys that cannot be set. */
function refuseInvalidEntries(file: string, set: Values): void {
  const errors = checkEntries(set)
  const [first] = errors
  if (first === undefined) return
  const key = first.pointer.slice(1)
  const shown = key.length > 100 ? `${key.slice(0, 100)}…` : key
  const more = errors.length > 1 ? ` (and ${errors.length - 1} more)` : ''
  throw new KonorError('KONOR_CLI_FILE_UNREADABLE', `${file}: ${shown}: ${first.message}${more}`, {
    help: 'Nothing was imported. Fix this key and import the file again.',
  })
}

/**
 * Reports in advance which keys will be sealed or should be. Central knows the schemas, and warns about plaintext
 * secrets afterwards.
 */
function printSecretNotes(
  { io }: Session,
  path: string,
  secrets: readonly string[],
  { seal = false, dryRun = false }: ImportOptions,
): void {
  const names = secrets.join(', ')
  if (secrets.length > 0 && seal) io.note(`${dryRun ? 'would seal' : 'sealing'} ${names}`)
  else if (secrets.length > 0 && dryRun)
    io.note(
      `${names} ${secrets.length === 1 ? 'looks like a secret: use --seal to seal it' : 'look like secrets: use --seal to seal them'}`,
    )
  else if (seal)
    io.note(`no entry looks like a secret; seal a specific key with: konor config set ${path} KEY --seal`)
}

interface PreviewRow {
  readonly key: string
  readonly type: string
  readonly value?: CborValue
  readonly secret?: true
}

/** Lists each key with its type and value. Values that look like secrets are omitted, even from JSON output. */
function preview(set: Values, secrets: ReadonlySet<string>) {
  const rows = Object.entries(set).map(([key, value]): PreviewRow => ({
    key,
    type: typeOf(value),
    ...(secrets.has(key) ? { secret: true } : { value: value as CborValue }),
  }))
  return listOf(
    rows,
    [
      { title: 'KEY', cell: row => row.key },
      { title: 'TYPE', cell: row => row.type },
      {
        title: 'VALUE',
        cell: ({ value, secret }) =>
          secret ? 'redacted' : typeof value === 'string' ? value : JSON.stringify(value),
      },
    ],
    row => row.key,
  )
}

function typeOf(value: unknown): string {
  if (value === null) return 'null'
  if (Array.isArray(value)) return 'list'
  if (typeof value === 'object') return 'map'
  return typeof value === 'string' ? 'text' : typeof value
}
