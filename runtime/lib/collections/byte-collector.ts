/**
 * Copies the chunks of a stream into one growing buffer. A list of chunks would cost an object for each chunk, so a
 * body that arrives in single bytes would take far more memory than its size. The caller limits the total size.
 */
export class ByteCollector {
  #buffer = Buffer.alloc(0)
  #sizeBytes = 0

  add(chunk: Uint8Array): void {
    const neededBytes = this.#sizeBytes + chunk.length
    if (neededBytes > this.#buffer.length) {
      const grown = Buffer.alloc(Math.max(neededBytes, 2 * this.#buffer.length))
      this.#buffer.copy(grown)
      this.#buffer = grown
    }
    this.#buffer.set(chunk, this.#sizeBytes)
    this.#sizeBytes = neededBytes
  }

  get bytes(): Buffer {
    return this.#buffer.subarray(0, this.#sizeBytes)
  }
}
