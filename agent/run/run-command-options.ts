import type { LoadMode } from '../../actors/domain/report.ts'
import { constants } from 'node:os'
import { basename, extname, join, resolve } from 'node:path'
import type { Clock } from '../../runtime/lib/ports/clock.ts'
import { visibleText } from '../../runtime/lib/text/printable-text.ts'
import type { Random } from '../../runtime/lib/ports/random.ts'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import type { CborValue } from '../../actors/domain/canonical/cbor-value.ts'
import type { ResolvedSecrets } from '../sdk/resolved-secrets.ts'
import type { AllowedVariables } from './interpolate.ts'
import { isMetricName } from './metric-samples.ts'
import type { OutputMask } from './output-mask.ts'
import type { SignalSource } from './run-signals.ts'
import { type Entries, variableText } from './entries-as-environment.ts'
import { type EntriesFormat, renderEntries, renderInOrder } from './render-entries.ts'
import { type FileAccess, parseFileAccess } from './file-access.ts'
import { type FolderSpec, parseFolderSpec } from './folders/folder-spec.ts'
import { parseTemplateSpec, type TemplateSpec } from './templates/template-spec.ts'

/** The options of `konor run`. */
export interface RunCommandOptions {
  readonly group: string
  /** The executable and its arguments. */
  readonly command: readonly string[]
  /** `restart` (default), `signal:HUP` or `none`. */
  readonly onChange?: string
  /** Also write the entries to files: `PATH` in the format of its extension, or `KEY=PATH` for one entry verbatim. */
  readonly file?: string | readonly string[]
  /** Files with only some entries: `A,B=PATH`, in the format of the extension. */
  readonly fileKeys?: readonly string[]
  /** Liquid templates to render, each as `SOURCE=DEST`. */
  readonly template?: readonly string[]
  /** Folders to manage, each as `PREFIX=PATH`. */
  readonly folder?: readonly string[]
  /** What the other services of a services file write. */
  readonly otherFiles?: readonly FileSpec[] | undefined
  /** The octal mode of every file. */
  readonly fileMode?: string
  /** The owner of every file: `USER`, `USER:GROUP` or `:GROUP`. */
  readonly fileOwner?: string
  /** `report` (default) or `restore`: the response to a file that another writer changed. */
  readonly onDrift?: string
  /** Report lines such as `errorRate=0.002` that the command writes to the file in `KONOR_REPORT`. */
  readonly report?: boolean
  /** The window over which a change restarts the instances of the process, one at a time across all nodes. */
  readonly spreadMs?: number
  /** A shell command, such as `nginx -t`, that new values have to pass before they take effect. */
  readonly check?: string
  /** A shell command that makes the process load a change. Overrides `onChange`. */
  readonly reload?: string
  /** A shell command that has to pass after a change has taken effect. */
  readonly verify?: string
  /** A shell command or a loopback URL that is probed for the program's whole life. */
  readonly health?: string
  /** The loopback URL of the program's Prometheus metrics, from which its requests are counted. */
  readonly scrape?: string
  /** The counter to read there, instead of the known ones. */
  readonly scrapeMetric?: string
  /** The file from which the program's requests are counted, `-` for the command's output, or false for none. */
  readonly accessLog?: string | false
  /** The shape of its lines, such as `{status} {method} {path}`. Default: detected. */
  readonly accessLogFormat?: string
  /** With `-`: also read output that goes to a terminal, or for which no named pipe can be created. */
  readonly alwaysReadsOutput?: boolean
  /** `[HOST:]PORT[:PROGRAM_PORT]`: listen there, and relay to the program. */
  readonly port?: string
  /** The signal that stops the command, such as `QUIT`. Default: SIGTERM, or the signal that `konor run` received. */
  readonly stopSignal?: string
  /** Pass only the entries and essential variables (PATH, HOME, LANG, …) to the command. */
  readonly cleanEnvironment?: boolean
  /** Set to replace `${NAME}` in the variables. */
  readonly interpolation?: AllowedVariables | undefined
  /** Pass each entry only under its key, and not also in upper case. */
  readonly exactNames?: boolean | undefined
  /** Variables for the command and its hooks, even with `cleanEnvironment`. */
  readonly ownVariables?: Readonly<Record<string, string>>
  /** Set if the command reads the entries from the socket. It names who still gets them as variables. */
  readonly variablesOnlyFor?: 'hooks' | 'nobody' | undefined
  /** Called at a stop request, before the command is signaled, and when the command exits with code 0. */
  readonly onCleanEnd?: (how: 'stopped' | 'exited') => void
  /** Called instead if the stop request follows a crash. The agent may not know of that crash yet. */
  readonly onFailedEnd?: (reason: string) => void
  /** Set by `konor dev`, whose command may also read the socket. */
  readonly isDev?: boolean
  /** The arguments of `--resolve`: `vault` or `SCHEME=COMMAND`. */
  readonly resolve?: readonly string[]
  /** The prefixes of the references that may be resolved. Default: all references. */
  readonly allowSecret?: readonly string[]
  /** Replaces `VAULT_TOKEN` and `VAULT_TOKEN_FILE`. */
  readonly vaultTokenFile?: string
  /** The mask that several services share. `withSecrets` creates one if it is absent. */
  readonly outputMask?: OutputMask | undefined
  /** `withSecrets` derives this from `resolve`. */
  readonly secrets?: ResolvedSecrets
  /** Path of the agent's socket. Defaults to `KONOR_SOCKET`, then the standard path. */
  readonly socket?: string
  /** The process name reported to the agent. Defaults to the command's name. */
  readonly process?: string
  /** How long the command must run with new values before they count as applied. Default: 1,000. */
  readonly settleMs?: number
  /** How long the command may take to exit after the stop signal when a change restarts it. Default: 10,000. */
  readonly graceMs?: number
  /** How long to wait for the group's first revision. Default: 60,000. */
  readonly startTimeoutMs?: number
  readonly clock?: Clock
  readonly random?: Random
  readonly signals?: SignalSource
  readonly environment?: NodeJS.ProcessEnv
  /** Prints status lines for the user. Defaults to standard error. */
  readonly print?: (line: string) => void
}

