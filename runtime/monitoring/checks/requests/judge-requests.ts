/*
 * Judges a wave by its failed requests. The nodes are pooled for each process name, because a test of each node would
 * stop nearly every good change in a large fleet. With 0.5 % failures before the change:
 *
 *     the wave           other nodes   verdict
 *     0.6 %              any           passed
 *     10 % for 15 s      0.5 %         inconclusive: it may be a burst or a warm-up
 *     10 % for 30 s      0.5 %         failed
 *     10 %               10 %          unknown: the cause may be shared
 *     no more requests   any           unknown
 */
import {
  failureRateOf,
  NO_REQUESTS,
  type NodeRequests,
  REQUEST_SLOT_MS,
  REQUEST_SLOTS_MAX,
  type RequestComparison,
  type RequestCount,
  sumOfRequests,
} from '../../../../actors/domain/request-counts.ts'
import { type CheckResult, type Finding, worstOf } from '../evaluate-checks.ts'
import { isElevated, isWorse } from '../../../../actors/domain/compare-rates.ts'

/** `unsupported` is an older agent. `silent` is a node that did not answer. */
export type NodeAnswer = NodeRequests | 'unsupported' | 'silent'

export interface RequestEvidence {
  readonly bakeMs: number
  /** The nodes that the wave added. */
  readonly wave: readonly NodeAnswer[]
  /** The nodes without the candidate. */
  readonly controls: readonly NodeAnswer[]
}

export interface RequestVerdict extends CheckResult {
  /** The newest slot of all processes. */
  readonly latest: RequestComparison
  /** The wave passed without enough requests, so only its uptime is evidence. */
  readonly isUnjudged: boolean
}

/** Newest first. */
type Slots = readonly RequestCount[]

interface ProcessEvidence {
  readonly name: string
  readonly recent: Slots
  readonly baseline: Slots
  /** The baseline without its bursts and past outages. Undefined if it has too few requests. */
  readonly usual: RequestCount | undefined
  readonly controls: Slots
  /** The number of slots that the wave has completed. */
  readonly slotCount: number
}

interface ProcessFinding extends Finding {
  readonly isUnjudged?: true
}

const TEN_SECONDS = 10_000 / REQUEST_SLOT_MS
const HALF_MINUTE = 3 * TEN_SECONDS
const MINUTE = 2 * HALF_MINUTE
/** A process with little traffic needs a longer window to show the same evidence. */
const WINDOWS = [HALF_MINUTE, MINUTE, 2 * MINUTE, REQUEST_SLOTS_MAX]

/** The evidence for a rollback, and the weaker evidence that extends a bake. */
const PROOF = { z: 3, failures: 5 }
const SUSPICION = { z: 2, failures: 2 }
/** The evidence that one slot was healthy. A window has many slots, so it must be stronger. */
const RECOVERY_Z = 4

const REFERENCE_REQUESTS_MIN = 5
const JUDGED_REQUESTS_MIN = 10
/** Requests have stopped if they fall below this share of the earlier traffic. */
const STOPPED_SHARE = 0.1
/** A wave cannot pass while a larger share of its nodes is silent. */
const SILENT_SHARE_MAX = 0.1

export function judgeRequests({ bakeMs, wave, controls }: RequestEvidence): RequestVerdict {
  const changed = answersIn(wave).filter(({ candidateMs }) => candidateMs !== null)
  const unchanged = answersIn(controls).filter(({ candidateMs }) => candidateMs === null)
  const names = new Set(changed.flatMap(({ processes }) => processes.map(({ process }) => process)))
  const processes = [...names].sort().map(name => evidenceOf(name, changed, unchanged))
  const shortest = bakeMs > MINUTE * REQUEST_SLOT_MS ? MINUTE : HALF_MINUTE
  // After a restart of central, the wave may reconnect before the nodes that would show a shared outage.
  const mayFail = unchanged.length > 0 || !controls.includes('silent')
  const findings = processes.map(one => (mayFail ? failureOf(one, shortest) : undefined) ?? findingOf(one))
  const isUnjudged = findings.every(one => one.isUnjudged === true)
  const result = worstOf([
    ...findings.filter(one => !one.isUnjudged),
    ...findings.filter(one => one.isUnjudged),
    ...gapsOf(wave, changed.length, processes.length),
  ])
  const newest = (side: 'recent' | 'controls'): RequestCount =>
    sumOfRequests(processes.flatMap(one => one[side].slice(0, 1)))
  const latest = { changed: newest('recent'), unchanged: newest('controls') }
  const hasPassed = result.verdict === 'passed'
  const verdict = hasPassed && isTooEarly(changed, bakeMs) ? 'inconclusive' : result.verdict
  return { ...result, verdict, latest, isUnjudged: isUnjudged && hasPassed }
}

