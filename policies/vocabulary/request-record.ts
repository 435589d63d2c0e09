// What a policy run retains of its request checks. It outlives a rollback, as the evidence for it.

import { type RequestComparison, sumOfRequests } from '../../actors/domain/request-counts.ts'

/** Above this number of samples, neighbours within a wave are merged. */
const SAMPLES_MAX = 120

/** Recorded only while a later group waits for the change. Since fold version 36. */
export interface HoldMemory {
  /** The successes per slot before the change, while refusals hold it. */
  readonly heldPace?: number
  /** The process kept half of its successes for a while with the change. */
  readonly hasServed?: true
  /** Refusals kept the bake from ending on time. */
  readonly wasHeld?: true
}

/** What the judge knows about a process beyond the three minutes that agents retain. */
export interface ProcessMemory extends HoldMemory {
  readonly process: string
  /** Its good responses with the candidate, up to the required number. */
  readonly answers: number
  readonly hasFailed: boolean
  /** Its successes per slot before failures from which it has not recovered. */
  readonly lostPace?: number
}

export type RequestMemory = Readonly<Record<'wave' | 'earlier', readonly ProcessMemory[]>>

/**
 * - `pending`: the wave needs more time or requests, and nothing is suspect.
 * - `unclear`: more time will not help, so a person must decide.
 * - `suspect`: the requests got worse while the rollout waited.
 */
export type RequestStatus = 'pending' | 'unclear' | 'suspect'

/** The last verdict on the requests, for views. A policy forgets its own between checks. No guard reads this. */
export type Judgement = 'passed' | RequestStatus

export function judgementOf(verdict: string, status: RequestStatus | undefined): Judgement {
  if (verdict === 'passed') return 'passed'
  if (status === 'pending') return 'pending'
  return verdict === 'unknown' ? 'unclear' : 'suspect'
}

export interface JudgedComparison extends RequestComparison {
  /** The check that took this sample passed. A user can promote a wave without that. No guard reads this. */
  readonly hasPassed?: true
}

/** Returns the fields of a check's result that keep its verdict for views. */
export function judgedFields(
  verdict: string,
  { status, latest }: Pick<RequestResult, 'status' | 'latest'>,
): Pick<RequestResult, 'judgement' | 'latest'> {
  return {
    judgement: judgementOf(verdict, status),
    latest: { ...latest, ...(verdict === 'passed' && { hasPassed: true }) },
  }
}

/** What the judge found, if its judgement is `suspect`. Since fold version 36. */
export interface RequestHarm {
  /** `worse-requests` covers what the counts do not show: refusals, slow answers, stopped work and a small route. */
  readonly basis: 'failed-requests' | 'worse-requests'
  /** The check failed. Otherwise the harm is a suspicion. */
  readonly isProven: boolean
  readonly process?: string
  readonly route?: string
}

export interface UnjudgedProcess {
  readonly process: string
  /** False if it has never counted a request. */
  readonly hasCounts: boolean
}

/** Each describes a symptom that did not stop the change. `warning` is about refusals. */
export const REQUEST_WARNINGS = ['warning', 'slowWarning', 'workWarning'] as const
export type RequestWarnings = { readonly [name in (typeof REQUEST_WARNINGS)[number]]?: string }

/** The result of one request check. Its optional fields exist since fold version 27. */
export interface RequestResult extends RequestWarnings {
  readonly latest: JudgedComparison
  readonly finding: string
  /** The wave had too few requests, so only its uptime is evidence. */
  readonly isUnjudged: boolean
  readonly unjudged?: readonly UnjudgedProcess[]
  readonly status?: RequestStatus | undefined
  readonly memory?: RequestMemory
  readonly judgement?: Judgement
  readonly harm?: RequestHarm
}

/** A changed verdict on a rollout that waits. */
export interface WatchResult
  extends Pick<RequestResult, 'finding' | 'memory' | 'judgement' | 'harm'>, RequestWarnings {
  readonly isSuspect: boolean
}

export interface RequestSample extends JudgedComparison {
  /** Wall-clock time of the sample's end. */
  readonly atMs: number
  readonly wave: number
}

export interface RequestRecord
  extends Pick<RequestResult, 'status' | 'memory' | 'judgement' | 'harm'>, RequestWarnings {
  /** Oldest first. */
  readonly samples: readonly RequestSample[]
  /** The worst finding of the last check. */
  readonly finding: string
  /** The waves whose last check was unjudged. */
  readonly unjudgedWaves: readonly number[]
  /** The processes that the last check of each wave could not judge. */
  readonly unjudged?: readonly (UnjudgedProcess & { readonly wave: number })[]
}

export function withRequestResult(
  record: RequestRecord | undefined,
  { latest, finding, isUnjudged, unjudged, ...rest }: RequestResult,
  wave: number,
  atMs: number,
): RequestRecord {
  const { samples = [], unjudgedWaves = [] } = record ?? {}
  const earlier = record?.unjudged?.filter(one => one.wave !== wave) ?? []
  return {
    ...warningsIn(record ?? {}),
    ...rest,
    // A verdict that the loss gate deferred is older than a suspicion.
    ...(record?.status === 'suspect' && { status: record.status }),
    ...(unjudged && {
      unjudged: [...earlier, ...unjudged.map(one => ({ ...one, wave }))].slice(0, SAMPLES_MAX),
    }),
    samples: [
      ...(samples.length < SAMPLES_MAX ? samples : withClosestMerged(samples)),
      { ...latest, wave, atMs },
    ],
    finding,
    unjudgedWaves: [...unjudgedWaves.filter(one => one !== wave), ...(isUnjudged ? [wave] : [])].slice(
      -SAMPLES_MAX,
    ),
  }
}

export function warningsIn(all: {
  readonly [name in keyof RequestWarnings]?: string | undefined
}): RequestWarnings {
  return Object.fromEntries(
    REQUEST_WARNINGS.flatMap(name => (all[name] === undefined ? [] : [[name, all[name]]])),
  )
}

export function withWatchResult(record: RequestRecord, { isSuspect, ...result }: WatchResult): RequestRecord {
  return { ...withoutStatus(record), ...result, ...(isSuspect && { status: 'suspect' }) }
}

export function withoutStatus(record: RequestRecord): RequestRecord {
  const { status: _, ...rest } = record
  return rest
}

/** Merges the two neighbours of one wave that cover the least time. Without such a pair, drops the oldest sample. */
function withClosestMerged(samples: readonly RequestSample[]): readonly RequestSample[] {
  const spans = samples.map(({ wave, atMs }, index) => {
    const before = samples[index - 2]
    return before?.wave === wave ? atMs - before.atMs : Infinity
  })
  const at = spans.indexOf(Math.min(...spans))
  const [first, second] = [samples[at - 1], samples[at]]
  if (first === undefined || second === undefined) return samples.slice(1)
  return samples.toSpliced(at - 1, 2, {
    ...second,
    changed: sumOfRequests([first.changed, second.changed]),
    unchanged: sumOfRequests([first.unchanged, second.unchanged]),
  })
}
