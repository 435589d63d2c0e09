import { randomBytes } from 'node:crypto'
import type { Random } from '../random.ts'

/** The precision of a double, in bits. */
const FRACTION_BITS = 53
const FRACTION_BYTES = 8
const POOL_BYTES = 4_096
/** Keys and other longer draws use their own system call. */
const POOLED_BYTES_MAX = 16

let pool = Buffer.alloc(0)

/** Cryptographically secure randomness from the operating system. Fractions use all 53 bits. */
export const nodeRandom: Random = {
  bytes: sizeBytes =>
    sizeBytes > POOLED_BYTES_MAX ? new Uint8Array(randomBytes(sizeBytes)) : Uint8Array.from(draw(sizeBytes)),
  fraction: () => {
    const bits = draw(FRACTION_BYTES).readBigUInt64BE() >> BigInt(64 - FRACTION_BITS)
    return Number(bits) / 2 ** FRACTION_BITS
  },
}

/** Serves short, frequent draws such as IDs and jitter from a pool, to save system calls. No byte is returned twice. */
function draw(sizeBytes: number): Buffer {
  if (pool.length < sizeBytes) pool = randomBytes(POOL_BYTES)
  const drawn = pool.subarray(0, sizeBytes)
  pool = pool.subarray(sizeBytes)
  return drawn
}
