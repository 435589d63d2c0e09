import { readdir, readFile } from 'node:fs/promises'
import { join, relative, sep } from 'node:path'
import { fileURLToPath } from 'node:url'
import { createHash } from 'node:crypto'
import { promisify } from 'node:util'
import { brotliCompress, constants, gzip } from 'node:zlib'

/** The files of the inspector by their names below its folder: `index.html`, `assets/index-4f2a.js`. */
export type PageFiles = ReadonlyMap<string, PageFile>

/** Where the build puts the inspector: beside the compiled programs. */
const INSPECTOR_FOLDER = fileURLToPath(new URL('../../../inspector/', import.meta.url))

/**
 * Reads the inspector as it was built; nothing where it was not. All of it is read at the start, so that no request
 * ever names a file to the disk. A file may have its compressed forms beside it, as `NAME.br` and `NAME.gz`.
 */
export async function readPageFiles(folder = INSPECTOR_FOLDER): Promise<PageFiles> {
  const bodies = new Map<string, Buffer>()
  for (const file of await filesIn(folder))
    bodies.set(relative(folder, file).replaceAll(sep, '/'), await readFile(file))
  const files = new Map<string, PageFile>()
  for (const [name, body] of bodies) {
    if (/\.(br|gz)$/.test(name)) continue
    const [br, gzip] = [bodies.get(`${name}.br`), bodies.get(`${name}.gz`)]
    const encoded = { ...(br === undefined ? {} : { br }), ...(gzip === undefined ? {} : { gzip }) }
    files.set(name, new PageFile(name, body, encoded))
  }
  return files
}

async function filesIn(folder: string): Promise<readonly string[]> {
  try {
    const entries = await readdir(folder, { recursive: true, withFileTypes: true })
    return entries
      .filter(entry => entry.isFile() && !entry.name.startsWith('.'))
      .map(entry => join(entry.parentPath, entry.name))
  } catch (thrown) {
    if ((thrown as NodeJS.ErrnoException).code === 'ENOENT') return []
    throw thrown
  }
}

export type Encoding = 'br' | 'gzip'

/** The encodings in the order of their worth. */
const ENCODINGS: readonly Encoding[] = ['br', 'gzip']

const TYPES: Readonly<Record<string, string>> = {
  css: 'text/css; charset=utf-8',
  html: 'text/html; charset=utf-8',
  ico: 'image/x-icon',
  js: 'text/javascript; charset=utf-8',
  json: 'application/json',
  map: 'application/json',
  png: 'image/png',
  svg: 'image/svg+xml',
  txt: 'text/plain; charset=utf-8',
  webmanifest: 'application/manifest+json',
  woff2: 'font/woff2',
}
/** These are compressed already. */
const DENSE = new Set(['png', 'woff2'])
/** Nearly as small as the best, in a tenth of the time. */
const BROTLI_QUALITY = 9

const compress: Readonly<Record<Encoding, (body: Buffer) => Promise<Buffer>>> = {
  br: body =>
    promisify(brotliCompress)(body, { params: { [constants.BROTLI_PARAM_QUALITY]: BROTLI_QUALITY } }),
  gzip: body => promisify(gzip)(body),
}

/** One file of the inspector, in memory. What the build did not compress is compressed once, when first wanted. */
export class PageFile {
  readonly type: string
  readonly body: Buffer
  /** Weak, since one tag stands for every encoding. */
  readonly entityTag: string
  readonly #encoded = new Map<Encoding, Promise<Buffer>>()
  readonly #isDense: boolean

  constructor(name: string, body: Buffer, encoded: Readonly<Partial<Record<Encoding, Buffer>>> = {}) {
    const extension = name.slice(name.lastIndexOf('.') + 1)
    this.type = TYPES[extension] ?? 'application/octet-stream'
    this.body = body
    this.entityTag = `W/"${createHash('sha256').update(body).digest('base64url').slice(0, 22)}"`
    this.#isDense = DENSE.has(extension)
    for (const encoding of ENCODINGS) {
      const bytes = encoded[encoding]
      if (bytes !== undefined) this.#encoded.set(encoding, Promise.resolve(bytes))
    }
  }

  /** The best encoding that an `Accept-Encoding` takes; undefined: as it is. */
  encodingFor(accepted: string | undefined): Encoding | undefined {
    if (this.#isDense || accepted === undefined) return undefined
    const names = new Set(
      accepted
        .toLowerCase()
        .split(',')
        .filter(part => !/;\s*q=0(\.0*)?\s*$/.test(part))
        .map(part => part.split(';', 1)[0]?.trim()),
    )
    return ENCODINGS.find(encoding => names.has(encoding))
  }

  encoded(encoding: Encoding): Promise<Buffer> {
    let bytes = this.#encoded.get(encoding)
    if (bytes === undefined) {
      bytes = compress[encoding](this.body)
      this.#encoded.set(encoding, bytes)
    }
    return bytes
  }
}
