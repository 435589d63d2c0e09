// The promises about a job's progress and outcome. Each property yields its violations.
import { BASE, keysOf, pathOf, SCHEMA_KEYS } from './draw-history.test.kit.ts'
import { endOf, type Evidence, nameOf, type Request, valuesText } from './evidence.test.kit.ts'
import { invalidKeys, undoneBy } from './gate-properties.test.kit.ts'

export function* jobsEnd({ requests, crash }: Evidence): Iterable<string> {
  for (const one of crash === undefined ? requests : [])
    if (one.job !== undefined && one.end === undefined) yield `${nameOf(one)} never ends`
}

/** A node that was offline during a rollout may reject the committed values when it returns. */
function followingNodes(evidence: Evidence) {
  return (evidence.final?.nodes ?? []).filter(({ name }) => {
    const last = evidence.events('runs', 'rejects').findLast(({ node }) => node === name)
    const wasOffline = evidence
      .accepted('offline')
      .some(({ operation }) => 'node' in operation && operation.node === name)
    return !wasOffline || last?.is !== 'rejects'
  })
}

/** At rest, each node runs what is declared, or the path is held. */
export function* atRest(evidence: Evidence): Iterable<string> {
  const { final } = evidence
  for (const { name, paths, held, values } of followingNodes(evidence)) {
    const keys = keysOf(paths.filter(path => !held.includes(path))).filter(
      key => values[key] !== final?.declared[key],
    )
    if (keys.length > 0) yield `${name} runs the undeclared ${valuesText(values, keys)}`
  }
}

/** A replaced value starts no further wave and no further group. */
export function* replaced(evidence: Evidence): Iterable<string> {
  for (const { at, group, key, value, writer, text } of evidence.arrivals('offers', 'commits', 'runs')) {
    const later = evidence
      .between(writer.at, Math.min(at, endOf(writer)), 'write', 'revert')
      .find(
        one => !one.isQueued && key in one.changes && ![value, one.declared[key]].includes(one.changes[key]),
      )
    if (later === undefined || evidence.hadCommitted(group.name, key, value, at)) continue
    const isRetried = evidence.between(later.at, at, 'retry').some(({ declared }) => declared[key] === value)
    // Once the replacement is undone, an earlier manifest may deliver the value that it repeats.
    const isRestored = evidence
      .between(later.at, at, 'job undo', 'config undo')
      .some(({ changes }) => changes[key] === value)
    if (!isRetried && !evidence.isRequested(key, value, isRestored ? writer.at : later.at, at))
      yield `${text}, which ${nameOf(later)} replaced`
  }
}

/** A shared value reaches a group after its upstream group, unless it is urgent, restored or released by a user. */
export function* order(evidence: Evidence): Iterable<string> {
  for (const { at, group, key, value, writer, text } of evidence.arrivals('offers', 'restores')) {
    if (group.after === undefined || pathOf(key) !== BASE) continue
    if ([group.after, group.name].some(name => evidence.hadCommitted(name, key, value, at))) continue
    // An urgent manifest without a change speeds up the values that it repeats.
    const isUrgent = evidence
      .between(writer.at - 1, at, 'write')
      .filter(
        one =>
          one === writer || (one.repeats[key] === value && !keysOf([BASE]).some(own => own in one.changes)),
      )
      .some(({ operation }) => operation.do === 'write' && operation.isUrgent)
    if (!isUrgent && evidence.between(writer.at, at, 'skip-wait').length === 0)
      yield `${text} before ${group.after}`
  }
}

/** An urgent edit carries no other change. */
export function* urgentAlone(evidence: Evidence): Iterable<string> {
  for (const { job, key, text } of evidence.arrivals('offers')) {
    const request = evidence.requestOf(job)
    if (request?.operation.do !== 'write' || !request.operation.isUrgent) continue
    if (
      !evidence
        .family(request)
        .some(
          one => 'isUrgent' in one.operation && one.operation.isUrgent && evidence.reachOf(one).includes(key),
        )
    )
      yield `${text} with the urgent ${nameOf(request)}`
  }
}

/** After a successful `job undo`, the job's values are gone, and return only on request. */
export function* undoneIsGone(evidence: Evidence): Iterable<string> {
  for (const request of evidence.accepted('job undo')) {
    const { end } = request
    if (end?.state !== 'succeeded') continue
    const undone = undoneBy(evidence, request)
    const places = [
      { at: end.at, text: 'a ConfigSet declares', values: end.declared },
      ...[...end.running].map(([node, values]) => ({ at: end.at, text: `${node} runs`, values })),
      ...evidence.events('offers', 'restores').map(one => ({ ...one, text: `${one.group.name} ${one.is}` })),
    ]
    for (const { at, text, values } of places) {
      const isRedone = evidence
        .between(request.at, at, 'job undo')
        .some(one => evidence.targetOf(one) === request)
      if (at < end.at || isRedone || evidence.between(request.at, at, 'rollout undo').length > 0) continue
      for (const [key, value] of Object.entries(values))
        if (
          undone.some(one => one === evidence.numbered(value)) &&
          !evidence.isRequested(key, value, request.at, at)
        )
          yield `${text} ${key}=${value} after the undo ${nameOf(request)}`
    }
  }
}

