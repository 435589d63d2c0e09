// A valid request may fail only through an event that concerns its job, or the job that took it over.
import { BASE, keysOf, pathOf, SCHEMA_KEYS, type Values } from './draw-history.test.kit.ts'
import {
  changedKeys,
  type Delivery,
  endOf,
  type Evidence,
  has,
  isUrgent,
  nameOf,
  pick,
  type Request,
  subjectOf,
} from './evidence.test.kit.ts'
import { invalidKeys, mayWaitAtGate } from './gate-properties.test.kit.ts'

/** A write succeeds, unless it has an excuse. */
export function* goodSurvives(evidence: Evidence): Iterable<string> {
  for (const one of evidence.accepted('write'))
    if (one.end !== undefined && one.end.state !== 'succeeded' && !isExcused(evidence, one))
      yield `${nameOf(one)} ${one.end.state}: ${one.end.reason}`
}

/** Central refuses no valid write or undo. */
export function* validPasses(evidence: Evidence): Iterable<string> {
  for (const one of evidence.requests)
    if (one.refusal !== undefined && !mayRefuse(evidence, one))
      yield `${nameOf(one)} is refused: ${one.refusal.message}`
}

/** A write's last successor, the requests that this job delivers, and the end of the write. */
interface Job {
  readonly owner: Request
  readonly family: readonly Request[]
  readonly until: number
}

function jobOf(evidence: Evidence, write: Request, until = endOf(write)): Job {
  const owner = evidence.ownerOf(write)
  return { owner, family: evidence.family(owner).toSorted((a, b) => a.at - b.at), until }
}

function valuesOf({ family }: Job): Values {
  return Object.fromEntries(family.flatMap(one => Object.entries(one.changes)))
}

const EXCUSES = [
  isRejected,
  meetsUntestedValue,
  isCanceled,
  isStopped,
  isUndone,
  losesPart,
  repeatsPart,
  isRestoredInPart,
  inheritsStoppedValue,
  losesNode,
  failsSchema,
]

/** Whether an event explains why a write would fail. It does not read the write's own outcome. */
export function isExcused(evidence: Evidence, write: Request): boolean {
  return EXCUSES.some(excuse => excuse(evidence, jobOf(evidence, write)))
}

/** Whether a revision is the job's own, or adds one of its values. */
function carries({ owner, family }: Job, revision: Delivery | undefined): boolean {
  if (revision === undefined) return false
  const { job, before, values } = revision
  return (
    job === owner.job ||
    changedKeys(before, values).some(key => family.some(one => has(one.changes, key, values[key])))
  )
}

/** A node rejected one of the job's values, or its rollout for a repeated or already committed value. */
function isRejected(evidence: Evidence, { owner, family, until }: Job): boolean {
  return evidence.arrivals('rejects').some(({ at, group, job, key, value }) => {
    if (at < owner.at || at > until || !evidence.isBad(value, group)) return false
    const isInherited =
      evidence.hadCommitted(group.name, key, value, at) || family.some(one => has(one.repeats, key, value))
    return family.some(one => has(one.changes, key, value)) || (job === owner.job && isInherited)
  })
}

/** Upstream nodes rejected the job's shared value together with an urgent value that none of them could test. */
function meetsUntestedValue(evidence: Evidence, job: Job): boolean {
  const untested = evidence.arrivals('commits').filter(one => evidence.isUntested(one))
  return evidence
    .arrivals('rejects')
    .some(
      ({ at, group, value, values }) =>
        at < job.until &&
        untested.some(one => one.group === group && one.value === value && evidence.isBad(value, group)) &&
        evidence.history.groups.some(({ after }) => after === group.name) &&
        Object.entries(valuesOf(job)).some(([key, own]) => pathOf(key) === BASE && has(values, key, own)),
    )
}

/** A user canceled the job, or aborted the job whose batch was rolling out its values. */
function isCanceled(evidence: Evidence, job: Job): boolean {
  return evidence.between(0, job.until, 'cancel', 'cancel --abort').some(one => {
    const target = evidence.targetOf(one)
    const revisions =
      one.operation.do === 'cancel'
        ? []
        : evidence.history.groups.map(({ name }) => evidence.latest(name, one.at))
    return (
      job.family.some(own => own === target) ||
      revisions.some(revision => revision?.job === target?.job && carries(job, revision))
    )
  })
}

