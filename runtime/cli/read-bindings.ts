import { durationMs, parseDuration } from '../../actors/domain/duration.ts'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import { isName, isPath } from '../../actors/domain/names.ts'
import { type Binding, ORIGINAL_NAME_LENGTH_MAX, originalName } from '../../agent/kube-sync/copies.ts'
import { isEndpoint } from '../../agent/kube-sync/pod-scrape.ts'
import { isMetricName } from '../../agent/run/metric-samples.ts'
import { didYouMean } from '../core/manifest/nearest-name.ts'
import { isMap, isNode, isSeq, Lexer, LineCounter, parseDocument } from 'yaml'
import { readText, sizeOf } from './text-file.ts'
import { findMisleadingSpace } from '../lib/text/no-break-spaces.ts'
import { withLineFeeds } from '../lib/text/line-feeds.ts'

/** Each group takes one of the agent's 512 connections. */
const BINDINGS_MAX = 256
const FILE_BYTES_MAX = 256 * 1024
const REQUIRED = ['group', 'namespace', 'configMap']
const CANARY_FOR = { default: '2m', minMs: 1_000, maxMs: 86_400_000 }

type Field = readonly [expected: string, test: (text: string, node: unknown) => boolean]
type Fault = (at: unknown, message: string) => KonorError

const FIELDS = new Map<string, Field>([
  ['group', ['the name of a group', isName]],
  ['namespace', ['the name of a namespace', text => /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/.test(text)]],
  ['configMap', ['the name of the original ConfigMap', isOriginalName]],
  ['secret', ['the name of the original Secret', isOriginalName]],
  ['env', ['true or false', text => text === 'true' || text === 'false']],
  ['follow', ['the path of a ConfigSet, such as /shop/config', isPath]],
  [
    'canary',
    ['false, or a map such as { deployment: web, for: 2m }', (text, node) => isMap(node) || text === 'false'],
  ],
])

const CANARY_FIELDS = new Map<string, Field>([
  ['deployment', ['the name of a Deployment', text => /^[a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?$/.test(text)]],
  ['for', ['a duration from 1s to 24h', isCanaryTime]],
  ['scrape', ['a port and a path, such as 8080/metrics', isEndpoint]],
  ['metric', ['a metric name without labels, such as shop_responses_total', isMetricName]],
])

/** Parses the file of `konor kube-sync --bindings`. Throws `KONOR_CLI_CONFIG_INVALID` with the file and line. */
export function readBindings(file: string): readonly Binding[] {
  const lineCounter = new LineCounter()
  const fault = (at: unknown, message: string): KonorError => {
    const { line } = lineCounter.linePos(Number(isNode(at) ? at.range?.[0] : at) || 0)
    return new KonorError('KONOR_CLI_CONFIG_INVALID', `${file}:${line || 1}: ${message}`, {
      help: 'Correct the file. A binding looks like this: - { group: shop, namespace: shop, configMap: shop-config }',
    })
  }
  if (sizeOf(file) > FILE_BYTES_MAX) throw fault(0, `expected a file of at most ${FILE_BYTES_MAX / 1024} KiB`)
  const options = { schema: 'failsafe', lineCounter, prettyErrors: false, logLevel: 'error' } as const
  const text = withLineFeeds(readText(file, 'the bindings'))
  const { contents, errors } = parseDocument(text, options)
  const space = findMisleadingSpace(text, Lexer)
  if (space !== undefined) throw fault(space.offset, space.message)
  if (errors[0] !== undefined) throw fault(errors[0].pos[0], `invalid YAML: ${errors[0].message}`)
  if (!isSeq(contents) || contents.items.length === 0 || contents.items.length > BINDINGS_MAX)
    throw fault(contents, `expected a list of 1 to ${BINDINGS_MAX} bindings`)
  const bound = new Set<string>()
  return contents.items.map(item => {
    const fields = readFields(item, FIELDS, REQUIRED, fault)
    for (const kind of ['configMap', 'secret'].filter(name => name in fields)) {
      const object = `${kind} ${fields['namespace']}/${fields[kind]}`
      if (bound.has(object)) throw fault(item, `the ${object} is bound twice`)
      bound.add(object)
    }
    const { follow } = fields
    if (follow !== undefined && bound.has(follow))
      throw fault(item, `two bindings follow into ${follow}: give each ConfigMap its own ConfigSet`)
    if (follow !== undefined) bound.add(follow)
    const { canary: written, ...others } = fields
    const settings = isMap(item) && written !== 'false' ? readCanary(item.get('canary'), fault) : {}
    const { canary } = settings
    if (canary) {
      const object = `group ${fields['group']} has two canaries of ${fields['namespace']}/${canary.deployment}`
      if (bound.has(object)) throw fault(item, `${object}: one gets the values of all its bindings`)
      bound.add(object)
    }
    return { ...others, env: fields['env'] === 'true', ...settings } as Binding
  })
}

function readCanary(node: unknown, fault: Fault): Pick<Binding, 'canary' | 'defaultCanary'> {
  const fields = readFields(node, CANARY_FIELDS, [], fault)
  const { deployment, for: time = CANARY_FOR.default, ...scraping } = fields
  const settings = { forMs: durationMs(time), ...scraping }
  return deployment === undefined ? { defaultCanary: settings } : { canary: { deployment, ...settings } }
}

function readFields(
  node: unknown,
  known: ReadonlyMap<string, Field>,
  required: readonly string[],
  fault: Fault,
): Readonly<Record<string, string>> {
  const fields: Record<string, string> = {}
  for (const { key, value } of isMap(node) ? node.items : []) {
    const [name, text] = [String(key), String(value ?? '')]
    const [expected, test] = known.get(name) ?? []
    if (test === undefined)
      throw fault(key, `unknown field ${JSON.stringify(name.slice(0, 64))}${didYouMean(name, known.keys())}`)
    if (!test(text, value)) throw fault(key, `${name}: expected ${expected}`)
    fields[name] = text
  }
  const missing = required.find(name => fields[name] === undefined)
  if (missing !== undefined) throw fault(node, `expected the field "${missing}"`)
  return fields
}

function isCanaryTime(text: string): boolean {
  const timeMs = parseDuration(text) ?? 0
  return timeMs >= CANARY_FOR.minMs && timeMs <= CANARY_FOR.maxMs
}

function isOriginalName(text: string): boolean {
  const isValid = text.length <= ORIGINAL_NAME_LENGTH_MAX && /^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$/.test(text)
  return isValid && originalName(text) === text
}
