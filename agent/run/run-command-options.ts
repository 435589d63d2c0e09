import { constants } from 'node:os'
import { basename, extname } from 'node:path'
import type { Clock } from '../../runtime/lib/ports/clock.ts'
import { visibleText } from '../../runtime/lib/ports/printable-text.ts'
import type { Random } from '../../runtime/lib/ports/random.ts'
import { KonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import type { CborValue } from '../../actors/vocabulary/canonical/cbor-value.ts'
import type { SignalSource } from './run-signals.ts'
import { type Entries, variableText } from './entries-as-environment.ts'
import { type EntriesFormat, renderEntries, renderInOrder } from './render-entries.ts'

/** What `konor run` is told. */
export interface RunCommandOptions {
  readonly group: string
  /** The program and its arguments. */
  readonly command: readonly string[]
  /** `restart` (default), `signal:HUP` or `none`. */
  readonly onChange?: string
  /** Also write the entries here: `PATH` by its extension, or one entry as it is with `KEY=PATH`. */
  readonly file?: string | readonly string[]
  /** Give the command a file, named in `KONOR_REPORT`, for lines such as `errorRate=0.002`, and report them. */
  readonly report?: boolean
  /** A change restarts the copies of the program, here and on other nodes, one after the other within this time. */
  readonly spreadMs?: number
  /** A shell command, such as `nginx -t`, that new values have to pass before they take effect. */
  readonly check?: string
  /** A shell command that makes the program load a change. It takes the place of `onChange`. */
  readonly reload?: string
  /** A shell command that has to pass after a change has taken effect. */
  readonly verify?: string
  /** The signal that stops the command, such as `QUIT`. Default: SIGTERM, or the signal that `konor run` received. */
  readonly stopSignal?: string
  /** Give the command the entries and what every program needs (PATH, HOME, LANG, …), nothing else of ours. */
  readonly cleanEnvironment?: boolean
  /** Path of the agent's socket; default `KONOR_SOCKET`, then the usual place. */
  readonly socket?: string
  /** What the agent calls this program; default the name of the command. */
  readonly process?: string
  /** How long the command must live with new values until they count as applied; default 1,000. */
  readonly settleMs?: number
  /** How long a command may take to end after the stop signal when a change replaces it; default 10,000. */
  readonly graceMs?: number
  /** How long to wait for the first revision of the group; default 60,000. */
  readonly startTimeoutMs?: number
  readonly clock?: Clock
  readonly random?: Random
  readonly signals?: SignalSource
  readonly environment?: NodeJS.ProcessEnv
  /** Lines for the person at the terminal; default standard error. */
  readonly say?: (line: string) => void
}

/** The default of `say`. */
export function printRunNote(line: string): void {
  process.stderr.write(`konor run: ${visibleText(line)}\n`)
}

/** How values reach the command besides its environment, and how a change does. */
export interface Delivery {
  readonly files: readonly GivenFile[]
  readonly onChange: OnChange
  readonly stopSignal: NodeJS.Signals | undefined
}

/** Throws `KONOR_RUN_USAGE` for an invalid `--file`, `--on-change` or `--stop-signal`. */
export function deliveryOf({
  file = [],
  onChange = 'restart',
  reload,
  stopSignal,
}: RunCommandOptions): Delivery {
  return {
    files: [file].flat().map(parseGivenFile),
    onChange: reload === undefined ? parseOnChange(onChange) : { does: 'reload' },
    stopSignal: stopSignal === undefined ? undefined : parseStopSignal(stopSignal),
  }
}

/** What `konor run` does with its command when the group changes. */
export type OnChange =
  | { readonly does: 'restart' }
  | { readonly does: 'signal'; readonly signal: NodeJS.Signals }
  | { readonly does: 'reload' }
  | { readonly does: 'nothing' }

/** Reads `restart`, `none` or `signal:HUP` (or `signal:SIGHUP`). Throws `KONOR_RUN_USAGE`. */
export function parseOnChange(text: string): OnChange {
  if (text === 'restart') return { does: 'restart' }
  if (text === 'none') return { does: 'nothing' }
  const isSignal = text.startsWith('signal:')
  const signal = isSignal ? signalNamed(text.slice('signal:'.length)) : undefined
  if (signal !== undefined) return { does: 'signal', signal }
  // The text is not repeated: a command line may contain a password.
  const advice = isSignal
    ? `${text} is not a known signal`
    : 'To run a command after each change, use --reload COMMAND'
  throw new KonorError(
    'KONOR_RUN_USAGE',
    `--on-change accepts restart, none or signal:NAME, such as signal:HUP. ${advice}`,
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

/** A file that `konor run` writes: with all entries in a format, or with one entry as it is. */
export type GivenFile =
  | { readonly path: string; readonly format: EntriesFormat }
  | { readonly path: string; readonly key: string }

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
 * Reads what stands after `--file`: `PATH`, whose extension chooses the format, or `KEY=PATH` for one entry. Throws
 * `KONOR_RUN_USAGE`.
 */
export function parseGivenFile(text: string): GivenFile {
  const at = text.indexOf('=')
  const key = text.slice(0, Math.max(0, at))
  if (key !== '' && !key.includes('/')) {
    if (at + 1 < text.length) return { key, path: text.slice(at + 1) }
    throw new KonorError('KONOR_RUN_USAGE', `--file ${text}: specify a path after the =`)
  }
  return { path: text, format: formatOfFile(text) }
}

/** The format that a path asks for. Throws `KONOR_RUN_USAGE` for another extension. */
export function formatOfFile(path: string): EntriesFormat {
  const format = formatOf(path)
  if (format !== undefined) return format
  throw new KonorError(
    'KONOR_RUN_USAGE',
    `--file ${path}: the name must end with ${Object.keys(FORMATS).join(', ')}. To write one entry verbatim, use KEY=PATH`,
  )
}

/** The text of a file. Throws `KONOR_SOCKET_KEY_UNKNOWN` when the entry that it is to hold is not there. */
export function textOfGivenFile(file: GivenFile, entries: Entries): string {
  if ('format' in file) return renderEntries(entries, file.format)
  const value: CborValue | undefined = Object.hasOwn(entries, file.key) ? entries[file.key] : undefined
  if (value === undefined)
    throw new KonorError(
      'KONOR_SOCKET_KEY_UNKNOWN',
      `cannot write ${file.path}: the group has no entry ${file.key}`,
    )
  const isTree = typeof value === 'object' && value !== null && !Array.isArray(value)
  const format = formatOf(file.path)
  // A map is written as the program reads it; text is what somebody wrote for this very file.
  return isTree && format !== undefined ? renderInOrder(value as Entries, format) : variableText(value)
}

function formatOf(path: string): EntriesFormat | undefined {
  // .env.local, .env.production
  if (basename(path).startsWith('.env.')) return 'env'
  return FORMATS[(extname(path) || basename(path)).toLowerCase()]
}