/** An agent restart loses the counts, also in an extended bake. That must not clear a suspicion. */
function isTooEarly(changed: readonly NodeRequests[], bakeMs: number): boolean {
  const neededMs = Math.min(bakeMs, HALF_MINUTE * REQUEST_SLOT_MS)
  return changed.length > 0 && changed.every(({ candidateMs }) => (candidateMs ?? 0) < neededMs)
}

function answersIn(answers: readonly NodeAnswer[]): readonly NodeRequests[] {
  return answers.filter(one => typeof one !== 'string')
}

function gapsOf(wave: readonly NodeAnswer[], answered: number, processes: number): readonly Finding[] {
  const able = wave.filter(one => one !== 'unsupported').length
  if (able - answered > able * SILENT_SHARE_MAX)
    return [
      { verdict: 'unknown', text: `${able - answered} of ${able} nodes did not send their request counts` },
    ]
  const cause = able < wave.length ? 'older agents count no requests' : 'no process counted requests'
  return processes > 0 ? [] : [{ verdict: 'passed', text: `${cause}, so uptime decides` }]
}

function evidenceOf(
  name: string,
  changed: readonly NodeRequests[],
  unchanged: readonly NodeRequests[],
): ProcessEvidence {
  const pooled = (nodes: readonly NodeRequests[], list: 'recent' | 'baseline'): Slots => {
    const lists = nodes.map(({ processes }) => processes.find(one => one.process === name)?.[list] ?? [])
    const length = Math.max(0, ...lists.map(one => one.length))
    return Array.from({ length }, (_, slot) => sumOfRequests(lists.map(one => one[slot] ?? NO_REQUESTS)))
  }
  const baseline = pooled(changed, 'baseline')
  return {
    name,
    recent: pooled(changed, 'recent'),
    baseline,
    usual: asReference(usualOf(baseline)),
    controls: pooled(unchanged, 'recent'),
    slotCount: Math.floor(Math.max(...changed.map(({ candidateMs }) => candidateMs ?? 0)) / REQUEST_SLOT_MS),
  }
}

/** Keeps the intervals that resemble the last half minute. An outage that has ended must not excuse the next one. */
function usualOf(baseline: Slots): RequestCount {
  const intervals = intervalsOf(baseline, TEN_SECONDS).filter(({ total }) => total > 0)
  const newest = intervals.slice(0, 3).sort((a, b) => failureRateOf(a) - failureRateOf(b))
  const median = newest[Math.floor(newest.length / 2)] ?? NO_REQUESTS
  return sumOfRequests(
    intervals.filter(one => !isWorse(one, median, PROOF.z) && !isWorse(median, one, PROOF.z)),
  )
}

function failureOf(process: ProcessEvidence, shortest: number): ProcessFinding | undefined {
  const window = WINDOWS.find(one => one >= shortest && one <= process.slotCount && staysWorse(process, one))
  if (window === undefined) return undefined
  const text = `${ratesText(process, window)}. If these failures are intended, skip the waves with --message TEXT --urgent`
  return { verdict: 'failed', text }
}

/** Whether the wave was clearly worse than both references in every third of a window, wherever that begins. */
function staysWorse(process: ProcessEvidence, window: number): boolean {
  const slots = process.recent.slice(0, window)
  const all = sumOfRequests(slots)
  const references = referencesOf(process, window)
  const third = window / 3
  const thirds = Array.from({ length: window - third + 1 }, (_, start) => last(slots.slice(start), third))
  const isBad = (count: RequestCount): boolean => references.every(one => isElevated(count, one))
  return (
    isWorseThan(references, all, PROOF) &&
    !isShared(process, window) &&
    // A warm-up must not prove that the failures continue.
    isWorse(last(slots, third), sumOfRequests(references), PROOF.z) &&
    thirds.every(isBad) &&
    !slots.some(slot => !isBad(slot) && isWorse(all, slot, RECOVERY_Z))
  )
}

