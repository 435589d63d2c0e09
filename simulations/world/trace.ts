/** Number of events between marks. It is the resolution for locating where two runs diverge. */
const EVENTS_PER_MARK = 1_024

/**
 * An order-sensitive hash of all events in a run. Two runs of one seed must produce the same hash. It uses two 32-bit
 * multiply-xor lanes based on FNV-1a, for speed, and is not cryptographic.
 */
export class Trace {
  #high = 0x811c9dc5
  #low = 0x9e3779b9
  #events = 0
  readonly #marks: string[] = []
  readonly #float = new Float64Array(1)
  readonly #words = new Uint32Array(this.#float.buffer)

  /** Number of recorded events. */
  get events(): number {
    return this.#events
  }

  /** The hash of all events so far, as 16 hex digits. */
  get hash(): string {
    return hex(this.#high) + hex(this.#low)
  }

  /** The hash after every 1,024 events. */
  get marks(): readonly string[] {
    return this.#marks
  }

  /** Records an event's time, type, source and payload. */
  record(atMs: number, what: string, who: string, carried?: Uint8Array): void {
    this.#float[0] = atMs
    this.#mix(this.#words[0] ?? 0)
    this.#mix(this.#words[1] ?? 0)
    this.#mixText(what)
    this.#mixText(who)
    if (carried !== undefined) this.#mixBytes(carried)
    if (++this.#events % EVENTS_PER_MARK === 0) this.#marks.push(this.hash)
  }

  #mixText(text: string): void {
    for (let index = 0; index < text.length; index++) this.#mix(text.charCodeAt(index))
    this.#mix(0x100)
  }

  /** Hashes a short message fully. A long message contains a digest, so its length and a sample suffice. */
  #mixBytes(bytes: Uint8Array): void {
    this.#mix(bytes.length)
    const stride = bytes.length <= 256 ? 1 : Math.floor(bytes.length / 128)
    for (let index = 0; index < bytes.length; index += stride) this.#mix(bytes[index] ?? 0)
  }

  #mix(word: number): void {
    this.#high = Math.imul(this.#high ^ word, 0x01000193)
    this.#low = Math.imul(this.#low ^ word ^ (this.#high >>> 15), 0x85ebca6b)
  }
}

function hex(word: number): string {
  return (word >>> 0).toString(16).padStart(8, '0')
}