/** A successful write's values run and stay declared, until a user changes or undoes them. */
export function* successLasts(evidence: Evidence): Iterable<string> {
  const { final } = evidence
  if (final === undefined) return
  for (const write of evidence.accepted('write')) {
    if (write.end?.state !== 'succeeded') continue
    if (evidence.between(write.at, Infinity, 'config undo', 'rollout undo').length > 0) continue
    const undone = evidence
      .between(write.at, Infinity, 'job undo')
      .flatMap(one => evidence.withReplaced(evidence.family(evidence.targetOf(one))))
    if (undone.some(one => one === write || one.operation.do !== 'write')) continue
    const later = evidence.between(write.at, Infinity, 'write', 'revert')
    for (const [key, value] of Object.entries(write.changes)) {
      if (value === write.declared[key] || later.some(({ changes }) => key in changes)) continue
      const nodes = followingNodes(evidence).filter(({ paths }) => paths.includes(pathOf(key)))
      for (const { name, values } of [...nodes, { name: pathOf(key), values: final.declared }])
        if (values[key] !== value)
          yield `${nameOf(write)} succeeded, but ${name} ends with ${valuesText(values, [key])}`
    }
  }
}

/** A good change succeeds although a process rejects another one. */
export function* goodSurvives(evidence: Evidence): Iterable<string> {
  for (const write of unexplainedFailures(evidence))
    if (followsRejection(evidence, write)) yield `${nameOf(write)} ${write.end?.state}: ${write.end?.reason}`
}

/** Central refuses no valid write or undo, and fails none. */
export function* validPasses(evidence: Evidence): Iterable<string> {
  for (const write of unexplainedFailures(evidence))
    if (!followsRejection(evidence, write)) yield `${nameOf(write)} ${write.end?.state}: ${write.end?.reason}`
  for (const one of evidence.requests)
    if (one.refusal !== undefined && !mayRefuse(evidence, one))
      yield `${nameOf(one)} is refused: ${one.refusal.message}`
}

const STOPS = ['abort', 'cancel', 'cancel --abort', 'rollout undo', 'config undo'] as const

function followsRejection(evidence: Evidence, write: Request): boolean {
  return evidence.events('rejects').some(({ at }) => at < endOf(write))
}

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
          .some(later => !family.includes(later) && sharesKey(evidence, one, later)),
      )
  }
  if (operation.do !== 'write') return true
  if (code === 'INVALID') return mayViolateSchema(evidence, request, at)
  // The repeat of a stopped removal is a retry, which needs the right to control each group.
  if (code === 'DENIED') return operation.set.length === 0 && isDisturbed(evidence, at)
  if (code === 'NOT_FOUND') return operation.remove.length > 0
  return code === 'VERSIONS_DIFFER' && isDisturbed(evidence, at)
}

function isDisturbed(evidence: Evidence, until: number): boolean {
  return (
    evidence.between(0, until, ...STOPS, 'job undo', 'revert', 'offline').length > 0 ||
    evidence.events('rejects').some(({ at }) => at < until)
  )
}

function sharesKey(evidence: Evidence, one: Request, other: Request): boolean {
  return evidence.reachOf(one).some(key => evidence.reachOf(other).includes(key))
}

/** Whether the write is invalid, or depends on a key that may never arrive or leave. */
function mayViolateSchema(evidence: Evidence, write: Request, until: number): boolean {
  const { changes, declared, operation, at } = write
  if (!evidence.history.hasSchema || changes['cert'] !== undefined) return false
  if (!evidence.reachOf(write).some(key => SCHEMA_KEYS.includes(key))) return false
  if (invalidKeys({ ...declared, ...changes }).length > 0) return true
  const removes = ({ changes: own }: Request) => SCHEMA_KEYS.some(key => key in own && own[key] === undefined)
  if (evidence.between(0, until, 'write').some(removes)) return true
  // A write that queues behind this job cannot deliver the key first.
  if (evidence.between(at, until, 'write').some(one => one.isQueued && 'cert' in one.changes)) return true
  const lacksCert = evidence.history.groups.some(({ name }) =>
    evidence
      .commits(name, until)
      .slice(evidence.commits(name, at).length - 1)
      .some(({ values }) => values['cert'] === undefined),
  )
  const isUrgent = operation.do === 'write' && operation.isUrgent
  return (
    (lacksCert || removes(write) || declared['cert'] === undefined) &&
    (isUrgent || isDisturbed(evidence, until))
  )
}

/** Returns the failed writes that no user stopped, and that share no key with a concurrent bad change. */
function unexplainedFailures(evidence: Evidence): readonly Request[] {
  return evidence.accepted('write').filter(write => {
    if (write.end === undefined || write.end.state === 'succeeded') return false
    const until = write.end.at
    const related = new Set([write])
    for (const one of related)
      for (const other of evidence.between(0, until, 'write', 'revert', 'retry', 'keep'))
        if (other.at < endOf(one) && one.at < endOf(other) && sharesKey(evidence, one, other))
          related.add(other)
    const from = Math.min(...[...related].map(({ at }) => at))
    if (evidence.between(from, until, ...STOPS).length + evidence.between(0, until, 'offline').length > 0)
      return false
    const undone = evidence.between(from, until, 'job undo').flatMap(one => evidence.targetOf(one) ?? [])
    if (undone.some(({ operation }) => operation.do !== 'write')) return false
    return ![...related].some(one => {
      const { operation, repeats } = one
      if (operation.do !== 'write' || operation.badIn !== undefined || undone.includes(one)) return true
      // A manifest or a removal may repeat a stopped change.
      const mayRepeat = Object.keys(repeats).length + operation.remove.length > 0
      return (mayRepeat && isDisturbed(evidence, until)) || mayViolateSchema(evidence, one, until)
    })
  })
}
