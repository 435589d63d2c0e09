// The pooled requests of one process name, and the comparisons that the judge's rules share.

import { isElevated, isWorse, usualCountOf } from '../../../../actors/domain/compare-rates.ts'
import {
  failureRateOf,
  NO_REQUESTS,
  REQUEST_SLOT_MS,
  REQUEST_SLOTS_MAX,
  type RequestCount,
  successesOf,
  sumOfRequests,
} from '../../../../actors/domain/request-counts.ts'
import type { NodeRequests } from '../../../../actors/domain/request-reports.ts'
import { isEnoughToJudge } from '../../../../actors/domain/traffic.ts'

/** Newest first. */
export type Slots = readonly RequestCount[]

export interface ProcessEvidence {
  readonly name: string
  readonly recent: Slots
  readonly baseline: Slots
  /** The baseline without its bursts and past outages. Undefined if it has too few requests. */
  readonly usual: RequestCount | undefined
  readonly controls: Slots
  /** The number of the wave's nodes with this process, for each such node among the controls. */
  readonly nodeRatio: number
  /** The requests per slot on the nodes outside the pool, scaled to its size. Empty if there are none. */
  readonly elsewhere: readonly number[]
  /** No node of the pool had steady traffic before the change. */
  readonly isBursty: boolean
  /** The number of slots that the wave has completed. */
  readonly slotCount: number
}

export const TEN_SECONDS = 10_000 / REQUEST_SLOT_MS
export const HALF_MINUTE = 3 * TEN_SECONDS
export const MINUTE = 2 * HALF_MINUTE
/** A process with little traffic needs a longer window to show the same evidence. */
export const WINDOWS = [HALF_MINUTE, MINUTE, 2 * MINUTE, REQUEST_SLOTS_MAX]

/** The evidence for a rollback, and the weaker evidence that extends a bake. */
export const PROOF = { z: 3, failures: 5 }
export const SUSPICION = { z: 2, failures: 2 }

const REFERENCE_REQUESTS_MIN = 5

export function evidenceOf(
  name: string,
  changed: readonly NodeRequests[],
  unchanged: readonly NodeRequests[],
  others = unchanged,
): ProcessEvidence {
  const pooled = (nodes: readonly NodeRequests[], list: 'recent' | 'baseline'): Slots => {
    const lists = nodes.map(({ processes }) => processes.find(one => one.process === name)?.[list] ?? [])
    const length = Math.max(0, ...lists.map(one => one.length))
    return Array.from({ length }, (_, slot) => sumOfRequests(lists.map(one => one[slot] ?? NO_REQUESTS)))
  }
  const sizeOf = (nodes: readonly NodeRequests[]): number =>
    nodes.filter(({ processes }) => processes.some(one => one.process === name)).length
  const baseline = pooled(changed, 'baseline')
  return {
    name,
    recent: pooled(changed, 'recent'),
    baseline,
    usual: asReference(usualOf(baseline)),
    controls: pooled(unchanged, 'recent'),
    nodeRatio: sizeOf(changed) / Math.max(1, sizeOf(unchanged)),
    elsewhere: pooled(others, 'recent').map(({ total }) => (total * sizeOf(changed)) / sizeOf(others)),
    isBursty: changed.every(({ processes }) =>
      processes.every(one => one.process !== name || one.isBursty || sumOfRequests(one.baseline).total === 0),
    ),
    slotCount: Math.floor(
      Math.max(0, ...changed.map(({ candidateMs }) => candidateMs ?? 0)) / REQUEST_SLOT_MS,
    ),
  }
}

export function usualOf(baseline: Slots): RequestCount {
  const intervals = intervalsOf(baseline, TEN_SECONDS).filter(({ total }) => total > 0)
  return usualCountOf(intervals, PROOF.z)
}

/** Whether the other nodes fail more than the wave did before, and not clearly less than it does now. */
export function isShared({ recent, controls, usual }: ProcessEvidence, window: number): boolean {
  const others = last(controls, window)
  return (
    usual !== undefined &&
    isWorse(others, usual, SUSPICION.z) &&
    !isWorse(last(recent, window), others, PROOF.z)
  )
}

/** The references are pooled for the test, so that a small one does not hide what a large one shows. */
export function isWorseThan(references: Slots, count: RequestCount, { z, failures }: typeof PROOF): boolean {
  return (
    count.failed >= failures &&
    references.every(one => isElevated(count, one)) &&
    isWorse(count, sumOfRequests(references), z)
  )
}

export function referencesOf({ usual, controls, recent }: ProcessEvidence, window: number): Slots {
  return [usual, asReference(last(controls, Math.min(window, recent.length)))].filter(
    one => one !== undefined,
  )
}

export function asReference(count: RequestCount): RequestCount | undefined {
  return count.total >= REFERENCE_REQUESTS_MIN ? count : undefined
}

/** Returns the shortest window with enough requests, or else the longest. */
export function judgedWindow({ recent }: ProcessEvidence): number {
  return WINDOWS.find(one => isEnoughToJudge(last(recent, one).total)) ?? REQUEST_SLOTS_MAX
}

/** Returns the successes per slot. */
export function paceOf(slots: Slots): number {
  return successesOf(sumOfRequests(slots)) / Math.max(1, slots.length)
}

export function last(slots: Slots, window: number): RequestCount {
  return sumOfRequests(slots.slice(0, window))
}

export function intervalsOf(slots: Slots, size: number): Slots {
  return Array.from({ length: Math.ceil(slots.length / size) }, (_, index) =>
    last(slots.slice(index * size), size),
  )
}

export function ratesText(
  { name, recent, controls, usual }: ProcessEvidence,
  window: number,
  verb = 'failed',
): string {
  const percent = (count: RequestCount): string => `${Number((100 * failureRateOf(count)).toFixed(1))}%`
  const own = last(recent, window)
  const others = asReference(last(controls, Math.min(window, recent.length)))
  const references = [others && `${percent(others)} on nodes without it`, usual && `${percent(usual)} before`]
  const against = references.filter(Boolean).join(' and ')
  return `${name} ${verb} ${percent(own)} of ${own.total} requests with the change${against && `, against ${against}`}`
}
