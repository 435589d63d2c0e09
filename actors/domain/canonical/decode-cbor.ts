import { KonorError } from '../errors/konor-error.ts'
import type { CborValue } from './cbor-value.ts'
import { CBOR_DEPTH_MAX } from './encode-canonical.ts'
import { halfBitsOf, halfToNumber } from './half-float.ts'

/**
 * Decodes one well-formed CBOR item (RFC 8949) that fills `bytes` exactly. Accepts definite and indefinite lengths and
 * any integer or float width. Throws `KONOR_CBOR_MALFORMED` for anything else, including tags and non-text or
 * duplicate keys. Lengths are checked against the remaining input, so the input size bounds memory use.
 */
export function decodeCbor(bytes: Uint8Array): CborValue {
  return new Reader(bytes, false).whole()
}

/** Like `decodeCbor`, but rejects any encoding that is not canonical. */
export function decodeCanonical(bytes: Uint8Array): CborValue {
  return new Reader(bytes, true).whole()
}

const utf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })
const INDEFINITE = -1
const BREAK = Symbol('break')

class Reader {
  readonly #bytes: Buffer
  /** Accepts only the form that `encodeCanonical` produces. */
  readonly #isStrict: boolean
  #at = 0

  constructor(bytes: Uint8Array, isStrict: boolean) {
    this.#bytes = Buffer.isBuffer(bytes)
      ? bytes
      : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
    this.#isStrict = isStrict
  }

  whole(): CborValue {
    const value = this.item(0)
    if (this.#at !== this.#bytes.length) throw malformed('bytes after the item')
    return value
  }

  item(depth: number): CborValue {
    const value = this.#itemOrBreak(depth)
    if (value === BREAK) throw malformed('a break outside an indefinite item')
    return value
  }

  #itemOrBreak(depth: number): CborValue | typeof BREAK {
    const initial = this.#take(1)
    const major = initial >> 5
    // Use the encoder's limit, so that every decoded value can be encoded again.
    const opens = major === 4 || major === 5
    if (opens && depth >= CBOR_DEPTH_MAX) throw malformed(`nesting deeper than ${CBOR_DEPTH_MAX}`)
    const info = initial & 0x1f
    if (major === 7) return this.#simple(info)
    const argument = this.#argument(info)
    switch (major) {
      case 0:
        return safe(definite(argument))
      case 1:
        return safe(-1 - definite(argument))
      case 2:
        return this.#byteString(argument)
      case 3:
        return this.#text(argument)
      case 4:
        return this.#array(argument, depth)
      case 5:
        return this.#map(argument, depth)
      default:
        throw malformed('a tag')
    }
  }

  #array(count: number, depth: number): CborValue[] {
    // Each item needs at least one byte, so an oversized count is rejected before any allocation.
    if (count > this.#bytes.length - this.#at) throw malformed('an array longer than its bytes')
    const items: CborValue[] = []
    for (let index = 0; count === INDEFINITE || index < count; index++) {
      const item = this.#itemOrBreak(depth + 1)
      if (item === BREAK) {
        if (count === INDEFINITE) break
        throw malformed('a break inside a definite array')
      }
      items.push(item)
    }
    return items
  }

