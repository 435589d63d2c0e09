import { open } from 'node:fs/promises'
import type { AuditLine, AuditLog } from '../audit-log.ts'
import type { CancelTimer, Clock } from '../clock.ts'
import { isoTime } from '../../text/iso-time.ts'
import type { Logger } from '../logger.ts'

/** Maximum number of characters to buffer while the file cannot be written. Further lines are counted and dropped. */
export const BUFFERED_LENGTH_MAX = 16 * 1024 * 1024
const RETRY_MS = 1_000
const FILE_MODE = 0o600

/**
 * Appends JSON lines to a file. The file is opened for each batch, so log rotation needs no signal. A failure never
 * reaches the caller: the lines wait, and the write is retried.
 */
export class AuditFile implements AuditLog {
  readonly #path: string
  readonly #clock: Clock
  readonly #logger: Logger
  /** Lines that are not written yet. */
  #text = ''
  #dropped = 0
  /** The remainder of a batch after a partial write. */
  #unwritten = Buffer.alloc(0)
  #writing: Promise<void> | undefined
  #cancelRetry: CancelTimer | undefined
  #isFailing = false

  private constructor(path: string, clock: Clock, logger: Logger) {
    this.#path = path
    this.#clock = clock
    this.#logger = logger
  }

  /** Creates the file, or restricts an existing one to its owner. Throws if the file cannot be written. */
  static async open(path: string, clock: Clock, logger: Logger): Promise<AuditFile> {
    const file = await open(path, 'a', FILE_MODE)
    try {
      if ((await file.stat()).isFile()) await file.chmod(FILE_MODE)
    } finally {
      await file.close()
    }
    return new AuditFile(path, clock, logger)
  }

  write(wallMs: number, line: AuditLine): void {
    if (this.#text.length >= BUFFERED_LENGTH_MAX) this.#dropped++
    else this.#text += lineText(wallMs, line)
    if (this.#cancelRetry === undefined) void this.flush()
  }

  /** Resolves when all lines are written, or when an attempt has failed. */
  flush(): Promise<void> {
    this.#cancelRetry?.()
    this.#cancelRetry = undefined
    return (this.#writing ??= this.#drain())
  }

  async close(): Promise<void> {
    await this.flush()
    this.#cancelRetry?.()
    if (this.#isFailing) this.#logger.error({ file: this.#path }, 'audit log lines were lost at shutdown')
  }

  async #drain(): Promise<void> {
    try {
      do await this.#append()
      while (this.#text !== '' || this.#unwritten.length > 0)
      if (this.#isFailing) this.#logger.info({ file: this.#path }, 'audit log is writable again')
      this.#isFailing = false
    } catch (err) {
      if (!this.#isFailing)
        this.#logger.error({ err, file: this.#path }, 'cannot write the audit log; retrying')
      this.#isFailing = true
      this.#cancelRetry = this.#clock.startTimer(RETRY_MS, () => void this.flush())
    }
    this.#writing = undefined
  }

  async #append(): Promise<void> {
    const file = await open(this.#path, 'a', FILE_MODE)
    try {
      if (this.#unwritten.length === 0) this.#unwritten = this.#takeBatch()
      const { bytesWritten } = await file.write(this.#unwritten)
      this.#unwritten = this.#unwritten.subarray(bytesWritten)
    } finally {
      await file.close()
    }
  }

  #takeBatch() {
    const gap =
      this.#dropped === 0 ? '' : lineText(this.#clock.wallMs(), { type: 'gap', lines: this.#dropped })
    const batch = Buffer.from(this.#text + gap)
    this.#text = ''
    this.#dropped = 0
    return batch
  }
}

function lineText(wallMs: number, line: object): string {
  return `${JSON.stringify({ at: isoTime(wallMs), ...line })}\n`
}
