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

/** How often the file is looked at. */
export const REPORT_FILE_LOOK_MS = 1_000
/** Newest bytes of one look that are read; what a program writes more in a second is left out. */
export const REPORT_FILE_BYTES_MAX = 64 * 1024
const LINE_LENGTH_MAX = 1_024
const LINE = /^\s*([^=\s]+)\s*=\s*(\S+)\s*$/

export interface ReportFileOptions {
  readonly clock: Clock
  readonly report: (metric: string, value: number) => void
  readonly warn: (message: string) => void
}

/**
 * A file that a program without the SDK writes its measurements to, a line such as `errorRate=0.002` each. It is
 * emptied as it is read, so that it neither grows nor minds whether the program appends or writes it anew.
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
    this.#wait()
  }

  /** From now on nothing counts: the program is between two revisions. */
  pause(): void {
    this.#paused = true
  }

  /** What is written from now on counts again. */
  resume(): void {
    this.#look()
    this.#rest = ''
    this.#paused = false
  }

  /** Reads what is left, and removes the file. */
  close(): void {
    this.#cancel()
    this.#look()
    rmSync(this.#folder, { recursive: true, force: true })
  }

  #wait(): void {
    this.#cancel = this.#options.clock.startTimer(REPORT_FILE_LOOK_MS, () => {
      this.#look()
      this.#wait()
    })
  }

  #look(): void {
    const lines = (this.#rest + this.#take()).split('\n')
    // A program may write in pieces: a line counts when it has ended.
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

  /** Takes the text out of the file. A program that removed it, or put something else there, has nothing to say. */
  #take(): string {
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
  // A program that does not append goes on where it was: before that the file is a hole, which reads as zeros.
  const isWhole = from === 0 || text.startsWith('\0')
  return (isWhole ? text : text.slice(text.indexOf('\n') + 1)).replaceAll('\0', '')
}