/** Whether the other nodes fail more than the wave did before, and not clearly less than it does now. */
function isShared({ recent, controls, usual }: ProcessEvidence, window: number): boolean {
  const others = last(controls, window)
  return (
    usual !== undefined &&
    isWorse(others, usual, SUSPICION.z) &&
    !isWorse(last(recent, window), others, PROOF.z)
  )
}

function findingOf(process: ProcessEvidence): ProcessFinding {
  const { name, recent } = process
  const window = WINDOWS.find(one => last(recent, one).total >= JUDGED_REQUESTS_MIN) ?? REQUEST_SLOTS_MAX
  const suspect = suspectWindow(process, window)
  if (suspect !== undefined) {
    const rates = ratesText(process, suspect)
    return isShared(process, Math.min(suspect, recent.length))
      ? { verdict: 'unknown', text: `${rates}, so the cause may be shared` }
      : { verdict: 'inconclusive', text: rates }
  }
  if (haveStopped(process))
    return { verdict: 'unknown', text: `${name} was busy before the change, and its requests have stopped` }
  const count = last(recent, window)
  const unjudged = (cause: string): ProcessFinding => ({
    verdict: 'passed',
    text: `${cause}, so uptime decides`,
    isUnjudged: true,
  })
  if (count.total < JUDGED_REQUESTS_MIN) return unjudged(`${name} served too few requests (${count.total})`)
  if (referencesOf(process, window).length > 0) return { verdict: 'passed', text: ratesText(process, window) }
  const text = `${ratesText(process, window)}, and there are no other requests to compare with`
  return count.failed * 2 > count.total ? { verdict: 'unknown', text } : unjudged(text)
}

/**
 * Returns the window in which the wave may be worse than before. The whole baseline excuses bursts that the process
 * always had, but only once they are over.
 */
function suspectWindow(process: ProcessEvidence, window: number): number | undefined {
  const { recent, baseline, usual } = process
  const isSuspect = (slots: number): boolean =>
    [referencesOf(process, slots), usual ? [usual] : []].some(one =>
      isWorseThan(one, last(recent, slots), SUSPICION),
    )
  if (isSuspect(window) && (!usual || isElevated(last(recent, window), sumOfRequests(baseline))))
    return window
  return isSuspect(TEN_SECONDS) ? TEN_SECONDS : undefined
}

/** A process was busy only if its traffic was steady. One batch of requests predicts no further ones. */
function haveStopped({ recent, baseline, slotCount }: ProcessEvidence): boolean {
  return [TEN_SECONDS, HALF_MINUTE, MINUTE].some(longest => {
    const window = Math.max(1, Math.min(longest, slotCount))
    const whole = baseline.slice(0, Math.min(3, Math.floor(baseline.length / window)) * window)
    const before = Math.min(...intervalsOf(whole, window).map(({ total }) => total))
    return (
      whole.length > 0 && before >= JUDGED_REQUESTS_MIN && last(recent, window).total < before * STOPPED_SHARE
    )
  })
}

/** The references are pooled for the test, so that a small one does not hide what a large one shows. */
function isWorseThan(references: Slots, count: RequestCount, { z, failures }: typeof PROOF): boolean {
  return (
    count.failed >= failures &&
    references.every(one => isElevated(count, one)) &&
    isWorse(count, sumOfRequests(references), z)
  )
}

function referencesOf({ usual, controls, recent }: ProcessEvidence, window: number): Slots {
  return [usual, asReference(last(controls, Math.min(window, recent.length)))].filter(
    one => one !== undefined,
  )
}

function asReference(count: RequestCount): RequestCount | undefined {
  return count.total >= REFERENCE_REQUESTS_MIN ? count : undefined
}

function last(slots: Slots, window: number): RequestCount {
  return sumOfRequests(slots.slice(0, window))
}

function intervalsOf(slots: Slots, size: number): Slots {
  return Array.from({ length: Math.ceil(slots.length / size) }, (_, index) =>
    last(slots.slice(index * size), size),
  )
}

function ratesText({ name, recent, controls, usual }: ProcessEvidence, window: number): string {
  const percent = (count: RequestCount): string => `${Number((100 * failureRateOf(count)).toFixed(1))}%`
  const own = last(recent, window)
  const others = asReference(last(controls, Math.min(window, recent.length)))
  const references = [others && `${percent(others)} on nodes without it`, usual && `${percent(usual)} before`]
  const against = references.filter(Boolean).join(' and ')
  return `${name} failed ${percent(own)} of ${own.total} requests with the change${against && `, against ${against}`}`
}
