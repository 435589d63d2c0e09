// Reads a large body of named files with little garbage. As one string, a repository and its files would each reach
// the old generation with every merge, and every few merges would pay for a full garbage collection.

import { isUtf8 } from 'node:buffer'
import { SUBMITTED_DOCUMENTS_MAX } from '../../core/manifest/manifest-bounds.ts'

const START = Buffer.from('{"sources":[')
const END = Buffer.from(']}')
/** A JSON string cannot contain this, because of the quotes. */
const BETWEEN_FILES = Buffer.from('},{"file":"')

export class SourcesReader {
  readonly #parse: (json: string) => unknown
  /** The texts of the previous body, by file name. */
  #texts = new Map<unknown, unknown>()

  constructor(parse: (json: string) => unknown) {
    this.#parse = parse
  }

  /**
   * Parses one file at a time. An unchanged file gets the string that the previous body had. Returns undefined if the
   * body is invalid, or if its layout differs from that of `JSON.stringify`. The caller then parses it as a whole.
   */
  read(body: Buffer): { readonly sources: readonly unknown[] } | undefined {
    const isFramed = body.subarray(0, START.length).equals(START) && body.subarray(-END.length).equals(END)
    if (!isFramed || !isUtf8(body)) return undefined
    const texts = new Map<unknown, unknown>()
    try {
      const sources = splitFiles(body.subarray(START.length, -END.length)).map(bytes => {
        const source = this.#parse(bytes.toString()) as { readonly file?: unknown; text?: unknown }
        const known = this.#texts.get(source.file)
        if (known !== undefined && known === source.text) source.text = known
        texts.set(source.file, source.text)
        return source
      })
      this.#texts = texts
      return { sources }
    } catch {
      return undefined
    }
  }
}

/** Stops early in a body with countless files. The last part is then invalid JSON. */
function splitFiles(bytes: Buffer): Buffer[] {
  const files: Buffer[] = []
  let start = 0
  while (files.length < SUBMITTED_DOCUMENTS_MAX) {
    const end = bytes.indexOf(BETWEEN_FILES, start)
    if (end < 0) break
    files.push(bytes.subarray(start, end + '}'.length))
    start = end + '},'.length
  }
  return [...files, bytes.subarray(start)]
}
