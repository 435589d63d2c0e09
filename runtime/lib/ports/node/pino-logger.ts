import { pino } from 'pino'
import type { Logger } from '../logger.ts'
import { visibleText } from '../printable-text.ts'

export type LogLevel = 'debug' | 'info' | 'warn' | 'error' | 'silent'

/** A logger whose level can be changed, with that of its children. */
export interface LevelledLogger extends Logger {
  level: string
}

export interface PinoLoggerOptions {
  readonly level: LogLevel
  /** Lines for a person at a terminal instead of JSON. */
  readonly pretty: boolean
  /** The program, as the field `name`. */
  readonly name: string
  /**
   * Where lines go; standard error when absent, because standard output belongs to the answer of a command.
   */
  readonly destination?: { write(line: string): void }
}

/** Names whose values are never logged, at the top of a record or up to three levels below. */
const SECRET_NAMES = [
  'secret',
  'secretKey',
  'privateKey',
  'token',
  'password',
  'passphrase',
  'apiKey',
  'authorization',
  'cookie',
  'credentials',
  'values',
  '["api-key"]',
  '["x-api-key"]',
  '["webhook-secret"]',
]

/**
 * Structured logs: one JSON line an event, written at once so that a crash loses none. Secrets are censored.
 */
export function createPinoLogger(options: PinoLoggerOptions): LevelledLogger {
  const lines = options.destination ?? pino.destination({ dest: 2, sync: true })
  const destination = options.pretty
    ? { write: (line: string) => void lines.write(prettyLogLine(line)) }
    : { write: (line: string) => void lines.write(line) }
  return pino(
    {
      name: options.name,
      level: options.level,
      redact: { paths: SECRET_NAMES.flatMap(atEveryDepth), censor: '[redacted]' },
    },
    destination,
  )
}

function atEveryDepth(name: string): string[] {
  const joint = name.startsWith('[') ? '' : '.'
  return [name, `*${joint}${name}`, `*.*${joint}${name}`, `*.*.*${joint}${name}`]
}

const LEVELS: Readonly<Record<number, string>> = { 20: 'debug', 30: 'info', 40: 'WARN', 50: 'ERROR' }
const FRAME_FIELDS = new Set(['level', 'time', 'msg', 'pid', 'hostname'])

/**
 * One JSON log line as a person reads it: `12:30:01.123 info  message key=value …`, in UTC. A line that is
 * not such JSON is given as it stands, so that nothing is hidden.
 */
function prettyLogLine(line: string): string {
  const record = parse(line)
  if (record === undefined) return line
  const time = typeof record.time === 'number' ? new Date(record.time).toISOString().slice(11, 23) : ''
  const level = (typeof record.level === 'number' && LEVELS[record.level]) || String(record.level)
  const fields = Object.entries(record)
    .filter(([name]) => !FRAME_FIELDS.has(name))
    .map(([name, value]) => ` ${name}=${isOneLine(value) ? value : JSON.stringify(value)}`)
  // Reasons of processes stand in logs too, and must not steer the terminal.
  return visibleText(`${time} ${level.padEnd(5)} ${String(record.msg ?? '')}${fields.join('')}\n`)
}

/** Text with a line break in it could pass for a line of the log. */
function isOneLine(value: unknown): value is string {
  return typeof value === 'string' && !value.includes('\n')
}

function parse(line: string): Record<string, unknown> | undefined {
  try {
    const value: unknown = JSON.parse(line)
    return typeof value === 'object' && value !== null ? (value as Record<string, unknown>) : undefined
  } catch {
    return undefined
  }
}
