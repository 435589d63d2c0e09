import { isUtf8 } from 'node:buffer'

/** A file has an unsupported encoding. The message reads as a suffix to the file name. */
export class EncodingError extends Error {}

/** The first bytes of each format, in hex. */
const COMPRESSED: readonly (readonly [signature: RegExp, what: string])[] = [
  [/^1f8b/, 'compressed with gzip'],
  [/^425a683[1-9](314159265359|177245385090)/, 'compressed with bzip2'],
  [/^fd377a585a00/, 'compressed with xz'],
  [/^28b52ffd/, 'compressed with zstd'],
  [/^04224d18/, 'compressed with lz4'],
  [/^504b(0304|0506)/, 'a compressed zip archive'],
  [/^377abcaf271c/, 'a compressed 7z archive'],
  [/^.{514}7573746172(00|202000)/, 'a tar archive'],
]
const SIGNATURE_BYTES = 265

const BYTE_ORDER_MARKS: readonly (readonly [mark: readonly number[], encoding: string])[] = [
  [[0xff, 0xfe], 'utf-16le'],
  [[0xfe, 0xff], 'utf-16be'],
]

/**
 * Decodes UTF-8, or UTF-16 as saved by Windows programs, and strips the byte order mark. Throws `EncodingError` for a
 * legacy code page, because decoding it would be a guess.
 */
export function decodeText(bytes: Uint8Array): string {
  const compressed = compressionOf(bytes)
  if (compressed !== undefined) throw new EncodingError(`is ${compressed}: unpack it first`)
  const encoding =
    BYTE_ORDER_MARKS.find(([mark]) => mark.every((byte, at) => bytes[at] === byte))?.[1] ??
    guessEncoding(bytes)
  if (encoding === 'utf-8' && !isUtf8(bytes)) throw new EncodingError(describeEncodingProblem(bytes))
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes)
  } catch {
    throw new EncodingError(`is truncated or invalid ${encoding.toUpperCase()}: save it as UTF-8`)
  }
}

/**
 * Returns a description such as `compressed with gzip`, or undefined if the bytes are neither compressed nor an
 * archive.
 */
export function compressionOf(bytes: Uint8Array): string | undefined {
  const head = Buffer.from(bytes.subarray(0, SIGNATURE_BYTES)).toString('hex')
  return COMPRESSED.find(([signature]) => signature.test(head))?.[1]
}

/** Detects UTF-16 without a byte order mark. Text has no NULs, so a NUL in every other byte indicates UTF-16. */
function guessEncoding(bytes: Uint8Array): string {
  const [first, second] = bytes
  if (bytes.length < 4 || bytes.length % 2 !== 0 || (first === 0) === (second === 0)) return 'utf-8'
  const zeroAt = first === 0 ? 0 : 1
  const head = bytes.subarray(0, 64)
  const zeros = head.filter((byte, at) => at % 2 === zeroAt && byte === 0).length
  return zeros * 4 > head.length ? (zeroAt === 0 ? 'utf-16be' : 'utf-16le') : 'utf-8'
}

/**
 * The Windows-1252 characters from 0x80 to 0x9F. Higher bytes match Latin-1. Some Node versions decode the whole range
 * as Latin-1.
 */
const WINDOWS_1252 = '€?‚ƒ„…†‡ˆ‰Š‹Œ?Ž??‘’“”•–—˜™š›œ?žŸ'

function describeEncodingProblem(bytes: Uint8Array): string {
  const at = firstInvalidOffset(bytes)
  if (bytes.includes(0)) return 'is not UTF-8 text: binary files are not supported'
  const line = bytes.subarray(0, at).filter(byte => byte === 0x0a).length + 1
  const byte = bytes[at] ?? 0
  const letter = WINDOWS_1252[byte - 0x80] ?? String.fromCharCode(byte)
  const shown = `0x${byte.toString(16).toUpperCase()}`
  const guess = `which is "${letter}" in Windows-1252 (Latin-1)`
  const advice =
    'Save it as UTF-8. If that character is correct, convert it with: iconv -f WINDOWS-1252 -t UTF-8'
  return `is not UTF-8: line ${line} has the byte ${shown}, ${guess}. ${advice}`
}

/** Returns the offset of the first invalid UTF-8 byte. */
function firstInvalidOffset(bytes: Uint8Array): number {
  const text = new TextDecoder('utf-8', { ignoreBOM: true }).decode(bytes)
  return Buffer.byteLength(text.slice(0, text.indexOf('\uFFFD')))
}
