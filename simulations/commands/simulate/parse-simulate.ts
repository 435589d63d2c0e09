import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { parseDuration } from '../../../actors/domain/duration.ts'
import { FAULT_KINDS } from '../../faults/fault.ts'
import { FEATURES } from '../../run/features.ts'
import { OPERATION_KINDS } from '../../workload/admin-operation.ts'
import {
  GOSSIP_CHOICES,
  POLICY_CHOICES,
  rangeOf,
  readOption,
  type SimulationOptions,
  shownKind,
} from '../../run/simulation-options.ts'

/** Maximum number of seeds per sweep. */
export const SEEDS_MAX = 1_000_000

const SEED = /^\d{1,15}$/

/** Raw flags of `konor simulate`. */
export interface SimulateFlags {
  readonly seed?: string
  readonly seeds?: string
  readonly incidents?: string | true
  readonly scenario?: string
  readonly jobs?: string
  readonly for?: string
  readonly set?: readonly string[]
  readonly only?: string
  readonly shrink?: boolean
  readonly trace?: boolean
}

/** An inclusive range of seeds. */
export interface SeedRange {
  readonly from: number
  readonly to: number
}

/** Returns the requested seeds, or undefined if none are specified. */
export function parseSeeds({ seed, seeds }: SimulateFlags): SeedRange | undefined {
  if (seed !== undefined && seeds !== undefined) throw usageError('specify --seed or --seeds, not both')
  if (seed !== undefined) return { from: parseSeed(seed), to: parseSeed(seed) }
  if (seeds === undefined) return undefined
  const [from = '', to, ...more] = seeds.split('..')
  if (to === undefined || more.length > 0)
    throw usageError(`--seeds: expected A..B, such as 1..100, got ${JSON.stringify(seeds)}`)
  const range = { from: parseSeed(from), to: parseSeed(to) }
  if (range.to < range.from)
    throw usageError(`--seeds: the first seed must not exceed the last, got ${seeds}`)
  if (range.to - range.from >= SEEDS_MAX)
    throw usageError(`--seeds: at most ${SEEDS_MAX} seeds, got ${seeds}`)
  return range
}

/** Returns the overrides for a seed's options. */
export function givenOptions({ set = [], only }: SimulateFlags): Partial<SimulationOptions> {
  const parts = set.map(text => {
    const option = readOption(text)
    if (option === undefined)
      throw usageError(`--set: cannot set ${JSON.stringify(text)}${validValuesHint(text)}`)
    return option
  })
  const chosen = only === undefined ? {} : { only: only === 'none' ? [] : only.split(',') }
  return Object.assign({}, ...parts, chosen) as Partial<SimulationOptions>
}

/** Describes an option's valid values, or where to find the valid options. */
function validValuesHint(text: string): string {
  const name = text.split('=')[0] ?? ''
  const range = rangeOf(name)
  if (range !== undefined) return `: ${name} must be an integer from ${range.least} to ${range.most}`
  const known = KINDS.get(name)
  return known === undefined
    ? ': see the first line of a run for the valid options'
    : `: use none, or combine any of ${known.map(shownKind).join(', ')} with +`
}

const KINDS: ReadonlyMap<string, readonly string[]> = new Map<string, readonly string[]>([
  ['faults', FAULT_KINDS],
  ['operations', OPERATION_KINDS],
  ['deeds', OPERATION_KINDS],
  ['policies', POLICY_CHOICES],
  ['features', FEATURES],
  ['gossip', GOSSIP_CHOICES],
])

/** Rejects flags that do not apply to a run of several seeds. */
export function rejectSingleRunFlags(flags: SimulateFlags): void {
  const conflicting = (['only', 'shrink', 'trace'] as const).find(flag => flags[flag] !== undefined)
  if (conflicting !== undefined) throw usageError(`--${conflicting} applies to a single run: add --seed`)
  if (flags.for !== undefined && flags.seeds !== undefined)
    throw usageError('specify --for or --seeds, not both: --for runs random seeds')
}

export function parseJobs({ jobs }: SimulateFlags): number {
  if (jobs === undefined) return 1
  if (/^([1-9]|[1-5]\d|6[0-4])$/.test(jobs)) return Number(jobs)
  throw usageError(`--jobs: expected a number from 1 to 64, got ${JSON.stringify(jobs)}`)
}

/** Returns the `--for` duration in milliseconds, or undefined if it is not set. */
export function parseForDuration(flags: SimulateFlags): number | undefined {
  if (flags.for === undefined) return undefined
  const durationMs = parseDuration(flags.for)
  if (durationMs === undefined || durationMs === 0)
    throw usageError(
      `--for: expected a duration above zero, such as 90s, 10m or 1h30m, got ${JSON.stringify(flags.for)}`,
    )
  return durationMs
}

function parseSeed(text: string): number {
  if (SEED.test(text)) return Number(text)
  throw usageError(`a seed must be a non-negative integer, got ${JSON.stringify(text)}`)
}

export function usageError(message: string): KonorError {
  return new KonorError('KONOR_CLI_USAGE', message)
}
