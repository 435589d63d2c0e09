import { readdir, readFile } from 'node:fs/promises'
import { join, relative, sep } from 'node:path'
import { fileURLToPath } from 'node:url'
import { createHash } from 'node:crypto'
import { promisify } from 'node:util'
import { brotliCompress, constants, gzip } from 'node:zlib'

/** The inspector's files by relative path, such as `index.html` or `assets/index-4f2a.js`. */
export type PageFiles = ReadonlyMap<string, PageFile>

/** The inspector's build output, next to the compiled code. */
const INSPECTOR_FOLDER = fileURLToPath(new URL('../../../inspector/', import.meta.url))

/**
 * Reads the built inspector, or returns no files if it is not built. Loads everything at startup, so that no request
 * path reaches the file system. Uses precompressed `NAME.br` and `NAME.gz` files if present.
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

/** In order of preference. */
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
/** File types that are already compressed. */
const PRECOMPRESSED = new Set(['png', 'woff2'])
/** Nearly as small as the maximum quality, in a tenth of the time. */
const BROTLI_QUALITY = 9

const compress: Readonly<Record<Encoding, (body: Buffer) => Promise<Buffer>>> = {
  br: body =>
    promisify(brotliCompress)(body, { params: { [constants.BROTLI_PARAM_QUALITY]: BROTLI_QUALITY } }),
  gzip: body => promisify(gzip)(body),
}

/** One inspector file, in memory. Encodings that the build lacks are compressed once, on first use. */
export class PageFile {
  readonly type: string
  readonly body: Buffer
  /** A weak ETag, because all encodings share it. */
  readonly entityTag: string
  readonly #encoded = new Map<Encoding, Promise<Buffer>>()
  readonly #isPrecompressed: boolean

  constructor(name: string, body: Buffer, encoded: Readonly<Partial<Record<Encoding, Buffer>>> = {}) {
    const extension = name.slice(name.lastIndexOf('.') + 1)
    this.type = TYPES[extension] ?? 'application/octet-stream'
    this.body = body
    this.entityTag = `W/"${createHash('sha256').update(body).digest('base64url').slice(0, 22)}"`
    this.#isPrecompressed = PRECOMPRESSED.has(extension)
    for (const encoding of ENCODINGS) {
      const bytes = encoded[encoding]
      if (bytes !== undefined) this.#encoded.set(encoding, Promise.resolve(bytes))
    }
  }

  /** Returns the best encoding that `Accept-Encoding` allows, or undefined for no compression. */
  encodingFor(accepted: string | undefined): Encoding | undefined {
    if (this.#isPrecompressed || accepted === undefined) return undefined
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
