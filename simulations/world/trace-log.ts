import type { Logger } from '../../runtime/lib/ports/logger.ts'
import type { Program } from './program.ts'

/** Number of recent lines that a trace retains. */
const TRACE_LINES_MAX = 20_000

export interface TraceLine {
  readonly atMs: number
  readonly who: string
  /** In the past tense, so that it also reads correctly for several subjects. */
  readonly what: string
  /** `turn` marks a key event, which lines are never merged across. `log` is a program's log output. */
  readonly kind?: 'turn' | 'log'
}

/** The human-readable trace of a run. It records notable events, not every message. */
export class TraceLog {
  #lines: TraceLine[] = []

  add(line: TraceLine): void {
    this.#lines.push(line)
    if (this.#lines.length > TRACE_LINES_MAX * 2) this.#lines = this.#lines.slice(-TRACE_LINES_MAX)
  }

  get lines(): readonly TraceLine[] {
    return this.#lines
  }
}

/** Returns a logger that adds only a program's warnings and errors to the trace, to keep it readable. */
export function createTraceLogger(program: Pick<Program, 'name' | 'machine' | 'isAlive'>): Logger {
  const { world } = program.machine
  const logAt = (level: string) => (fields: object, message: string) => {
    if (program.isAlive) world.record(program.name, `${level}: ${message}${formatFields(fields)}`, 'log')
  }
  const logger: Logger = {
    debug() {},
    info: fields => program.isAlive && world.onInfo(program, fields),
    warn: logAt('warned'),
    error: logAt('failed'),
    child: () => logger,
  }
  return logger
}

function formatFields(fields: object): string {
  const texts = Object.entries(fields)
    .filter(([, value]) => value !== undefined)
    .map(([name, value]) => `${name}=${valueText(value)}`)
  return texts.length === 0 ? '' : ` (${texts.join(' ')})`
}

function valueText(value: unknown): string {
  if (value instanceof Error)
    return 'code' in value ? `${String(value.code)}: ${value.message}` : value.message
  return typeof value === 'string' ? value : (JSON.stringify(value) ?? 'undefined')
}