/** A user stopped a group that had just received the job's values, or still waited for them. */
function isStopped(evidence: Evidence, job: Job): boolean {
  return evidence.between(job.owner.at, job.until, 'abort', 'rollout undo').some(stop => {
    const committed = evidence.commits(subjectOf(stop), stop.at).at(-1)
    const values = valuesOf(job)
    const isAwaited = keysOf(committed?.group.paths ?? []).some(
      key => key in values && values[key] !== committed?.values[key],
    )
    const isRolledBack = evidence
      .events('restores')
      .some(one => one.job === stop.job && carries(job, { ...one, values: one.before, before: one.values }))
    // A write that changes nothing retries the stopped values of its ConfigSet.
    const isRetry = Object.entries(values).every(([key, value]) => job.owner.declared[key] === value)
    return isAwaited || isRetry || isRolledBack || carries(job, committed)
  })
}

/** Another job replaced only some of the job's keys, and then failed or was undone. The rest must not arrive alone. */
function losesPart(evidence: Evidence, { family, until }: Job): boolean {
  return family.some(({ at, changes }) =>
    evidence.between(at, until, 'write', 'revert').some(later => {
      if (later.behind || family.includes(later) || !Object.keys(later.changes).some(key => key in changes))
        return false
      // An urgent job can also wait at the gate for a write that queues behind this job.
      if (isUrgent(later) && endOf(later) > until && mayWaitAtGate(later)) return true
      return later.end?.state !== 'succeeded' || isUndone(evidence, jobOf(evidence, later, until))
    }),
  )
}

/** The job's manifest declares a stopped job's value again, but not that job's other paths. */
function repeatsPart(evidence: Evidence, { family }: Job): boolean {
  const reach = family.flatMap(one => evidence.reachOf(one))
  return evidence.accepted('write').some(({ changes, end }) => {
    const keys = Object.keys(changes)
    const isStoppedKey = (key: string) =>
      end?.state !== 'succeeded' ||
      evidence
        .events('restores')
        .some(({ before, values }) => before[key] === changes[key] && values[key] !== before[key])
    return (
      keys.some(key => !reach.includes(key) && isStoppedKey(key)) &&
      keys.some(key => family.some(({ repeats }) => has(repeats, key, changes[key])))
    )
  })
}

/** A revert that queued behind the job restored one of its values together with another job's. */
function isRestoredInPart(evidence: Evidence, job: Job): boolean {
  const values = valuesOf(job)
  return evidence.between(job.owner.at, job.until, 'revert').some(({ behind, changes }) => {
    const matches = Object.entries(changes).map(([key, value]) => has(values, key, value))
    return behind && matches.includes(true) && matches.includes(false)
  })
}

/** The job declares a value of another job, which was stopped. */
function inheritsStoppedValue(evidence: Evidence, { owner, family, until }: Job): boolean {
  const stopped = evidence
    .accepted('write')
    .filter(one => !family.includes(one) && endOf(one) < until && one.end?.state !== 'succeeded')
  return stopped.some(other =>
    Object.entries(other.changes).some(([key, value]) =>
      family.some(({ operation, changes, repeats, behind, at }) => {
        if (operation.do === 'revert') return has(changes, key, value)
        if (other.at < at && at < endOf(other) && has(changes, key, value)) return true
        const wasRejected = evidence.history.groups.some(group => evidence.isBad(value, group))
        const wasCanceledInQueue = other.behind && other.end?.state === 'cancelled' && endOf(other) < owner.at
        return (
          ((behind || wasRejected) && has(repeats, key, value)) ||
          (wasCanceledInQueue && key in changes && !(key in owner.changes) && owner.declared[key] === value)
        )
      }),
    ),
  )
}

/** An undo named the job, or removed one of its values. */
function isUndone(evidence: Evidence, { family, until }: Job): boolean {
  return family.some(one =>
    evidence
      .between(one.at, until, 'job undo', 'config undo')
      .some(
        undo =>
          one === evidence.targetOf(undo) ||
          Object.keys(undo.changes).some(key => has(one.changes, key, undo.declared[key])),
      ),
  )
}

/** A node went offline while its group rolled out the job's values. */
function losesNode(evidence: Evidence, job: Job): boolean {
  return evidence.between(job.owner.at, job.until, 'offline').some(one => {
    const group = evidence.history.groups.find(({ nodes }) => nodes.includes(subjectOf(one)))
    return carries(job, evidence.latest(group?.name ?? '', one.at))
  })
}