  #map(count: number, depth: number): { readonly [key: string]: CborValue } {
    if (count * 2 > this.#bytes.length - this.#at) throw malformed('a map longer than its bytes')
    const map: Record<string, CborValue> = {}
    let beforeAt = this.#at
    for (let index = 0; count === INDEFINITE || index < count; index++) {
      const keyAt = this.#at
      const key = this.#keyOrBreak(depth + 1)
      if (key === BREAK && count === INDEFINITE) break
      if (typeof key !== 'string') throw malformed('a map key that is not text')
      // In strict mode, the order check also rules out duplicates.
      if (!this.#isStrict) {
        if (Object.hasOwn(map, key)) throw malformed('a duplicate key')
      } else if (index > 0 && !this.#isAfter(beforeAt, keyAt)) throw notCanonical()
      beforeAt = keyAt
      const value = this.item(depth + 1)
      // Plain assignment to this key would set the prototype and lose the entry.
      if (key === '__proto__')
        Object.defineProperty(map, key, { value, enumerable: true, configurable: true, writable: true })
      else map[key] = value
    }
    return map
  }

  /** Fast path for short ASCII keys, which are the common case. */
  #keyOrBreak(depth: number): CborValue | typeof BREAK {
    const length = (this.#bytes[this.#at] ?? 0) - 0x60
    if (length < 0 || length >= 24 || this.#at + length >= this.#bytes.length) return this.#itemOrBreak(depth)
    const name = asciiName(this.#bytes, this.#at + 1, length)
    if (name === undefined) return this.#itemOrBreak(depth)
    this.#at += 1 + length
    return name
  }

  /**
   * Returns whether the key just read at `keyAt` sorts bytewise after the key at `beforeAt`. Encodings are
   * prefix-free, so distinct keys differ before either ends.
   */
  #isAfter(beforeAt: number, keyAt: number): boolean {
    const bytes = this.#bytes
    for (let before = beforeAt, key = keyAt; key < this.#at; before++, key++) {
      const difference = (bytes[key] ?? 0) - (bytes[before] ?? 0)
      if (difference !== 0) return difference > 0
    }
    return false
  }

  #text(length: number): string {
    if (length !== INDEFINITE) {
      const at = this.#skip(length)
      return asciiText(this.#bytes, at, length) ?? this.#decodeText(this.#bytes.subarray(at, at + length))
    }
    let text = ''
    for (let chunk = this.#chunk(3); chunk !== undefined; chunk = this.#chunk(3))
      text += this.#decodeText(chunk)
    return text
  }

  #decodeText(bytes: Uint8Array): string {
    try {
      return utf8.decode(bytes)
    } catch (cause) {
      throw new KonorError('KONOR_CBOR_MALFORMED', 'malformed CBOR: text that is not UTF-8', { cause })
    }
  }

  #byteString(length: number): Uint8Array {
    if (length !== INDEFINITE) return new Uint8Array(this.#slice(length))
    const chunks: Uint8Array[] = []
    for (let chunk = this.#chunk(2); chunk !== undefined; chunk = this.#chunk(2)) chunks.push(chunk)
    return Uint8Array.from(Buffer.concat(chunks))
  }

  /** Reads the next chunk of an indefinite string. Returns undefined at the break. */
  #chunk(major: number): Uint8Array | undefined {
    const initial = this.#take(1)
    if (initial === 0xff) return undefined
    if (initial >> 5 !== major) throw malformed('a foreign chunk in an indefinite string')
    return this.#slice(definite(this.#argument(initial & 0x1f)))
  }

  #simple(info: number): CborValue | typeof BREAK {
    switch (info) {
      case 20:
        return false
      case 21:
        return true
      case 22:
        return null
      case 25:
        return this.#float(2)
      case 26:
        return this.#float(4)
      case 27:
        return this.#float(8)
      case 31:
        return BREAK
      default:
        throw malformed('a simple value that is not false, true or null')
    }
  }

  #float(sizeBytes: 2 | 4 | 8): number {
    const at = this.#skip(sizeBytes)
    const bytes = this.#bytes
    const value =
      sizeBytes === 8
        ? bytes.readDoubleBE(at)
        : sizeBytes === 4
          ? bytes.readFloatBE(at)
          : halfToNumber(bytes.readUInt16BE(at))
    if (!Number.isFinite(value)) throw malformed('NaN or an infinity')
    if (Object.is(value, -0)) throw malformed('-0')
    if (this.#isStrict) {
      if (Number.isInteger(value) || sizeBytes !== floatBytesOf(value)) throw notCanonical()
      return value
    }
    // An integral float equals the integer. Beyond the safe range, it has no canonical form.
    return Number.isInteger(value) ? safe(value) : value
  }

  #argument(info: number): number {
    if (info < 24) return info
    if (info === 24) return this.#atLeast(24, this.#take(1))
    if (info === 25) return this.#atLeast(0x100, this.#take(2))
    if (info === 26) return this.#atLeast(0x10000, this.#take(4))
    if (info === 27) {
      const high = this.#take(4)
      return this.#atLeast(0x100000000, high * 0x100000000 + this.#take(4))
    }
    if (info !== 31) throw malformed('a reserved length')
    if (this.#isStrict) throw notCanonical()
    return INDEFINITE
  }