/** Prints a status line to standard error. */
export function printRunNote(line: string): void {
  process.stderr.write(`konor run: ${visibleText(line)}\n`)
}

/** How values and changes reach the command, in addition to its environment. */
export interface Delivery {
  readonly files: readonly FileSpec[]
  readonly onChange: OnChange
  readonly stopSignal: NodeJS.Signals | undefined
}

/** Throws `KONOR_RUN_USAGE` for an invalid `--file`, `--on-change` or `--stop-signal`. */
export function deliveryOf(options: RunCommandOptions): Delivery {
  const { onChange = 'restart', reload, stopSignal } = options
  return {
    files: fileSpecsOf(options),
    onChange: reload === undefined ? parseOnChange(onChange) : { does: 'reload' },
    stopSignal: stopSignal === undefined ? undefined : parseStopSignal(stopSignal),
  }
}

/** A signal alone loads nothing, because a running program cannot get other variables. */
export function loadModeOf(
  { files, onChange }: Pick<Delivery, 'files' | 'onChange'>,
  verify: string | undefined,
): LoadMode {
  if (onChange.does === 'restart') return 'restart'
  if (files.length === 0 && onChange.does !== 'reload') return 'never'
  return verify === undefined ? 'unverified' : 'verified'
}

/** Returns the files, followed by the templates and the folders. Throws `KONOR_RUN_USAGE`. */
export function fileSpecsOf(options: Partial<RunCommandOptions>): FileSpec[] {
  const { file = [], template = [], folder = [], otherFiles = [], group = '', fileMode, fileOwner } = options
  checkOnDrift(options.onDrift)
  const access = parseFileAccess(fileMode, fileOwner)
  const specs = [
    ...[file].flat().map(parseFileSpec),
    ...(options.fileKeys ?? []).map(parseFileKeys),
    ...template.map(parseTemplateSpec),
    ...folder.map(text => parseFolderSpec(text, group)),
  ]
  const sources = specs.flatMap(spec => ('text' in spec ? [resolve(spec.template)] : []))
  const paths = specs.map(({ path }) => resolve(path))
  const clash = paths.find((path, at) => paths.indexOf(path) < at || sources.includes(path))
  if (clash !== undefined)
    throw new KonorError(
      'KONOR_RUN_USAGE',
      `${clash} is used twice: each file and template needs its own path`,
    )
  const otherPaths = [...paths, ...sources, ...otherFiles.map(({ path }) => resolve(path))]
  const within = (folder: string): string[] => otherPaths.filter(path => path.startsWith(join(folder, '/')))
  return specs.map(spec => ({ ...spec, access, ...('prefix' in spec && { otherPaths: within(spec.path) }) }))
}

/** Throws `KONOR_RUN_USAGE` for an invalid `--on-drift`. */
function checkOnDrift(text = 'report'): void {
  if (text !== 'report' && text !== 'restore')
    throw new KonorError('KONOR_RUN_USAGE', `--on-drift ${text}: expected report or restore`)
}

