import { promisify } from 'node:util'
import { deflateRaw, deflateRawSync, inflateRaw, inflateRawSync } from 'node:zlib'

const deflate = promisify(deflateRaw)
const inflate = promisify(inflateRaw)

/** Smaller inputs are processed synchronously, which is faster than a round trip through the thread pool. */
const SYNC_BYTES_MAX = 4_096

/** Compressing this few bytes saves about twenty, and takes longer than all their other processing. */
const UNCOMPRESSED_BYTES_MAX = 128

/** Compresses bytes for storage, as raw DEFLATE. */
export async function pack(bytes: Uint8Array): Promise<Uint8Array> {
  if (bytes.length <= UNCOMPRESSED_BYTES_MAX) return uncompressedBlock(bytes)
  // Copy, as in `unpack`. The small window saves zlib from clearing most of its memory first.
  if (bytes.length > SYNC_BYTES_MAX) return new Uint8Array(await deflate(bytes))
  return new Uint8Array(deflateRawSync(bytes, { windowBits: 13, memLevel: 5, chunkSize: 2_048 }))
}

const BLOCK_HEAD_BYTES = 5

/** Returns the header of a final uncompressed block (RFC 1951, 3.2.4), for a length below 256. */
function blockHead(length: number): number[] {
  return [1, length, 0, 0xff - length, 0xff]
}

function uncompressedBlock(bytes: Uint8Array): Uint8Array {
  const block = new Uint8Array(BLOCK_HEAD_BYTES + bytes.length)
  block.set(blockHead(bytes.length))
  block.set(bytes, BLOCK_HEAD_BYTES)
  return block
}

/** Reverses `pack`. Rejects if the bytes are damaged or expand beyond `bytesMax`. */
export async function unpack(packed: Uint8Array, bytesMax: number): Promise<Uint8Array> {
  const block = packed.subarray(BLOCK_HEAD_BYTES)
  const isUncompressed =
    block.length <= Math.min(UNCOMPRESSED_BYTES_MAX, bytesMax) &&
    blockHead(block.length).every((byte, at) => packed[at] === byte)
  if (isUncompressed) return new Uint8Array(block)
  const options = { maxOutputLength: Math.max(1, bytesMax) }
  const bytes =
    packed.length <= SYNC_BYTES_MAX ? inflateRawSync(packed, options) : await inflate(packed, options)
  // Copy, because zlib returns a view of a larger buffer, which a small blob would keep in memory.
  return new Uint8Array(bytes)
}
