// Parses the file of `konor run --services`. Its fields are the flags of `konor run`, so a new flag needs no code here.
import { Command, CommanderError, type Option } from 'commander'
import { isMap, isNode, isScalar, isSeq, Lexer, LineCounter, type Pair, parseDocument } from 'yaml'
import { isKonorError, KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { didYouMean } from '../../core/manifest/nearest-name.ts'
import { readText, sizeOf } from '../text-file.ts'
import { findMisleadingSpace } from '../../lib/text/no-break-spaces.ts'
import { withLineFeeds } from '../../lib/text/line-feeds.ts'

export const SERVICES_MAX = 32
export const SERVICES_FILE_BYTES_MAX = 256 * 1024
const SERVICE_NAME = /^[A-Za-z0-9][\w.-]{0,62}$/

/** One service, in the form of a parsed `konor run` command line. */
export interface DeclaredService {
  readonly name: string
  /** The command and its arguments. Empty if the service has none. */
  readonly line: readonly string[]
  readonly flags: Command
  /** Returns an error that points to the field, or to the service if it has no such field. */
  fault(message: string, field?: string): KonorError
}

type ErrorAtNode = (node: unknown, message: string) => KonorError

/** `options` are the flags that a service accepts. Throws `KONOR_CLI_CONFIG_INVALID` with the file and line. */
export function readServices(file: string, options: readonly Option[]): DeclaredService[] {
  const lines = new LineCounter()
  const faultAt = (offset: number, message: string): KonorError =>
    new KonorError('KONOR_CLI_CONFIG_INVALID', `${file}:${lines.linePos(offset).line || 1}: ${message}`, {
      help: 'Correct the file. Nothing was started. `konor run --help` describes the fields.',
    })
  const fault: ErrorAtNode = (node, message) => faultAt((isNode(node) && node.range?.[0]) || 0, message)
  if (sizeOf(file) > SERVICES_FILE_BYTES_MAX)
    throw faultAt(0, `expected a file of at most ${SERVICES_FILE_BYTES_MAX / 1024} KiB`)
  const text = withLineFeeds(readText(file, 'the services'))
  // Every scalar stays text, as on a command line. A mode such as 0640 would otherwise become the number 640.
  const { contents, errors } = parseDocument(text, {
    schema: 'failsafe',
    lineCounter: lines,
    prettyErrors: false,
    logLevel: 'error',
  })
  const space = findMisleadingSpace(text, Lexer)
  if (space !== undefined) throw faultAt(space.offset, space.message)
  const [error] = errors
  if (error?.code === 'MULTIPLE_DOCS') throw faultAt(error.pos[0], 'expected one YAML document')
  if (error !== undefined) throw faultAt(error.pos[0], `invalid YAML: ${error.message}`)
  const top = isMap(contents) ? contents.items : []
  for (const { key } of top) mustBeKnown(key, ['services'], fault)
  const services = top[0]?.value
  if (!isMap(services) || services.items.length === 0)
    throw fault(contents, 'expected `services:` with a map from service names to their fields')
  const beyond = services.items[SERVICES_MAX]
  if (beyond !== undefined) throw fault(beyond.key, `expected at most ${SERVICES_MAX} services`)
  return services.items.map(service => readService(service, options, fault))
}

function readService({ key, value }: Pair, options: readonly Option[], inFile: ErrorAtNode): DeclaredService {
  const name = scalarText(key) ?? ''
  if (!SERVICE_NAME.test(name))
    throw inFile(key, 'expected a service name of at most 63 letters, digits, dots, dashes and underscores')
  const fault: ErrorAtNode = (node, message) => inFile(node, `service ${name}: ${message}`)
  if (!isMap(value)) throw fault(key, 'expected a map of fields, such as group and command')
  const flags = new Command().exitOverride().configureOutput({ outputError: () => {} })
  for (const option of options) flags.addOption(option)
  const keys = new Map<string | undefined, unknown>()
  let line: readonly string[] = []
  for (const field of value.items) {
    const fieldName = mustBeKnown(field.key, ['command', ...options.map(option => option.name())], fault)
    const refuse = (message: string): KonorError => fault(field.key, message)
    const option = options.find(one => one.name() === fieldName)
    keys.set(fieldName, field.key)
    if (option === undefined) line = commandOf(field.value, refuse)
    else setFlag(flags, option, field.value, refuse)
  }
  return { name, line, flags, fault: (message, field) => fault(keys.get(field) ?? key, message) }
}

function mustBeKnown(key: unknown, known: readonly string[], fault: ErrorAtNode): string {
  const name = scalarText(key) ?? ''
  if (known.includes(name)) return name
  const hint = didYouMean(name, known) || `: expected ${known.join(', ')}`
  throw fault(key, `unknown field ${JSON.stringify(name.slice(0, 64))}${hint}`)
}

function commandOf(node: unknown, refuse: (message: string) => KonorError): readonly string[] {
  const words = isSeq(node) ? scalarTexts(node.items) : undefined
  if (words?.[0]) return words
  throw refuse('command must be a list of the program and its arguments, such as [redis-server, redis.conf]')
}

function setFlag(flags: Command, option: Option, node: unknown, refuse: (text: string) => KonorError): void {
  const name = option.name()
  if (!option.required && (!option.optional || /^(?:true|false)$/.test(scalarText(node) ?? ''))) {
    if (scalarText(node) === 'true') flags.parseOptions([`--${name}`])
    else if (scalarText(node) !== 'false') throw refuse(`${name} must be true or false`)
    return
  }
  const values = scalarTexts(isSeq(node) ? node.items : [node])
  if (values === undefined) throw refuse(`${name} must be text. Quote a value that starts with {, [ or *`)
  if (values.includes('')) throw refuse(`${name} is empty`)
  try {
    flags.parseOptions(values.map(value => `--${name}=${value}`))
  } catch (thrown) {
    throw thrown instanceof CommanderError || isKonorError(thrown) ? refuse(thrown.message) : thrown
  }
  // Only a repeatable flag collects its values.
  if (isSeq(node) && values.length > 0 && !Array.isArray(flags.getOptionValue(option.attributeName())))
    throw refuse(`${name} takes one value, not a list`)
}

function scalarTexts(nodes: readonly unknown[]): string[] | undefined {
  const texts = nodes.flatMap(node => scalarText(node) ?? [])
  return texts.length === nodes.length ? texts : undefined
}

/** No argument or path can contain a zero byte. */
function scalarText(node: unknown): string | undefined {
  return isScalar(node) && typeof node.value === 'string' && !node.value.includes('\0')
    ? node.value
    : undefined
}