/** What `konor run` does with its command when the group changes. */
export type OnChange =
  | { readonly does: 'restart' }
  | { readonly does: 'signal'; readonly signal: NodeJS.Signals }
  | { readonly does: 'reload' }
  | { readonly does: 'nothing' }

/** Parses `restart`, `none`, `signal:HUP` or `signal:SIGHUP`. Throws `KONOR_RUN_USAGE`. */
export function parseOnChange(text: string): OnChange {
  if (text === 'restart') return { does: 'restart' }
  if (text === 'none') return { does: 'nothing' }
  const isSignal = text.startsWith('signal:')
  const signal = isSignal ? signalNamed(text.slice('signal:'.length)) : undefined
  if (signal !== undefined) return { does: 'signal', signal }
  // Do not echo the text, because a command line may contain a password.
  const advice = isSignal
    ? `${text} is not a known signal`
    : 'To run a command after each change, use --reload COMMAND'
  throw new KonorError(
    'KONOR_RUN_USAGE',
    `--on-change accepts restart, none or signal:NAME, such as signal:HUP. ${advice}`,
  )
}

const HAS_SCHEME = /^[a-z][a-z\d+.-]*:\/\//i
/** `URL` has already normalized other spellings of these addresses. */
export const LOOPBACK = /^(?:localhost|127\.\d+\.\d+\.\d+|\[::1\])$/

/** Returns the URL of `--health`, or undefined for a shell command. Throws `KONOR_RUN_USAGE`. */
export function healthUrlOf(text: string): URL | undefined {
  return HAS_SCHEME.test(text.trim()) ? loopbackUrlOf('--health', text) : undefined
}

/** Parses a flag's URL. Throws `KONOR_RUN_USAGE` unless it names this machine. */
export function loopbackUrlOf(flag: string, text: string): URL {
  const url = URL.canParse(text) ? new URL(text) : undefined
  if (url !== undefined && /^https?:$/.test(url.protocol) && LOOPBACK.test(url.hostname)) return url
  // Do not echo the URL, because it may contain a password.
  throw new KonorError(
    'KONOR_RUN_USAGE',
    `${flag} accepts only an http or https URL of this machine: localhost, 127.0.0.1 or [::1]`,
  )
}

function parseStopSignal(text: string): NodeJS.Signals {
  const signal = signalNamed(text)
  if (signal !== undefined && signal !== 'SIGSTOP') return signal
  throw new KonorError(
    'KONOR_RUN_USAGE',
    `--stop-signal ${text}: expected a signal that stops a program, such as TERM, INT or QUIT`,
  )
}

function signalNamed(text: string): NodeJS.Signals | undefined {
  const name = `SIG${text.toUpperCase().replace(/^SIG/, '')}`
  return Object.hasOwn(constants.signals, name) ? (name as NodeJS.Signals) : undefined
}

/** A file or folder that `konor run` writes. */
export type FileSpec = (EntriesFileSpec | TemplateSpec | FolderSpec) & { readonly access?: FileAccess }

const BASE64_PREFIX = 'base64:'

/** All entries or those of `keys` in a format, or one entry, verbatim or decoded from base64. */
type EntriesFileSpec =
  | { readonly path: string; readonly format: EntriesFormat; readonly keys?: readonly string[] }
  | { readonly path: string; readonly key: string; readonly isBase64?: true }

const FORMATS: Readonly<Record<string, EntriesFormat>> = {
  '.json': 'json',
  '.yaml': 'yaml',
  '.yml': 'yaml',
  '.env': 'env',
  '.toml': 'toml',
  '.properties': 'properties',
  '.ini': 'ini',
}

/**
 * Parses the argument of `--file`: `PATH`, whose extension selects the format, or `[base64:]KEY=PATH` for one entry.
 * Throws `KONOR_RUN_USAGE`.
 */
export function parseFileSpec(text: string): EntriesFileSpec {
  const at = text.indexOf('=')
  const key = text.slice(0, Math.max(0, at))
  const path = text.slice(at + 1)
  if (key !== '' && !isOnePath(key, path)) {
    if (path !== '' && key.startsWith(BASE64_PREFIX))
      return { key: key.slice(BASE64_PREFIX.length), path, isBase64: true }
    if (path !== '') return { key, path }
    throw new KonorError('KONOR_RUN_USAGE', `--file ${text}: specify a path after the =`)
  }
  return { path: text, format: formatOfFile(text) }
}

