// Derives a node's condition from its reports. A report has the faults together with the node's newest revision, so
// the first report of a fault shows whether a candidate can be its cause. That needs no clock.

import type { CountedNode } from '../domain/counts.ts'
import { SINCE } from '../domain/fold-version.ts'
import { type Fault, type FaultCause, type NodeCondition, repeatsFault } from '../domain/node-condition.ts'
import { faultOf, works } from '../domain/process-health.ts'
import type { GroupReport, ProcessReport } from '../domain/report.ts'
import { legacyIsSymptom } from '../domain/legacy-reasons.ts'
import { outcomesOf } from './reported-outcomes.ts'

/** Maximum number of finished processes that a node's condition names. */
const FINISHED_MAX = 16

/** The fields of a subscription that determine its condition. */
interface Reported extends Pick<GroupReport, 'active' | 'progress'> {
  readonly known?: readonly ProcessReport[] | undefined
  readonly idle?: readonly ProcessReport[] | undefined
  readonly faults?: readonly Fault[]
  readonly outcomes?: NodeCondition['outcomes']
  readonly ended?: readonly string[] | undefined
  readonly finished?: readonly string[] | undefined
  readonly rebakeMs?: number | undefined
}

/** Returns the faults after a report. A fault lasts until its process is healthy and has accepted a revision. */
export function faultsAfter(before: Reported, report: GroupReport, fold: number): readonly Fault[] {
  const { active, progress, fallback, programs = [], unwritable } = report
  const earlier = new Map(before.faults?.map(fault => [fault.process, fault]))
  const activated = Math.max(active ?? 0, before.active ?? 0, fallback?.from ?? 0)
  const received = Math.max(activated, progress?.revision ?? 0, before.progress?.revision ?? 0)
  const suspects = programs.filter(one => !isGoneScript(one) && (faultOf(one) ?? earlier.has(one.process)))
  const faults = namesOf(suspects).flatMap((process): Fault | [] => {
    const instances = suspects.filter(one => one.process === process)
    const [cause, known] = [instances.map(faultOf).find(Boolean), earlier.get(process)]
    // The rejection outlasts the fault that caused it, and must not become evidence against the candidate.
    if (known && cause === undefined && explainsRejection(known, report, fold)) return known
    if (cause === undefined) return known && instances.every(({ revision }) => revision === null) ? known : []
    if (known === undefined) return { cause, process, since: received }
    if (isCrashLoop(known.cause)) return cause === 'failing' ? { ...known, cause } : known
    // A crash loop or a hang is worse than the earlier fault, because it rejects the candidate.
    const isNewHang = cause === 'hung' && known.cause !== cause && fold >= SINCE.mitigationsArrive
    return { cause, process, since: isCrashLoop(cause) || isNewHang ? received : known.since }
  })
  // An agent notices a full disk when it stores a candidate. A candidate that never ran did not fill it.
  return unwritable
    ? [...faults, earlier.get(undefined) ?? { cause: 'unwritable', since: activated }]
    : faults
}

function explainsRejection(fault: Fault, report: GroupReport, fold: number): boolean {
  const { progress } = report
  if (progress?.phase !== 'rejected' || fault.since >= progress.revision) return false
  if (fold < SINCE.rejectionsHaveOutcomes) return legacyIsSymptom(progress.reason ?? '', fault)
  return outcomesOf(report)?.some(one => repeatsFault(one, fault)) === true
}

export function isCrashLoop(cause: FaultCause): boolean {
  return cause === 'failing' || cause === 'crashing'
}

function isGoneScript({ unlisted, state, baking }: ProcessReport): boolean {
  return unlisted === true && state === 'gone' && baking !== true
}

export function conditionOf({
  known = [],
  idle,
  faults = [],
  ended = [],
  finished,
  outcomes,
  rebakeMs,
}: Reported): NodeCondition {
  const services = known.filter(one => !isGoneScript(one))
  const baking = services.filter(one => one.baking === true)
  const unbaked = namesOf(baking.filter(({ baked }) => baked !== true))
  const incidental = namesOf(services.filter(one => one.young && !one.baking))
  const unlisted = namesOf(baking.filter(one => one.unlisted))
  const gone = [
    ...known.filter(isGoneScript).map(({ process, revision }) => ({ process, since: revision ?? 0 })),
    ...ended.map(process => ({ process, since: 0 })),
  ]
  const isUnstable = baking.some(
    ({ process, young, crashes = 0, restarts = 0 }) =>
      !young && (crashes > 0 || restarts > 1) && faults.every(one => one.process !== process),
  )
  const isYoung = rebakeMs === undefined && baking.length > 0 && baking.every(({ young }) => young)
  return {
    services: namesOf(services),
    ...(unbaked.length > 0 && { unbaked }),
    ...(incidental.length > 0 && { incidental }),
    ...(unlisted.length > 0 && { unlisted }),
    ...(faults.length > 0 && { faults }),
    ...(gone.length > 0 && { gone }),
    ...(finished && { finished }),
    ...(outcomes && { outcomes }),
    ...(isYoung && { isYoung }),
    ...(isUnstable && { isUnstable }),
    ...(services.length > 0 && services.every(({ stopped }) => stopped) && { isVacated: true }),
    ...(idle && services.length === 0 && { isIdle: true }),
    ...(known.some(({ paused }) => paused) && { isPaused: true }),
  }
}

/** Returns the processes that have ended cleanly on the active revision. A report omits them. */
export function finishedAfter(
  { known = [], finished = [], active }: Reported,
  report: GroupReport,
): readonly string[] | undefined {
  if (active !== report.active) return undefined
  const ended = known.filter(
    one => works(one) && !report.programs?.some(({ process }) => process === one.process),
  )
  const all = [...new Set([...finished, ...namesOf(ended)])].slice(0, FINISHED_MAX)
  return all.length === 0 ? undefined : all
}

/** A report omits an unlisted process after its clean stop. It was a service if it had finished the bake. */
export function serviceOf(
  { active, baked }: CountedNode,
  { services, faults, isIdle }: NodeCondition,
): CountedNode['service'] {
  if (services.length === 0) return baked === active && !isIdle ? baked : undefined
  return faults === undefined ? 'counted' : Math.max(...faults.map(({ since }) => since))
}

function namesOf(processes: readonly ProcessReport[]): readonly string[] {
  return [...new Set(processes.map(({ process }) => process))].sort()
}
