import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { parseDuration } from '../../../actors/domain/duration.ts'
import type { RehearsalLimits } from '../../../runtime/core/rehearsals/rehearsal-limits.ts'
import {
  FAULT_PROFILES,
  type FaultProfile,
  REHEARSAL_HORIZON_MS,
  REHEARSAL_NODES_MAX,
  REHEARSAL_PROCESSES_MAX,
  REHEARSAL_SEEDS_MAX,
  SLOW_P99_MS_DEFAULT,
  type InjectedFault,
  INJECTED_FAULT_KINDS,
  INJECTED_FAULTS_MAX,
} from '../../../runtime/core/rehearsals/rehearsal-spec.ts'
import { defaultFaults } from '../../../runtime/core/rehearsals/injected-faults.ts'

/** The command's raw flags from commander. */
export interface RehearseFlags {
  readonly file: readonly string[]
  readonly seeds?: string
  readonly seed?: string
  readonly nodes?: string
  readonly processes?: string
  readonly policy?: string
  readonly faults?: string
  readonly inject?: readonly string[]
  readonly reject?: string
  readonly slow?: string
  readonly jobs?: string
  readonly maxRollback?: string
  readonly maxPaused?: string
  readonly maxFailed?: string
  readonly maxBlast?: string
  readonly maxRejected?: string
  readonly maxTime?: string
}

/** Parsed and validated flags. */
export interface RehearseOptions {
  readonly seeds: readonly number[]
  /** Whether a single seed was requested, so that the output is its trace. */
  readonly isSingleSeed: boolean
  /** Number of nodes for an offline rehearsal. Undefined uses central's cluster. */
  readonly nodes: number | undefined
  readonly processes: number
  readonly policy: string | undefined
  readonly faults: FaultProfile
  readonly strikes: readonly InjectedFault[]
  readonly rejectShare: number
  readonly slowP99Ms: number
  readonly jobs: number | undefined
  readonly limits: RehearsalLimits
}

const SEEDS_DEFAULT = 100
const SLOW_DEFAULT = `p99=${SLOW_P99_MS_DEFAULT}ms`
const JOBS_MAX = 64

/** Parses the flags. Throws `KONOR_CLI_USAGE` with the expected form. */
export function readRehearseFlags(flags: RehearseFlags): RehearseOptions {
  rejectOfflineFlags(flags)
  const seed =
    flags.seed === undefined ? undefined : parseInteger('--seed', flags.seed, 0, Number.MAX_SAFE_INTEGER)
  const count = parseInteger('--seeds', flags.seeds ?? String(SEEDS_DEFAULT), 1, REHEARSAL_SEEDS_MAX)
  const slow = parseQuantileTime('--slow', flags.slow ?? SLOW_DEFAULT)
  if (slow.quantile !== 0.99) throw usageError('--slow', 'p99=DURATION, such as p99=5s', flags.slow ?? '')
  const injected = (flags.inject ?? []).map(parseInjectedFault)
  if (injected.length > INJECTED_FAULTS_MAX)
    throw usageError('--inject', `at most ${INJECTED_FAULTS_MAX}`, String(injected.length))
  return {
    seeds: seed === undefined ? Array.from({ length: count }, (_, index) => index + 1) : [seed],
    isSingleSeed: seed !== undefined,
    nodes:
      flags.nodes === undefined ? undefined : parseInteger('--nodes', flags.nodes, 1, REHEARSAL_NODES_MAX),
    processes: parseInteger('--processes', flags.processes ?? '1', 0, REHEARSAL_PROCESSES_MAX),
    policy: flags.policy,
    faults: parseFaultProfile(flags.faults ?? defaultFaults(injected)),
    strikes: injected,
    rejectShare: parseShare('--reject', flags.reject ?? '0%'),
    slowP99Ms: slow.ms,
    jobs: flags.jobs === undefined ? undefined : parseInteger('--jobs', flags.jobs, 1, JOBS_MAX),
    limits: limitsOf(flags),
  }
}

