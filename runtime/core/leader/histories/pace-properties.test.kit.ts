// Which changes must wait, and which must not. Each property yields its violations.
import { BASE, pathOf } from './draw-history.test.kit.ts'
import { endOf, type Evidence, isUrgent, nameOf, type Request, subjectOf } from './evidence.test.kit.ts'
import { mayWaitAtGate } from './gate-properties.test.kit.ts'

/** The documented bound. An import of the planner's constant would hide a wrong one. */
const REPLACEMENTS_MAX = 3
const SOAK_STEPS = 2

/** An undo and an urgent change end before any time passes, unless they need an absent node or wait at the gate. */
export function* immediate(evidence: Evidence): Iterable<string> {
  for (const one of evidence.accepted('write', 'job undo', 'config undo')) {
    const isWrite = one.operation.do === 'write'
    if (one.job === undefined || (isWrite && !isUrgent(one))) continue
    const next = evidence.steps.find(at => at > one.at) ?? Infinity
    if (!evidence.isDelivering(one, next) || evidence.during('offline', one.at, next).length > 0) continue
    if (evidence.between(one.at, next, 'pause').length > 0) continue
    // An urgent change does not interrupt another, so it also waits for a pause of that one.
    const isBehindPause = evidence
      .between(0, one.at, 'write')
      .some(
        earlier =>
          earlier !== one &&
          isUrgent(earlier) &&
          evidence.isDelivering(earlier, next) &&
          evidence.between(earlier.at, next, 'pause').length > 0,
      )
    const isSplit = evidence
      .between(one.at, next, 'write')
      .some(later => !later.behind && evidence.sharesKey(one, later))
    if (isWrite && (isBehindPause || isSplit || mayWaitAtGate(one))) continue
    yield `${nameOf(one)} waits, although it is immediate`
  }
}

/** An ordinary write keeps to a freeze, the soak and the waves, also if it replaces another. */
export function* ordinaryPace(evidence: Evidence): Iterable<string> {
  const runs = evidence.arrivals('runs')
  for (const { at, group, node, job, key, value, writer, text } of runs) {
    const request = evidence.requestOf(job)
    if (request?.operation.do !== 'write' || isUrgent(request) || isUrgent(writer)) continue
    if (evidence.hadCommitted(group.name, key, value, at)) continue
    if (evidence.during('freeze', at, at).some(freeze => freeze.at < writer.at)) yield `${text} in a freeze`
    const earlier = runs.filter(one => one.at < at && one.key === key && one.value === value)
    // An interrupted job starts again with a new candidate.
    const offeredAt = evidence.events('offers').findLast(one => one.group === group && one.at < at)?.at ?? 0
    const canary = earlier.find(
      one => one.group === group && one.job === job && one.node !== node && one.at > offeredAt,
    )
    if (evidence.during('offline', writer.at, at).length > 0) continue
    if (canary !== undefined && evidence.stepsBetween(canary.at, at) === 0) yield `${text} without a bake`
    const upstream = earlier.find(one => one.group.name === group.after && pathOf(key) === BASE)
    if (upstream === undefined || evidence.isReleased(key, writer.at, at)) continue
    if (evidence.stepsBetween(upstream.at, at) < SOAK_STEPS) yield `${text} without a soak`
  }
}

/** A write queues after three replacements by the same callers, or behind an urgent job. No other write does. */
export function* busyKeys(evidence: Evidence): Iterable<string> {
  for (const write of evidence.accepted('write')) {
    const open = evidence.requests.filter(one => evidence.isDelivering(one, write.at))
    const busy = open.filter(one => {
      const { count, callers } = streakOf(evidence, one)
      return count >= REPLACEMENTS_MAX && callers.includes(write.by)
    })
    const mayQueue = !isUrgent(write) && evidence.during('freeze', write.at, write.at).length === 0
    if (write.behind) {
      const ahead = [...busy, ...open.filter(isUrgent)].filter(one => !isPaused(evidence, one, write.at))
      if (!mayQueue || ahead.length === 0) yield `${nameOf(write)} queues, but must replace`
      continue
    }
    // A removal can be a revert, which is an undo.
    if (!mayQueue || Object.values(write.changes).includes(undefined)) continue
    for (const one of busy.filter(({ successor }) => successor === write.job)) {
      const isNarrowed = evidence
        .between(one.at, write.at, 'write', 'revert', 'job undo', 'config undo')
        .some(other => !other.behind)
      const mayBePaused = evidence.during('pause', write.at, write.at).length > 0
      if (!isNarrowed && !mayBePaused && !evidence.family(one).some(mayWaitAtGate))
        yield `${nameOf(write)} replaces the busy ${nameOf(one)}`
    }
  }
}

