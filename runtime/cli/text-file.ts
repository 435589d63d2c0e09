import { isUtf8 } from 'node:buffer'
import { readFileSync, statSync } from 'node:fs'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import { unreadableFile } from '../../actors/domain/errors/unreadable-file.ts'
import { compressionOf, decodeText, EncodingError } from '../core/manifest/decode-text.ts'

/**
 * Reads a user's text file and detects its encoding. `what` describes the expected content. `older` is the legacy
 * encoding of this file type, used if the file is not UTF-8.
 */
export function readText(file: string, what: string, older?: 'latin1'): string {
  let bytes: Uint8Array
  try {
    bytes = readFileSync(file)
  } catch (cause) {
    throw unreadableFile(`cannot read ${what} in ${file}`, cause)
  }
  // Latin-1 has no letters from 0x80 to 0x9F. A file with such bytes, such as the Windows €, has another encoding.
  const isLatin = !bytes.includes(0) && !bytes.some(byte => byte >= 0x80 && byte < 0xa0)
  if (older !== undefined && !isUtf8(bytes) && isLatin && compressionOf(bytes) === undefined)
    return Buffer.from(bytes).toString(older)
  return decodeFileText(bytes, file)
}

/** A device or a pipe has no size, and could supply any amount of text. `readText` reports a missing file. */
export function sizeOf(file: string): number {
  try {
    const found = statSync(file)
    return found.isFile() || found.isDirectory() ? found.size : Infinity
  } catch {
    return 0
  }
}

/** Like `readText`, for bytes from another source. */
export function decodeFileText(bytes: Uint8Array, name: string): string {
  try {
    return decodeText(bytes)
  } catch (cause) {
    if (!(cause instanceof EncodingError)) throw cause
    throw new KonorError('KONOR_CLI_FILE_UNREADABLE', `${name} ${cause.message}`, {
      cause,
      help:
        compressionOf(bytes) !== undefined
          ? 'Try again with the unpacked file. Nothing was changed.'
          : isBinary(bytes)
            ? 'Binary files are not supported. Encode the file as text, for example with base64. Nothing was changed.'
            : 'Save the file as UTF-8 and try again. Nothing was changed.',
    })
  }
}

/** UTF-16 also contains zero bytes, but it starts with a byte order mark. */
function isBinary(bytes: Uint8Array): boolean {
  return bytes.includes(0) && !/^(fffe|feff)/.test(Buffer.from(bytes.subarray(0, 2)).toString('hex'))
}

/**
 * Reads the single value in a key or token file. Lines that start with `#` are comments, where users note the owner.
 */
export function readSingleValue(file: string, what: string): string {
  const lines = readText(file, what).split(/\r\n?|\n/)
  const words = lines.map(line => line.trim()).filter(line => line !== '' && !line.startsWith('#'))
  const [word] = words
  if (word !== undefined && words.length === 1 && /^[\x21-\x7e]+$/.test(word)) return word
  const found = word === undefined ? 'is empty' : 'has other text'
  throw new KonorError('KONOR_CLI_FILE_UNREADABLE', `${file} must contain only ${what}, but it ${found}`, {
    help: 'Put the value on one line, exactly as it was printed. Lines that start with # are comments.',
  })
}