/** Parses the argument of `--file-keys`. Throws `KONOR_RUN_USAGE`. */
export function parseFileKeys(text: string): EntriesFileSpec {
  const [, keys, path = ''] = /^([^=]+)=(.+)$/.exec(text) ?? []
  const format = formatOf(path)
  if (keys !== undefined && format !== undefined) return { path, format, keys: keys.split(',') }
  throw new KonorError(
    'KONOR_RUN_USAGE',
    `--file-keys ${text}: specify A,B=PATH, with a name that ends with ${Object.keys(FORMATS).join(', ')}`,
  )
}

/** Whether `=` is part of a path, as in `data/env=prod/app.json`. In `rules/up.yml=up.yml`, it follows a key. */
function isOnePath(before: string, after: string): boolean {
  const isExplicit = (path: string): boolean => /^\.{0,2}\//.test(path)
  if (isExplicit(before)) return true
  return before.includes('/') && !isExplicit(after) && extname(before) === '' && formatOf(after) !== undefined
}

/** Returns the format for a path's extension. Throws `KONOR_RUN_USAGE` for an unknown one. */
export function formatOfFile(path: string): EntriesFormat {
  const format = formatOf(path)
  if (format !== undefined) return format
  throw new KonorError(
    'KONOR_RUN_USAGE',
    `--file ${path}: the name must end with ${Object.keys(FORMATS).join(', ')}. To write one entry verbatim, use KEY=PATH`,
  )
}

/** Returns the entries that a file with a format contains. A listed key may be missing, because a change removed it. */
export function entriesOfFile({ keys }: { readonly keys?: readonly string[] }, entries: Entries): Entries {
  if (keys === undefined) return entries
  return Object.fromEntries(Object.entries(entries).filter(([key]) => keys.includes(key)))
}

/** Renders a file's content. Throws `KONOR_SOCKET_KEY_UNKNOWN` if its entry is missing. */
export function renderFileSpec(file: EntriesFileSpec, entries: Entries): string | Buffer {
  if ('format' in file) return renderEntries(entriesOfFile(file, entries), file.format)
  const value: CborValue | undefined = Object.hasOwn(entries, file.key) ? entries[file.key] : undefined
  if (value === undefined)
    throw new KonorError(
      'KONOR_SOCKET_KEY_UNKNOWN',
      `cannot write ${file.path}: the group has no entry ${file.key}`,
    )
  if (file.isBase64) return bytesOf(value, file)
  const isTree = typeof value === 'object' && value !== null && !Array.isArray(value)
  const format = formatOf(file.path)
  // An empty file is not valid JSON.
  if (value === null && format === 'json') return 'null'
  // Render a map in the file's format. A string is already the file's content.
  return isTree && format !== undefined ? renderInOrder(value as Entries, format) : variableText(value)
}

/** Node skips invalid characters, so the bytes have to encode back to the same text. */
function bytesOf(value: CborValue, { key, path }: { key: string; path: string }): Buffer {
  const text = typeof value === 'string' ? value.replaceAll(/\s/g, '') : undefined
  const bytes = Buffer.from(text ?? '', 'base64')
  if (bytes.toString('base64') === text) return bytes
  throw new KonorError('KONOR_RUN_ENV_INVALID', `cannot write ${path}: the entry ${key} is not base64`)
}

/** Like `formatOfFile`, but returns undefined for an unknown extension. */
export function formatOf(path: string): EntriesFormat | undefined {
  // .env.local, .env.production
  if (basename(path).startsWith('.env.')) return 'env'
  return FORMATS[(extname(path) || basename(path)).toLowerCase()]
}

/** Returns the argument of `--scrape-metric`. Throws `KONOR_RUN_USAGE`. */
export function scrapeMetricOf({
  scrapeMetric,
}: {
  readonly scrapeMetric?: string | undefined
}): string | undefined {
  if (scrapeMetric === undefined || isMetricName(scrapeMetric)) return scrapeMetric
  throw new KonorError(
    'KONOR_RUN_USAGE',
    '--scrape-metric: expected a metric name without labels and of at most 256 characters, such as shop_responses_total',
  )
}

/** Returns the field of `hello` for a program whose hang `konor run` cannot see. A silent log may be an idle one. */
export function unprobedField(options: Pick<RunCommandOptions, 'port' | 'health' | 'scrape'>): {
  readonly unprobed?: true
} {
  return (options.port ?? options.health ?? options.scrape) === undefined ? { unprobed: true } : {}
}