/** An ordinary write of some keys of a started urgent job does not delay its other keys. */
export function* urgentFinishes(evidence: Evidence): Iterable<string> {
  for (const one of evidence.accepted('write').filter(isUrgent)) {
    const next = evidence.requests.find(({ at }) => at > one.at)
    if (next?.job === undefined || next.job !== one.successor || !isPlain(next) || isUrgent(next)) continue
    const isAlone = !evidence.requests.some(other => evidence.isDelivering(other, one.at))
    if (
      !isAlone ||
      !isPlain(one) ||
      mayWaitAtGate(one) ||
      evidence.during('freeze', one.at, one.at).length > 0
    )
      continue
    if (Object.keys(one.changes).some(key => !(key in next.changes)))
      yield `${nameOf(next)} takes over the urgent ${nameOf(one)}`
  }
}

/** A rejected batch is retried once, job by job. Any other stopped value returns only on request. */
export function* retries(evidence: Evidence): Iterable<string> {
  const offers = evidence.arrivals('offers')
  const stops = [
    ...evidence.events('rejects').map(({ at, group }) => ({ at, name: group.name, isRejection: true })),
    ...evidence.accepted('abort').map(one => ({ at: one.at, name: subjectOf(one), isRejection: false })),
  ]
  for (const { at, name, isRejection } of stops) {
    const candidate = evidence.latest(name, at)
    const stopped = offers.filter(one => one.at === candidate?.at)
    const jobs = new Set(stopped.map(({ writer }) => evidence.ownerOf(writer, at)))
    // A later request may repeat or take over a stopped value.
    const [next] = evidence
      .between(candidate?.at ?? at, Infinity, 'write', 'revert', 'retry', 'job undo', 'config undo')
      .filter(one => one.operation.do !== 'write' || !isPlain(one) || evidence.family(one).length > 1)
    const open = evidence.requests.filter(one => one.job !== undefined && one.at < at && endOf(one) > at)
    if (!open.every(isPlain)) continue
    const again = offers
      .filter(one => one.group.name === name && one.at > at && one.at < (next?.at ?? Infinity))
      .filter(one => stopped.some(({ key, value }) => key === one.key && value === one.value))
    for (const { job, writer, text } of again)
      if (!isRejection || jobs.size === 1) yield `${text} again after its rollout was stopped`
      else if (evidence.ownerOf(writer, at).job !== job) yield `${text} in the retry of another job`
  }
}

/** Whether a request is an edit that only sets keys, so that it repeats no earlier change. */
function isPlain({ operation, repeats }: Request): boolean {
  return operation.do === 'write' && operation.remove.length + Object.keys(repeats).length === 0
}

function isPaused(evidence: Evidence, { job }: Request, at: number): boolean {
  return evidence.during('pause', at, at).some(pause => {
    const latest = evidence.latest(subjectOf(pause), at)
    const isStopped = evidence.between(pause.at, at, 'abort', 'rollout undo').length > 0
    return latest?.is === 'offers' && latest.job === job && latest.at < pause.at && !isStopped
  })
}

/** Counts the replacements in a row that led to a job, and lists their callers. */
function streakOf(evidence: Evidence, request: Request): { count: number; callers: readonly string[] } {
  const isQueued = ({ behind }: Request) =>
    evidence.requests.some(one => one.job === behind && evidence.isDelivering(one, request.at))
  const earlier = evidence.requests
    .filter(one => one.successor === request.job && !isQueued(one))
    .map(one => streakOf(evidence, one))
  const isOrdinary = ['write', 'revert'].includes(request.operation.do) && !isUrgent(request)
  if (earlier.length === 0 || request.behind || !isOrdinary) return { count: 0, callers: [] }
  const count = 1 + Math.max(...earlier.map(one => one.count))
  return { count, callers: [request.by, ...earlier.flatMap(one => one.callers)] }
}
