import { type BigIntStats, constants } from 'node:fs'
import { type FileHandle, open, stat } from 'node:fs/promises'
import { BYTES_PER_SECOND_MAX, LineSplitter, type LogLines, SAMPLE_BYTES } from './log-lines.ts'

/** This much is read again, to notice a file that was truncated and has already regained its size. */
const TAIL_BYTES = 256
/** A problem is reported after this many polls in a row, so that an ordinary rotation prints nothing. */
const PROBLEMS_BEFORE_NOTE = 3
/** A log is unreadable after this many polls in a row with a problem, and without a line from a rotated file. */
const UNREADABLE_AFTER_POLLS = 30

/** Follows a log file from its end, across rotation and truncation. */
export class FileLines implements LogLines {
  readonly #path: string
  readonly #warn: (problem: string) => void
  /** The newest file is last. A program writes to the rotated one until it reopens its log. */
  #files: OpenFile[] = []
  #problems = 0
  #failedPolls = 0

  constructor(path: string, warn: (problem: string) => void) {
    this.#path = path
    this.#warn = warn
  }

  get isUnreadable(): boolean {
    return this.#failedPolls >= UNREADABLE_AFTER_POLLS
  }

  async take(): Promise<readonly string[]> {
    const lines: string[] = []
    const problems: NodeJS.ErrnoException[] = []
    await this.#openNewest().catch(error => problems.push(error))
    for (const file of this.#files) await file.read(lines).catch(error => problems.push(error))
    if (this.#files.length > 2) await this.#files.shift()?.close()
    const [problem] = problems
    if (problem === undefined && this.#problems >= PROBLEMS_BEFORE_NOTE)
      this.#warn(`can now read ${this.#path}`)
    this.#failedPolls = problem === undefined || lines.length > 0 ? 0 : this.#failedPolls + 1
    this.#problems = problem === undefined ? 0 : this.#problems + 1
    if (problem !== undefined && this.#problems >= PROBLEMS_BEFORE_NOTE)
      this.#warn(`cannot read ${this.#path}, and keeps trying: ${problemText(problem)}`)
    return lines
  }

  async close(): Promise<void> {
    for (const file of this.#files.splice(0)) await file.close()
  }

  async #openNewest(): Promise<void> {
    // Opening a pipe or a device could disturb its real reader.
    const named = await stat(this.#path, { bigint: true })
    if (!named.isFile())
      throw new Error("it is not a regular file. For a command's output, use --access-log -")
    if (this.#files.some(({ id }) => id === idOf(named))) return
    const handle = await open(this.#path, constants.O_RDONLY | constants.O_NONBLOCK)
    this.#files.push(new OpenFile(handle, idOf(named), this.#files.length === 0 ? undefined : 0))
  }
}

class OpenFile {
  /** Undefined once it is closed, because a new file may then reuse the inode. */
  id: string | undefined
  readonly #handle: FileHandle
  readonly #splitter = new LineSplitter()
  /** Undefined starts at the end. */
  #offset: number | undefined
  /** The bytes before the offset. */
  #tail: Buffer = Buffer.alloc(0)

  constructor(handle: FileHandle, id: string, offset: number | undefined) {
    this.#handle = handle
    this.id = id
    this.#offset = offset
  }

  /** Reads to the end. It samples too many new bytes at even distances, so it never falls behind. */
  async read(lines: string[]): Promise<void> {
    if (this.id === undefined) return
    const { size, nlink } = await this.#handle.stat()
    if (this.#offset === undefined) return this.#skipTo(size)
    if (!this.#tail.equals(await this.#tailAt(this.#offset))) await this.#skipTo(0)
    const [start, newBytes] = [this.#offset, size - this.#offset]
    const samples = BYTES_PER_SECOND_MAX / SAMPLE_BYTES
    if (newBytes > BYTES_PER_SECOND_MAX)
      for (let sample = 1; sample <= samples; sample++) {
        await this.#skipTo(start + Math.floor((newBytes * sample) / samples) - SAMPLE_BYTES)
        await this.#split(this.#offset, SAMPLE_BYTES, lines)
      }
    else if (newBytes > 0) await this.#split(start, newBytes, lines)
    // An open handle would keep the disk space of a deleted file.
    else if (nlink === 0) await this.close()
  }

  async close(): Promise<void> {
    this.id = undefined
    await this.#handle.close()
  }

  async #split(offset: number, sizeBytes: number, lines: string[]): Promise<void> {
    const chunk = await this.#bytesAt(offset, sizeBytes)
    this.#splitter.split(chunk, lines)
    this.#offset = offset + chunk.length
    this.#tail = Buffer.concat([this.#tail, chunk.subarray(-TAIL_BYTES)]).subarray(-TAIL_BYTES)
  }

  async #skipTo(offset: number): Promise<void> {
    this.#tail = await this.#tailAt(offset)
    this.#offset = offset
    this.#splitter.skip(this.#tail)
  }

  #tailAt(offset: number): Promise<Buffer> {
    const sizeBytes = Math.min(offset, TAIL_BYTES)
    return this.#bytesAt(offset - sizeBytes, sizeBytes)
  }

  async #bytesAt(offset: number, sizeBytes: number): Promise<Buffer> {
    const { buffer, bytesRead } = await this.#handle.read(Buffer.allocUnsafe(sizeBytes), 0, sizeBytes, offset)
    return buffer.subarray(0, bytesRead)
  }
}

function idOf({ dev, ino }: BigIntStats): string {
  return `${dev} ${ino}`
}

function problemText({ code, message }: NodeJS.ErrnoException): string {
  return code === 'ENOENT' ? 'it does not exist' : code === 'EACCES' ? 'permission denied' : message
}
