import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { Lexer, LineCounter, parseDocument, type ScalarTag } from 'yaml'
import type { Schema } from '../../core/manifest/json-schema.ts'
import { VALUE_DEPTH_MAX } from '../../core/manifest/manifest-bounds.ts'
import { isSchema } from '../../core/manifest/schema-parts.ts'
import { ChartSchema } from './chart-schema.ts'
import {
  type DerivedForm,
  descriptionField,
  invalidFile,
  readJsonFile,
  readModuleFile,
} from './derived-form.ts'
import { isSmallEnough } from './form-size.ts'
import { findMisleadingSpace } from '../../lib/text/no-break-spaces.ts'
import { withLineFeeds } from '../../lib/text/line-feeds.ts'

/** JSON nesting limits, tried in order until the form fits in an offer. */
const DEPTHS = [22, 14, 10, 8, 6, 4, 2]
/** Maps whose keys in `values.yaml` are examples, not a complete list. */
const FREE_FORM = /(annotations|labels|selector|resources|securityContext|env|envVars)$/i
/** Helm reads `0o755` as a number. A binary value gets no type and no default. */
const HELM_TAGS: readonly ScalarTag[] = [
  { tag: 'tag:yaml.org,2002:int', default: true, test: /^0o[0-7]+$/, resolve: text => Number(text) },
  { tag: 'tag:yaml.org,2002:binary', resolve: () => null },
]

/** Derives a form from a chart's `values.schema.json`, or else from its `values.yaml`. */
export function chartForm(folder: string): DerivedForm {
  const [schemaFile, valuesFile] = [join(folder, 'values.schema.json'), join(folder, 'values.yaml')]
  const values = existsSync(valuesFile) ? readYamlMap(valuesFile) : {}
  const { description: about } = descriptionField(readYamlMap(join(folder, 'Chart.yaml'))['description'])
  const hasSchema = existsSync(schemaFile)
  const source = hasSchema ? readJsonFile(schemaFile) : schemaOfValue('', values, VALUE_DEPTH_MAX)
  if (!isSchema(source)) throw invalidFile(schemaFile, 'expected a JSON Schema object')
  const schema = new ChartSchema(source)
  for (const depth of DEPTHS) {
    const form = schema.form(values, depth)
    if (form === undefined || (!isSmallEnough(form) && depth !== DEPTHS.at(-1))) continue
    const origin = hasSchema
      ? []
      : ['The chart has no values.schema.json. The types are inferred from values.yaml.']
    return { form, ...(about !== undefined && { about }), notes: [...origin, ...notesOf(schema)] }
  }
  throw invalidFile(hasSchema ? schemaFile : valuesFile, 'it has too many top-level fields for a form')
}

function notesOf({ secrets, unresolved, isCut }: ChartSchema): readonly string[] {
  const listed = (paths: ReadonlySet<string>, ...heading: readonly string[]): readonly string[] =>
    paths.size === 0 ? [] : [...heading, ...[...paths].map(path => `  ${path}`)]
  return [
    ...listed(
      secrets,
      'These password fields are not in the form, because inputs are stored in plain text. Use the',
      "chart's setting for an existing Secret, or add the field and pass a sealed output with --from:",
    ),
    ...listed(unresolved, 'These fields accept any value, because their $ref is remote or recursive:'),
    ...(isCut ? ['The full schema is too large for an offer. The deepest objects accept any field.'] : []),
  ]
}

/** Reads YAML as Helm does: version 1.1, where `yes` is true, but without dates and base-60 numbers. */
function readYamlMap(file: string): Schema {
  const text = withLineFeeds(readModuleFile(file))
  const space = findMisleadingSpace(text, Lexer)
  if (space !== undefined) throw invalidFile(`${file}:${space.line}`, space.message)
  const lineCounter = new LineCounter()
  const document = parseDocument(text, {
    schema: 'yaml-1.1',
    customTags: tags => [
      ...tags.filter(
        tag => typeof tag === 'string' || (tag.format !== 'TIME' && !/:(timestamp|binary)$/.test(tag.tag)),
      ),
      ...HELM_TAGS,
    ],
    uniqueKeys: false,
    logLevel: 'error',
    lineCounter,
  })
  // The parser's message may quote a password.
  const [error] = document.errors.filter(({ code }) => code !== 'MULTIPLE_DOCS')
  if (error !== undefined)
    throw invalidFile(`${file}:${lineCounter.linePos(error.pos[0]).line}`, `invalid YAML (${error.code})`)
  let value: unknown
  try {
    value = JSON.parse(JSON.stringify(document.toJS({ maxAliasCount: 10_000 }) ?? {}))
  } catch {
    throw invalidFile(file, 'it has an alias that is unknown, recursive or used too often')
  }
  if (isSchema(value)) return value
  throw invalidFile(file, 'expected a YAML map')
}

function schemaOfValue(name: string, value: unknown, depth: number): Schema {
  if (value === null) return {}
  if (Array.isArray(value)) return { type: 'array' }
  if (!isSchema(value)) return { type: typeof value }
  const fields = FREE_FORM.test(name) || depth === 0 ? [] : Object.entries(value)
  const properties = fields.map(([key, inner]) => [key, schemaOfValue(key, inner, depth - 1)])
  return { type: 'object', properties: Object.fromEntries(properties) }
}
