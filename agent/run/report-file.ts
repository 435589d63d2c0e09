import {
  closeSync,
  fstatSync,
  ftruncateSync,
  mkdtempSync,
  openSync,
  readSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { CancelTimer, Clock } from '../../runtime/lib/ports/clock.ts'

/** Poll interval for the report file. */
export const REPORT_FILE_POLL_MS = 1_000
/** Each poll reads at most this many of the newest bytes and drops the rest. */
export const REPORT_FILE_BYTES_MAX = 64 * 1024
const LINE_LENGTH_MAX = 1_024
const LINE = /^\s*([^=\s]+)\s*=\s*(\S+)\s*$/

export interface ReportFileOptions {
  readonly clock: Clock
  readonly report: (metric: string, value: number) => void
  readonly warn: (message: string) => void
}

/**
 * A file to which a process without the SDK writes measurements, one per line, such as `errorRate=0.002`. Each read
 * truncates it, so it does not grow and the process may either append or overwrite.
 */
export class ReportFile {
  readonly path: string
  readonly #folder: string
  readonly #options: ReportFileOptions
  #cancel: CancelTimer = () => undefined
  #rest = ''
  #paused = false
  #hasWarned = false

  constructor(options: ReportFileOptions) {
    this.#options = options
    this.#folder = mkdtempSync(join(tmpdir(), 'konor-report-'))
    this.path = join(this.#folder, 'measurements')
    writeFileSync(this.path, '', { mode: 0o600 })
    this.#schedulePoll()
  }

  /** Discards measurements while the process is between two revisions. */
  pause(): void {
    this.#paused = true
  }

  /** Accepts measurements that are written from now on. */
  resume(): void {
    this.#poll()
    this.#rest = ''
    this.#paused = false
  }

  /** Reads the remaining lines and removes the file. */
  close(): void {
    this.#cancel()
    this.#poll()
    rmSync(this.#folder, { recursive: true, force: true })
  }

  #schedulePoll(): void {
    this.#cancel = this.#options.clock.startTimer(REPORT_FILE_POLL_MS, () => {
      this.#poll()
      this.#schedulePoll()
    })
  }

  #poll(): void {
    const lines = (this.#rest + this.#drain()).split('\n')
    // A process may write a partial line, so only complete lines count.
    this.#rest = (lines.pop() ?? '').slice(0, LINE_LENGTH_MAX)
    if (this.#paused) return
    for (const line of lines) if (line.trim() !== '') this.#report(line)
  }

  #report(line: string): void {
    const [, metric, value] = LINE.exec(line) ?? []
    if (metric !== undefined && value !== undefined) return this.#options.report(metric, Number(value))
    if (!this.#hasWarned)
      this.#options.warn(`expected a line such as errorRate=0.002 in KONOR_REPORT, got ${line.slice(0, 80)}`)
    this.#hasWarned = true
  }

  /** Reads and truncates the file. Returns an empty string if the process removed or replaced it. */
  #drain(): string {
    try {
      const file = openSync(this.path, 'r+')
      try {
        return takeText(file)
      } finally {
        closeSync(file)
      }
    } catch {
      return ''
    }
  }
}

function takeText(file: number): string {
  const { size } = fstatSync(file)
  if (size === 0) return ''
  const from = Math.max(0, size - REPORT_FILE_BYTES_MAX)
  const bytes = Buffer.alloc(size - from)
  const read = readSync(file, bytes, 0, bytes.length, from)
  ftruncateSync(file)
  const text = bytes.subarray(0, read).toString('utf8')
  // A process that does not append continues at its old offset. The hole before it reads as zeros.
  const isWhole = from === 0 || text.startsWith('\0')
  return (isWhole ? text : text.slice(text.indexOf('\n') + 1)).replaceAll('\0', '')
}

/** On a read-only disk the process still runs, with a warning that it has no report file. */
export function openReportFile(options: ReportFileOptions): ReportFile | undefined {
  try {
    return new ReportFile(options)
  } catch (cause) {
    options.warn(`KONOR_REPORT is unavailable: ${String(cause)}. Set TMPDIR to a writable directory`)
    return undefined
  }
}