/** Rejects offline-only flags, because a real cluster has its own nodes, processes and policies. */
function rejectOfflineFlags({ nodes, processes, policy, jobs }: RehearseFlags): void {
  if (nodes !== undefined) return
  const given = Object.entries({ processes, policy, jobs }).find(([, value]) => value !== undefined)
  if (given === undefined) return
  const message = `--${given[0]} applies only to offline rehearsals: add --nodes`
  throw new KonorError('KONOR_CLI_USAGE', message)
}

function limitsOf(flags: RehearseFlags): RehearsalLimits {
  const { maxRollback, maxPaused, maxFailed, maxBlast, maxRejected, maxTime } = flags
  return {
    ...(maxRollback === undefined ? {} : { maxRollback: parseShare('--max-rollback', maxRollback) }),
    ...(maxPaused === undefined ? {} : { maxPaused: parseShare('--max-paused', maxPaused) }),
    ...(maxFailed === undefined ? {} : { maxFailed: parseShare('--max-failed', maxFailed) }),
    ...(maxBlast === undefined ? {} : { maxBlast: parseShare('--max-blast', maxBlast) }),
    ...(maxRejected === undefined ? {} : { maxRejected: parseShare('--max-rejected', maxRejected) }),
    ...(maxTime === undefined ? {} : { maxTime: parseQuantileTime('--max-time', maxTime) }),
  }
}

function parseFaultProfile(text: string): FaultProfile {
  const found = FAULT_PROFILES.find(name => name === text)
  if (found === undefined) throw usageError('--faults', FAULT_PROFILES.join(', '), text)
  return found
}

/** Parses a fault such as `agent-restart=n2,at=1s,for=8s`. */
function parseInjectedFault(text: string): InjectedFault {
  const [, name, node, at = '', lasts = ''] =
    /^([a-z-]+)(?:=([^,]+))?,at=([^,]+),for=([^,]+)$/.exec(text) ?? []
  if (name === undefined)
    throw usageError(
      '--inject',
      'KIND=NODE,at=DURATION,for=DURATION, such as node-lost=n2,at=1s,for=5m',
      text,
    )
  const kind = INJECTED_FAULT_KINDS.find(known => known === name)
  if (kind === undefined) throw usageError('--inject', INJECTED_FAULT_KINDS.join(', '), name)
  return { kind, ...(node === undefined ? {} : { node }), atMs: parseFaultMs(at), forMs: parseFaultMs(lasts) }
}

function parseFaultMs(text: string): number {
  const ms = parseDuration(text)
  if (ms !== undefined && ms <= REHEARSAL_HORIZON_MS) return ms
  throw usageError('--inject', `a duration of at most ${REHEARSAL_HORIZON_MS / 60_000}m, such as 8s`, text)
}

function parseInteger(flag: string, text: string, least: number, most: number): number {
  const value = Number(text)
  if (/^[0-9]+$/.test(text) && value >= least && value <= most) return value
  throw usageError(flag, `a number from ${least} to ${most}`, text)
}

/** Parses `5%` as 0.05. */
function parseShare(flag: string, text: string): number {
  const [, percent] = /^([0-9]+(?:\.[0-9]+)?)%$/.exec(text) ?? []
  if (percent === undefined || Number(percent) > 100) throw usageError(flag, 'a percentage such as 5%', text)
  return Number(percent) / 100
}

/** Parses `p99=2m`. A bare duration means p100. */
function parseQuantileTime(flag: string, text: string): { readonly quantile: number; readonly ms: number } {
  const [, percent = '100', duration = ''] = /^(?:p([0-9]{1,3})=)?(.+)$/.exec(text) ?? []
  const ms = parseDuration(duration)
  const quantile = Number(percent) / 100
  if (ms === undefined || quantile <= 0 || quantile > 1)
    throw usageError(flag, 'pNN=DURATION, such as p99=2m', text)
  return { quantile, ms }
}

function usageError(flag: string, expected: string, got: string): KonorError {
  return new KonorError('KONOR_CLI_USAGE', `${flag}: expected ${expected}, got ${JSON.stringify(got)}`)
}
