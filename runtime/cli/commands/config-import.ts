import { Option } from 'commander'
import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { JobView } from '../../core/contract/views.ts'
import { checkEntries } from '../../core/manifest/check-entries.ts'
import { secretKeys } from '../../core/manifest/detect-secrets.ts'
import { jsonBody } from '../client/client.ts'
import { finishEdit } from '../output/held-text.ts'
import type { Values } from '../formats/read-values.ts'
import { IMPORT_FORMATS, readImport } from '../formats/read-import.ts'
import { INI_COMMENTS, type IniComments } from '../formats/read-ini.ts'
import { namesText } from '../output/render-diff.ts'
import { printableList } from '../output/print.ts'
import type { Session } from '../session.ts'
import { watchEdit } from '../report-edit.ts'
import { printWarnings } from '../cli-io.ts'
import { configRoute } from '../resources/config-sets.ts'
import { finishWrite } from '../follow-job.ts'
import { isPath } from '../../../actors/domain/names.ts'
import type { CliCommand } from '../cli-command.ts'
import { usageError } from '../arguments.ts'
import { sealByGuess } from '../seal-by-guess.ts'
import { allowJumpOption } from '../allow-jump.ts'
import type { JumpOptions } from '../../core/contract/writes.ts'

interface ImportOptions extends JumpOptions {
  readonly as?: string
  readonly nested: 'dots' | 'json'
  readonly string?: boolean
  readonly expand?: boolean
  readonly comments?: IniComments
  readonly seal?: boolean
  readonly dryRun?: boolean
  readonly wait?: boolean
}

export const nestedOption = (otherwise = ''): Option =>
  new Option(
    '--nested <how>',
    `represent nested values as JSON under one key, or as dotted keys such as a.b.c${otherwise}`,
  ).choices(['dots', 'json'])

export const expandOption = (): Option =>
  new Option('--expand', 'expand ${NAME} in a .env file, using the variables that the file defines')

export const commentsOption = (): Option =>
  new Option(
    '--comments <where>',
    'in an .ini file, whether # or ; after a value starts a comment (inline) or is part of the value (lines)',
  ).choices(INI_COMMENTS)

export function declareConfigImport(config: CliCommand): void {
  config
    .command('import')
    .summary('import keys from a configuration file, as one job')
    .argument(
      '<path>',
      'ConfigSet path, or the prefix for consul and configmap; keys that are not in the file remain unchanged',
    )
    .argument(
      '<file>',
      '.env, .json, .yaml, .toml, .properties or .ini, or an export of another store with --as',
    )
    .addOption(
      new Option('--as <format>', 'file format, if the file name does not indicate it').choices(
        IMPORT_FORMATS,
      ),
    )
    .addOption(nestedOption(', in one ConfigSet and with whole lists').default('json'))
    .option('--string', 'treat every value as a string (.env, .properties, .ini, consul and configmap)')
    .addOption(expandOption())
    .addOption(commentsOption())
    .option(
      '--seal',
      'seal every entry that looks like a secret (default: new keys only, and none with --as configmap)',
    )
    .option('--no-seal', 'do not seal entries that look like secrets')
    .addOption(allowJumpOption())
    .option('--dry-run', 'print each key with its type and value without importing')
    .option('--wait', 'wait for the job to finish')
    .example('konor config import /teams/shop .env --dry-run', 'Preview the keys and their types')
    .example('konor config import /teams/shop .env --wait', 'Import and seal passwords and tokens')
    .example(
      'konor config import /teams/shop appsettings.json --wait',
      'Import each top-level section as one key',
    )
    .example('konor config import /teams kv.json --as consul', 'Import the output of consul kv export')
    .example(
      'konor config import /shop maps.yaml --as configmap',
      'Import each Kubernetes ConfigMap as a ConfigSet',
    )
    .example('konor config import /shop flags.json --as flagd', 'Import the feature flags of a flagd file')
    .next('konor config get PATH.')
    .run((session, path: string, file: string, options: ImportOptions) =>
      importFile(session, path, file, options),
    )
}

interface ImportChange {
  readonly path: string
  readonly set: Values
  readonly secrets: readonly string[]
}

