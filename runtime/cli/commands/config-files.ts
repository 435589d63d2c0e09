import { Option } from 'commander'
import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import { type Entries, variableText, withoutKeys } from '../../../agent/run/entries-as-environment.ts'
import type { PathView } from '../../core/contract/views.ts'
import { API_VERSION } from '../../core/manifest/schemas.ts'
import { isSealed } from '../../lib/sealing/sealed-value.ts'
import type { Client } from '../client/client.ts'
import { FILE_FORMATS, type FileFormat, formatOf, TEXT_FORMATS } from '../formats/read-values.ts'
import { keysLostInRoundTrip, treesAsText, flattenToDottedKeys } from '../formats/round-trip.ts'
import type { EntryRow } from '../output/columns.ts'
import { declareConfigImport, nestedOption } from './config-import.ts'
import { configRoute } from '../resources/config-sets.ts'
import { usageError } from '../arguments.ts'
import type { CliIo } from '../cli-io.ts'
import type { CliCommand } from '../cli-command.ts'
import { versionText } from '../../lib/text/version-text.ts'

interface ExportOptions {
  readonly as: string
  readonly nested?: 'dots' | 'json'
  readonly at?: string
  readonly reveal?: boolean
}

/** Declares `config import` and `config export`, which convert the configuration files of other programs. */
export function declareConfigFiles(config: CliCommand): void {
  declareConfigImport(config)
  declareExport(config)
}

function declareExport(config: CliCommand): void {
  config
    .command('export')
    .summary('export a ConfigSet as a configuration file')
    .argument('<path>', 'ConfigSet path; with --as manifest, a trailing slash exports every path under it')
    .addOption(
      new Option('--as <format>', 'output format')
        .choices([...FILE_FORMATS, 'manifest', 'configmap'])
        .default('yaml'),
    )
    .addOption(nestedOption('; the default depends on the format'))
    .option('--at <version>', 'export this version instead of the head')
    .option('--reveal', 'decrypt sealed values; requires the publisher role and is audited')
    .example('konor config export /teams/shop --as env > .env', 'Write a .env file')
    .example('konor config export / --as manifest > all.yaml', 'Export every ConfigSet for konor apply -f')
    .next('konor config import PATH FILE.')
    .run(async (session, path: string, options: ExportOptions) => {
      const client = session.client()
      const { at: version, reveal } = options
      if (options.as === 'manifest')
        return session.io.outWithBackpressure(await manifests(client, path, { version, reveal }))
      if (options.as === 'configmap' && reveal === true)
        throw usageError('--reveal cannot be combined with --as configmap, because a ConfigMap is not secret')
      const entries = await valuesAt(client, path, { version, reveal })
      const sealed = Object.keys(entries).filter(key => isSealed(entries[key]))
      if (options.as === 'configmap') {
        if (sealed.length > 0) session.io.note(`sealed values are omitted: ${sealed.join(', ')}`)
        if (version === undefined) await warnOfOtherVersions(client, path, session.io)
        const plain = applyNesting(withoutKeys(entries, sealed), 'json', options.nested)
        return session.io.outWithBackpressure(await configMap(path, plain))
      }
      const format = formatOf('', options.as)
      if (sealed.length > 0)
        session.io.note(`sealed values are not decrypted: ${sealed.join(', ')}; use --reveal to export them`)
      const values = applyNesting(entries, format, options.nested)
      const { keysReadDifferently, renderEntries } = await import('../../../agent/run/render-entries.ts')
      const ambiguousKeys = keysReadDifferently(values, format).join(', ')
      if (ambiguousKeys !== '')
        session.io.note(
          `parsers of this format disagree on the values of ${ambiguousKeys}; use --as json for a portable export`,
        )
      const text = renderEntries(values, format)
      const retyped = TEXT_FORMATS.includes(format) ? await keysLostInRoundTrip(values, text, format) : []
      if (retyped.length > 0)
        session.io.note(
          `importing this file would change the type of ${retyped.join(', ')}: ${format} supports only strings`,
        )
      return session.io.outWithBackpressure(text)
    })
}

type ReadQuery = Readonly<{ version: string | undefined; reveal: boolean | undefined }>

function applyNesting(values: Entries, format: FileFormat, nested: ExportOptions['nested']): Entries {
  if (nested === 'dots') return flattenToDottedKeys(values)
  return nested === 'json' && TEXT_FORMATS.includes(format) ? treesAsText(values) : values
}

async function valuesAt(client: Client, path: string, query: ReadQuery): Promise<Entries> {
  const entries = await client.list<EntryRow>(configRoute(path), query)
  return Object.fromEntries(entries.map(({ key, value }) => [key, value as CborValue]))
}

/** The head can hold a value that was rolled back, which a ConfigMap would deploy without any check. */
async function warnOfOtherVersions(client: Client, path: string, io: CliIo): Promise<void> {
  const head = await client.get<PathView>(configRoute(path), { limit: 1 })
  for (const { groups, version, plus } of head.running ?? []) {
    const hint =
      plus === undefined ? `export its values with --at ${version}` : `it runs ${versionText(version, plus)}`
    for (const group of groups)
      io.note(`warning: ${group} does not run this version ${head.version}: ${hint}`)
  }
}

/** The ConfigMap is named after the last part of the path, which reverses `config import --as configmap`. */
async function configMap(path: string, values: Entries): Promise<string> {
  const { yamlText } = await import('../../lib/text/yaml-text.ts')
  const metadata = { name: path.slice(path.lastIndexOf('/') + 1).replaceAll('_', '-') }
  const data = Object.fromEntries(Object.entries(values).map(([key, value]) => [key, variableText(value)]))
  return yamlText({ apiVersion: 'v1', kind: 'ConfigMap', metadata, data })
}

/** Renders ConfigSets as manifests that `apply` accepts. */
async function manifests(client: Client, path: string, query: ReadQuery): Promise<string> {
  const { yamlText } = await import('../../lib/text/yaml-text.ts')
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
    documents.push(yamlText({ apiVersion: API_VERSION, kind: 'ConfigSet', metadata, spec: { entries } }))
  }
  return documents.join('---\n')
}
