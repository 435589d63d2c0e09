import process from 'node:process'
import { pino } from 'pino'
import type { Logger } from '../logger.ts'
import { visibleText } from '../../text/printable-text.ts'
import { tryParseJson } from '../../text/try-parse-json.ts'
import { redactLogLine } from './redact-log-line.ts'

export type LogLevel = 'debug' | 'info' | 'warn' | 'error' | 'silent'

/** A logger whose level can change at runtime. The change also applies to its children. */
export interface LevelledLogger extends Logger {
  level: string
}

export interface PinoLoggerOptions {
  readonly level: LogLevel
  /** Writes human-readable lines instead of JSON. */
  readonly pretty: boolean
  /** The program name, logged as the `name` field. */
  readonly name: string
  /** Defaults to stderr, because stdout is reserved for command output. */
  readonly destination?: { write(line: string): void }
}

/** Creates a structured logger that writes one JSON line per event and redacts secrets. */
export function createPinoLogger(options: PinoLoggerOptions): LevelledLogger {
  const lines = options.destination ?? process.stderr
  const write = (line: string): void => {
    const redacted = redactLogLine(line)
    lines.write(options.pretty ? prettyLogLine(redacted) : redacted)
  }
  return pino({ name: options.name, level: options.level }, { write })
}

const LEVELS: Readonly<Record<number, string>> = { 20: 'debug', 30: 'info', 40: 'WARN', 50: 'ERROR' }
const FRAME_FIELDS = new Set(['level', 'time', 'msg', 'pid', 'hostname'])

/**
 * Formats a JSON log line as `12:30:01.123 info  message key=value …`, in UTC. Returns any other line unchanged, so
 * that nothing is hidden.
 */
function prettyLogLine(line: string): string {
  const record = parse(line)
  if (record === undefined) return line
  const time = typeof record.time === 'number' ? new Date(record.time).toISOString().slice(11, 23) : ''
  const level = (typeof record.level === 'number' && LEVELS[record.level]) || String(record.level)
  const fields = Object.entries(record)
    .filter(([name]) => !FRAME_FIELDS.has(name))
    .map(([name, value]) => ` ${name}=${isOneLine(value) ? value : JSON.stringify(value)}`)
  // Logs include text from processes, which must not control the terminal.
  return visibleText(`${time} ${level.padEnd(5)} ${String(record.msg ?? '')}${fields.join('')}\n`)
}

/** A value with a newline could forge a log line. */
function isOneLine(value: unknown): value is string {
  return typeof value === 'string' && !value.includes('\n')
}

function parse(line: string): Record<string, unknown> | undefined {
  const value = tryParseJson(line)
  return typeof value === 'object' && value !== null ? (value as Record<string, unknown>) : undefined
}