async function importFile(
  session: Session,
  path: string,
  file: string,
  options: ImportOptions,
): Promise<void> {
  const { as, string: asText = false, expand: isExpanded = false, comments, nested } = options
  const note = (text: string): void => session.io.note(text)
  const sets = await readImport(file, { as, asText, isExpanded, note, comments, nested })
  const isTree = sets.some(({ below }) => below !== '')
  const changes = sets.map(({ below, values: set }): ImportChange => {
    const target = isTree ? pathBelow(path, below) : path
    refuseInvalidEntries(isTree ? `${file}: ${target}` : file, set)
    return { path: target, set, secrets: secretKeys(set, isExpanded) }
  })
  const secrets = changes.flatMap(one => one.secrets.map(key => (isTree ? `${one.path}/${key}` : key)))
  // A ConfigMap usually reaches its pods through `kube-sync`, which central does not know of yet.
  const seal = options.seal ?? (as === 'configmap' ? false : undefined)
  printSecretNotes(session, isTree ? 'PATH' : path, secrets, seal, options.dryRun === true)
  if (options.dryRun === true) return session.print(preview(changes, isTree))
  const client = session.client()
  const sealOf = (one: ImportChange) =>
    seal === undefined ? sealByGuess(one.secrets) : seal && one.secrets.length > 0 && { seal: one.secrets }
  const query = { allowJump: options.allowJump }
  const [only] = changes
  if (isTree || only === undefined) {
    const body = jsonBody({
      changes: changes.map(one => ({ path: one.path, set: one.set, ...sealOf(one) })),
    })
    const job = await client.write<JobView>('POST', '/api/v1/import', { body, query })
    note(`importing into ${namesText(changes.map(one => one.path))}`)
    printWarnings(session.io, job)
    await finishWrite(session, client, job, options)
    return
  }
  const { set } = only
  const report = await watchEdit(session, client, {
    path,
    set,
    remove: [],
    fromFile: new Set(Object.keys(set)),
  })
  const job = await client.write<JobView>('PATCH', configRoute(path), {
    body: jsonBody({ set, remove: [], ...sealOf(only) }),
    query,
  })
  await report(job)
  printWarnings(session.io, job)
  await finishEdit(session, client, job, path, options)
}

function pathBelow(prefix: string, below: string): string {
  const path = prefix.replace(/^\/?/, '/').replace(/\/$/, '') + below
  if (isPath(path)) return path
  const why =
    path === '' ? 'the file has keys outside any folder' : `${path.slice(0, 200)} is not a valid path`
  throw usageError(`${why}: use a prefix such as /teams/shop`)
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
  seal: boolean | undefined,
  dryRun: boolean,
): void {
  const names = secrets.join(', ')
  if (secrets.length > 0 && seal) io.note(`${dryRun ? 'would seal' : 'sealing'} ${names}`)
  else if (secrets.length > 0 && seal === undefined)
    io.note(`${dryRun ? 'would seal' : 'sealing'} these likely secrets, if they are new: ${names}`)
  else if (secrets.length > 0 && dryRun)
    io.note(
      `${names} ${secrets.length === 1 ? 'looks like a secret: use --seal to seal it' : 'look like secrets: use --seal to seal them'}`,
    )
  else if (seal)
    io.note(`no entry looks like a secret; seal a specific key with: konor config set ${path} KEY --seal`)
}

interface PreviewRow {
  readonly path?: string
  readonly key: string
  readonly type: string
  readonly value?: CborValue
  readonly secret?: true
}

/** Lists each key with its type and value. Values that look like secrets are omitted, even from JSON output. */
function preview(changes: readonly ImportChange[], isTree: boolean) {
  const rows = changes.flatMap(({ path, set, secrets }) =>
    Object.entries(set).map(([key, value]): PreviewRow => ({
      ...(isTree && { path }),
      key,
      type: typeOf(value),
      ...(secrets.includes(key) ? { secret: true } : { value: value as CborValue }),
    })),
  )
  return printableList(
    rows,
    [
      { title: 'PATH', cell: row => row.path, sparse: true },
      { title: 'KEY', cell: row => row.key },
      { title: 'TYPE', cell: row => row.type },
      {
        title: 'VALUE',
        cell: ({ value, secret }) =>
          secret ? 'redacted' : typeof value === 'string' ? value : JSON.stringify(value),
      },
    ],
    ({ path, key }) => (path === undefined ? key : `${path}/${key}`),
  )
}

function typeOf(value: unknown): string {
  if (value === null) return 'null'
  if (Array.isArray(value)) return 'list'
  if (typeof value === 'object') return 'map'
  return typeof value === 'string' ? 'text' : typeof value
}
