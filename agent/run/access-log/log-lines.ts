export const LINE_BYTES_MAX = 16_384
/** A faster log is sampled, in runs of `SAMPLE_BYTES`. */
export const BYTES_PER_SECOND_MAX = 2 ** 20
export const SAMPLE_BYTES = 2 ** 17

const NEWLINE = 0x0a

/** A log that is being followed. */
export interface LogLines {
  readonly isUnreadable?: boolean
  /** Returns the complete lines since the last call. Calls must not overlap. */
  take(): Promise<readonly string[]>
  close(): Promise<void>
}

/** Splits one stream into lines. It never returns a part of a line, which might begin inside a client's text. */
export class LineSplitter {
  readonly #partial = Buffer.alloc(LINE_BYTES_MAX)
  /** The length of the current line so far. It is infinite if the line's start was skipped. */
  #sizeBytes = 0

  /** Appends the lines that the chunk completes. */
  split(chunk: Buffer, lines: string[]): void {
    let start = 0
    for (let end; (end = chunk.indexOf(NEWLINE, start)) >= 0; start = end + 1) {
      if (this.#sizeBytes > 0) {
        this.#keep(chunk.subarray(start, end))
        if (this.#sizeBytes <= LINE_BYTES_MAX) lines.push(this.#partial.toString('utf8', 0, this.#sizeBytes))
        this.#sizeBytes = 0
      } else if (end > start && end - start <= LINE_BYTES_MAX) lines.push(chunk.toString('utf8', start, end))
    }
    if (start < chunk.length) this.#keep(chunk.subarray(start))
  }

  /** Continues after unread bytes that end with `last`. It is empty at the start of a stream. */
  skip(last: Buffer): void {
    this.#sizeBytes = (last.at(-1) ?? NEWLINE) === NEWLINE ? 0 : Infinity
  }

  #keep(part: Buffer): void {
    if (this.#sizeBytes + part.length <= LINE_BYTES_MAX) part.copy(this.#partial, this.#sizeBytes)
    this.#sizeBytes += part.length
  }
}
