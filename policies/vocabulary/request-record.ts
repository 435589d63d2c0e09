// What a policy run retains of its request checks. It outlives a rollback, as the evidence for it.

import { type RequestComparison, sumOfRequests } from '../../actors/domain/request-counts.ts'

/** Above this number of samples, neighbours within a wave are merged. */
const SAMPLES_MAX = 120

/** The result of one request check. */
export interface RequestResult {
  readonly latest: RequestComparison
  readonly finding: string
  /** The wave had too few requests, so only its uptime is evidence. */
  readonly isUnjudged: boolean
}

export interface RequestSample extends RequestComparison {
  /** Wall-clock time of the sample's end. */
  readonly atMs: number
  readonly wave: number
}

export interface RequestRecord {
  /** Oldest first. */
  readonly samples: readonly RequestSample[]
  /** The worst finding of the last check. */
  readonly finding: string
  /** The waves whose last check was unjudged. */
  readonly unjudgedWaves: readonly number[]
}

export function withRequestResult(
  record: RequestRecord | undefined,
  { latest, finding, isUnjudged }: RequestResult,
  wave: number,
  atMs: number,
): RequestRecord {
  const { samples = [], unjudgedWaves = [] } = record ?? {}
  return {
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