/** A group's values would still be invalid with the job's at its end, and no earlier job resolved that afterwards. */
function failsSchema(evidence: Evidence, job: Job): boolean {
  const { owner, until } = job
  // A later request may have replaced a value that the job's manifest repeats.
  const replaced = evidence.between(0, until, 'write', 'revert', 'job undo', 'config undo')
  const remainingOf = ({ at, repeats }: Request): Values =>
    pick(
      repeats,
      Object.keys(repeats).filter(key => !replaced.some(one => one.at > at && key in one.changes)),
    )
  return evidence.history.groups.some(({ name, paths }) => {
    const commits = evidence.commits(name, Infinity)
    const isInvalid = ({ values }: Delivery) =>
      [{}, ...job.family.flatMap(one => [one.repeats, remainingOf(one)])].some(repeats =>
        invalidKeys({ ...values, ...repeats, ...valuesOf(job) }).some(key => keysOf(paths).includes(key)),
      )
    const earlier = commits.filter(one => one.at > until && (evidence.requestOf(one.job)?.at ?? 0) < owner.at)
    return [...evidence.commits(name, until).slice(-1), ...earlier].every(isInvalid)
  })
}

const STOPS = ['abort', 'cancel', 'cancel --abort', 'rollout undo', 'config undo'] as const

function mayRefuse(evidence: Evidence, request: Request): boolean {
  const { operation, refusal, at } = request
  const code = refusal?.code.replace('KONOR_ENGINE_', '')
  const target = evidence.targetOf(request)
  if (operation.do === 'job undo' && target?.operation.do === 'write') {
    if (code !== 'UNDO_CONFLICT') return target.operation.set.length === 0
    const family = evidence.family(target)
    return evidence
      .withReplaced(family)
      .some(one =>
        evidence
          .between(one.at, at, 'write', 'revert', 'job undo', 'config undo', 'keep', 'retry')
          .some(later => !family.includes(later) && evidence.sharesKey(one, later)),
      )
  }
  if (operation.do !== 'write') return true
  if (code === 'INVALID') return mayViolateSchema(evidence, request)
  // The repeat of a stopped removal is a retry, which needs the right to control each group.
  if (code === 'DENIED') return operation.set.length === 0 && isDisturbed(evidence, at)
  // An urgent write that only adds `tls` beside `mtls` looks like a typing error.
  if (code === 'NEEDS_FORCE')
    return (
      operation.isUrgent &&
      operation.set.length > 0 &&
      /only adds the new key [em]?tls:/.test(refusal?.message ?? '') &&
      Object.keys(request.changes).every(key => key.endsWith('tls'))
    )
  if (code === 'NOT_FOUND') return operation.remove.length > 0
  return code === 'VERSIONS_DIFFER' && isDisturbed(evidence, at)
}

function isDisturbed(evidence: Evidence, until: number): boolean {
  return (
    evidence.between(0, until, ...STOPS, 'job undo', 'revert', 'offline').length > 0 ||
    evidence.events('rejects').some(({ at }) => at < until)
  )
}

/** Whether the write is invalid, or depends on a key that may never arrive or leave. */
function mayViolateSchema(evidence: Evidence, write: Request): boolean {
  const { changes, declared, at } = write
  if (!evidence.history.hasSchema || changes['cert'] !== undefined) return false
  // A cancellation can remove the key on which another open job depends.
  const hasCancellation = evidence.between(0, at, 'cancel', 'cancel --abort').length > 0
  if (!hasCancellation && !evidence.reachOf(write).some(key => SCHEMA_KEYS.includes(key))) return false
  if (invalidKeys({ ...declared, ...changes }).length > 0) return true
  const removes = ({ changes: own }: Request) => SCHEMA_KEYS.some(key => key in own && own[key] === undefined)
  if (evidence.between(0, at, 'write').some(removes)) return true
  const lacksCert = evidence.history.groups.some(
    ({ name }) => evidence.commits(name, at).at(-1)?.values['cert'] === undefined,
  )
  return (
    (lacksCert || removes(write) || declared['cert'] === undefined) &&
    (isUrgent(write) || isDisturbed(evidence, at))
  )
}
