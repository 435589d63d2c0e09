import process from 'node:process'
import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import { decodeCanonical } from '../../../actors/domain/canonical/decode-cbor.ts'
import { encodeCanonical } from '../../../actors/domain/canonical/encode-canonical.ts'
import { decodeVerified } from '../../../runtime/lib/decode-verified.ts'
import { quantile } from '../../kit/statistics.test.kit.ts'
import type { Bench } from '../bench.ts'
import type { Figure } from '../figure.ts'

const ROUNDS = 21
const DECODES = 5

export const decodeBench: Bench = {
  name: 'decode',
  about: 'CPU time to decode verified data with cbor-x, compared with the strict decoder',
  async run() {
    const entries = Array.from({ length: 10_000 }, (_, at) => [`key-${at}`, `${at}`.padEnd(90, '.')])
    return [compare('a bundle of 10,000 keys', Object.fromEntries(entries))]
  },
}

/** The decoders alternate, so each sees the same load. */
function compare(what: string, value: CborValue): Figure {
  const bytes = encodeCanonical(value)
  const rounds = Array.from({ length: ROUNDS }, () => ({
    fast: processorMs(() => decodeVerified(bytes)),
    strict: processorMs(() => decodeCanonical(bytes)),
  }))
  const median = (of: 'fast' | 'strict'): number =>
    quantile(
      rounds.map(round => round[of]),
      0.5,
    )
  return {
    name: `decode ${what}: CPU`,
    unit: 'ms',
    ours: { value: median('fast') },
    beside: { name: 'strict decoder', value: median('strict') },
    goals: [{ of: 'ratio', atMost: 0.8 }],
  }
}

function processorMs(decode: () => unknown): number {
  const before = process.cpuUsage()
  for (let count = 0; count < DECODES; count++) decode()
  const { user, system } = process.cpuUsage(before)
  return (user + system) / 1_000 / DECODES
}