  /** In strict mode, rejects an argument that would fit a shorter head. */
  #atLeast(least: number, argument: number): number {
    if (this.#isStrict && argument < least) throw notCanonical()
    return argument
  }

  #take(sizeBytes: 1 | 2 | 4): number {
    const at = this.#skip(sizeBytes)
    if (sizeBytes === 1) return this.#bytes[at] ?? 0
    return sizeBytes === 2 ? this.#bytes.readUInt16BE(at) : this.#bytes.readUInt32BE(at)
  }

  #slice(length: number): Uint8Array {
    const at = this.#skip(length)
    return this.#bytes.subarray(at, at + length)
  }

  #skip(sizeBytes: number): number {
    const at = this.#at
    if (sizeBytes > this.#bytes.length - at) throw malformed('a truncated item')
    this.#at = at + sizeBytes
    return at
  }
}

function definite(argument: number): number {
  if (argument === INDEFINITE) throw malformed('an indefinite length that is not allowed here')
  return argument
}

function safe(value: number): number {
  if (!Number.isSafeInteger(value)) throw malformed('an integer beyond 2^53 - 1')
  return value
}

/** Returns the size of the shortest float that represents a finite non-integer exactly. */
function floatBytesOf(value: number): 2 | 4 | 8 {
  if (Math.fround(value) !== value) return 8
  return halfBitsOf(value) === undefined ? 4 : 2
}

function notCanonical(): KonorError {
  return malformed('not in canonical form')
}

function malformed(what: string): KonorError {
  return new KonorError('KONOR_CBOR_MALFORMED', `malformed CBOR: ${what}`)
}

/** Strings up to this length are tried as ASCII, because a byte scan is cheaper than the UTF-8 decoder. */
const ASCII_BYTES_MAX = 512
/** Strings up to this length are built character by character, which is cheaper than a native call. */
const CHAR_LOOP_MAX = 12
/** Slots in the direct-mapped cache of map keys, which repeat often. Must be a power of two. */
const KEY_CACHE_SLOTS = 2_048
const NAME_BYTES_MAX = 40

const names: (string | undefined)[] = Array.from({ length: KEY_CACHE_SLOTS }, () => undefined)

/**
 * Decodes a short ASCII string. Returns undefined if the UTF-8 decoder is needed. The caller has checked the bounds.
 */
function asciiText(bytes: Buffer, at: number, length: number): string | undefined {
  if (length > ASCII_BYTES_MAX) return undefined
  const end = at + length
  if (length <= CHAR_LOOP_MAX) {
    let text = ''
    for (let index = at; index < end; index++) {
      const code = bytes[index] ?? 0
      if (code > 0x7f) return undefined
      text += String.fromCharCode(code)
    }
    return text
  }
  for (let index = at; index < end; index++) if ((bytes[index] ?? 0) > 0x7f) return undefined
  return bytes.toString('latin1', at, end)
}

/** Like `asciiText`, but interns map keys, so that repeated keys allocate nothing. */
function asciiName(bytes: Buffer, at: number, length: number): string | undefined {
  if (length > NAME_BYTES_MAX) return asciiText(bytes, at, length)
  const end = at + length
  let mixed = length
  for (let index = at; index < end; index++) mixed = (Math.imul(mixed, 31) + (bytes[index] ?? 0)) | 0
  const slot = (mixed ^ (mixed >>> 15)) & (KEY_CACHE_SLOTS - 1)
  const known = names[slot]
  if (known !== undefined && isText(known, bytes, at, length)) return known
  const name = asciiText(bytes, at, length)
  if (name !== undefined) names[slot] = name
  return name
}

function isText(text: string, bytes: Buffer, at: number, length: number): boolean {
  if (text.length !== length) return false
  for (let index = 0; index < length; index++) if (text.charCodeAt(index) !== bytes[at + index]) return false
  return true
}
