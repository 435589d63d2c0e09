import { type CborValue, isCborMap } from '../../../actors/domain/canonical/cbor-value.ts'
import { decodeCbor } from '../../../actors/domain/canonical/decode-cbor.ts'
import { encodeCanonical } from '../../../actors/domain/canonical/encode-canonical.ts'

/** Maximum encoded size. The statistics must fit in a gossip packet and in a link ping. */
export const STATISTICS_BYTES_MAX = 192
/** The format version that this build writes. Later versions only add fields, and readers ignore unknown ones. */
const STATISTICS_FORMAT = 1
/** Longer version strings are truncated. */
const STATISTICS_VERSION_LENGTH_MAX = 40

export const PLATFORM_KINDS = ['unknown', 'cloud', 'on-premises'] as const
export type PlatformKind = (typeof PLATFORM_KINDS)[number]

/** An agent's measurements of itself and of its peer connections, over its last window. */
export interface Statistics {
  /** Event loop lag: 99th percentile and maximum. */
  readonly loopLagP99Ms: number
  readonly loopLagMaxMs: number
  /** One-minute load average of the machine. */
  readonly load1: number
  /** CPU use of the agent, where 1 is one full core. */
  readonly cpuShare: number
  readonly rssBytes: number
  readonly memoryFreeBytes: number
  readonly memoryTotalBytes: number
  /** Median round-trip time of peer probes. Absent if no peer responded. */
  readonly peerRoundTripMs?: number
  /** Share of peer probes that got no response. Absent if the agent sent none. */
  readonly peerLoss?: number
  readonly version: string
  readonly platform: PlatformKind
  readonly uptimeMs: number
  /** Number of registered local processes. */
  readonly processes: number
}

/** The reason why decoding failed. */
export interface StatisticsRefused {
  readonly refused: 'too-long' | 'malformed' | 'out-of-range'
}

/** Wire encoding of a numeric field: its key, wire units per unit, and the maximum wire value. */
interface NumberField {
  readonly key: string
  readonly scale: number
  readonly max: number
  readonly isOptional?: boolean
}

const KIB = 1 / 1024
const NUMBERS = {
  loopLagP99Ms: { key: '1', scale: 10, max: 36_000_000 },
  loopLagMaxMs: { key: '2', scale: 10, max: 36_000_000 },
  load1: { key: '3', scale: 100, max: 10_000_000 },
  cpuShare: { key: '4', scale: 1_000, max: 4_096_000 },
  rssBytes: { key: '5', scale: KIB, max: 2 ** 42 },
  memoryFreeBytes: { key: '6', scale: KIB, max: 2 ** 42 },
  memoryTotalBytes: { key: '7', scale: KIB, max: 2 ** 42 },
  peerRoundTripMs: { key: '8', scale: 1_000, max: 600_000_000, isOptional: true },
  peerLoss: { key: '9', scale: 1_000, max: 1_000, isOptional: true },
  uptimeMs: { key: 'c', scale: 1 / 1_000, max: 2 ** 32 },
  processes: { key: 'd', scale: 1, max: 1_000_000 },
} as const satisfies Record<string, NumberField>

const FORMAT_KEY = '0'
const VERSION_KEY = 'a'
const PLATFORM_KEY = 'b'

type NumberName = keyof typeof NUMBERS
const NUMBER_FIELDS = Object.entries(NUMBERS) as [NumberName, NumberField][]

/**
 * Encodes statistics as canonical CBOR of at most `STATISTICS_BYTES_MAX` bytes: a map of one-character keys to scaled
 * integers. Clamps out-of-range values. A non-finite value is omitted if its field is optional, and zero otherwise.
 */
export function encodeStatistics(statistics: Statistics): Uint8Array {
  const fields: Record<string, CborValue> = {
    [FORMAT_KEY]: STATISTICS_FORMAT,
    [VERSION_KEY]: versionOf(statistics.version),
    [PLATFORM_KEY]: PLATFORM_KINDS.indexOf(statistics.platform),
  }
  for (const [name, field] of NUMBER_FIELDS) {
    const value = statistics[name]
    if (value === undefined || (field.isOptional === true && !Number.isFinite(value))) continue
    const scaled = Number.isFinite(value) ? Math.round(value * field.scale) : 0
    fields[field.key] = Math.min(Math.max(scaled, 0), field.max)
  }
  return encodeCanonical(fields)
}

/** Decodes untrusted bytes and ignores unknown fields. Never throws. */
export function decodeStatistics(bytes: Uint8Array): Statistics | StatisticsRefused {
  if (bytes.length > STATISTICS_BYTES_MAX) return { refused: 'too-long' }
  const fields = mapIn(bytes)
  if (fields === undefined) return { refused: 'malformed' }
  const format = fields[FORMAT_KEY]
  if (!isWithin(format, Number.MAX_SAFE_INTEGER) || format < 1) return { refused: 'malformed' }
  const version = fields[VERSION_KEY]
  const platform = fields[PLATFORM_KEY]
  if (typeof version !== 'string' || !isWithin(platform, 255)) return { refused: 'malformed' }
  if (version !== versionOf(version)) return { refused: 'out-of-range' }
  const numbers: Partial<Record<NumberName, number>> = {}
  for (const [name, field] of NUMBER_FIELDS) {
    const value = fields[field.key]
    if (value === undefined && field.isOptional === true) continue
    if (typeof value !== 'number') return { refused: 'malformed' }
    if (!isWithin(value, field.max)) return { refused: 'out-of-range' }
    numbers[name] = value / field.scale
  }
  // A platform kind from a later version decodes as `unknown`.
  return {
    ...(numbers as Record<NumberName, number>),
    version,
    platform: PLATFORM_KINDS[platform] ?? 'unknown',
  }
}

export function isRefused(decoded: Statistics | StatisticsRefused): decoded is StatisticsRefused {
  return 'refused' in decoded
}

function mapIn(bytes: Uint8Array): Readonly<Record<string, CborValue>> | undefined {
  try {
    const value = decodeCbor(bytes)
    return isCborMap(value) ? value : undefined
  } catch {
    // The input is untrusted. The caller counts the failure.
    return undefined
  }
}

function isWithin(value: CborValue | undefined, max: number): value is number {
  return typeof value === 'number' && Number.isInteger(value) && value >= 0 && value <= max
}

/** Restricts a version to printable ASCII. It is compared and displayed, and each character must take one byte. */
function versionOf(version: string): string {
  return version.replaceAll(/[^\x21-\x7e]/g, '?').slice(0, STATISTICS_VERSION_LENGTH_MAX)
}
