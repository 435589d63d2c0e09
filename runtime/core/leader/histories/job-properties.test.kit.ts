// The promises about a job's progress and outcome. Each property yields its violations.
import { BASE, keysOf, pathOf } from './draw-history.test.kit.ts'
import {
  changedKeys,
  type Delivery,
  endOf,
  type Evidence,
  nameOf,
  subjectOf,
  valuesText,
} from './evidence.test.kit.ts'
import { undoneBy } from './gate-properties.test.kit.ts'

export function* jobsEnd({ requests, crash }: Evidence): Iterable<string> {
  for (const one of crash === undefined ? requests : [])
    if (one.job !== undefined && one.end === undefined) yield `${nameOf(one)} never ends`
}

/** A returning node may reject a committed revision only if it was resumed, ran elsewhere, or could not be tested. */
function followingNodes(evidence: Evidence) {
  const isReleased = ({ at, group, job }: Delivery): boolean => {
    const from = evidence.latest(group.name, at)?.at ?? 0
    return (
      evidence.between(from, at, 'resume').some(one => subjectOf(one) === group.name) ||
      evidence
        .events('runs')
        .some(one => one.group === group && one.job === job && changedKeys(one.before, one.values).length > 0)
    )
  }
  const bad = evidence
    .arrivals('commits')
    .filter(one => evidence.isBad(one.value, one.group) && (isReleased(one) || evidence.isUntested(one)))
  return (evidence.final?.nodes ?? []).filter(({ name }) => {
    const last = evidence.events('runs', 'rejects').findLast(({ node }) => node === name)
    return !bad.some(({ group, key, value }) => group === last?.group && last.values[key] === value)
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
        one => !one.behind && key in one.changes && ![value, one.declared[key]].includes(one.changes[key]),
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
    if (!isUrgent && !evidence.isReleased(key, writer.at, at)) yield `${text} before ${group.after}`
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

/** A job takes over only a job whose keys it changes, and both get the same outcome. */
export function* takeover(evidence: Evidence): Iterable<string> {
  for (const one of evidence.accepted('write')) {
    const [owner, taken] = [evidence.ownerOf(one), evidence.family(one).slice(1)]
    if (
      one.end?.state !== owner.end?.state &&
      !evidence
        .accepted('cancel', 'cancel --abort')
        .some(stop => evidence.family(evidence.targetOf(stop)).includes(one))
    )
      yield `${nameOf(one)} ${one.end?.state}, but its successor ${nameOf(owner)} ${owner.end?.state}`
    // A queued job is tied to the job ahead of it.
    const tied = [...taken, ...taken.flatMap(({ behind = '' }) => evidence.requestOf(behind) ?? [])]
    if (taken.length > 0 && !one.behind && !tied.some(other => evidence.sharesKey(one, other)))
      yield `${nameOf(one)} takes over a job of other keys`
  }
}

/** `job undo` is refused if a later job has changed the same key. */
export function* undoConflicts(evidence: Evidence): Iterable<string> {
  for (const undo of evidence.accepted('job undo')) {
    const target = evidence.targetOf(undo)
    if (target?.operation.do !== 'write' || target.end?.state !== 'succeeded' || target.successor) continue
    if (evidence.between(target.at, undo.at, 'job undo', 'config undo', 'rollout undo', 'revert').length > 0)
      continue
    for (const key of target.operation.set) {
      const later = evidence.numbered(undo.declared[key])
      if (later?.end?.state === 'succeeded' && later.at > endOf(target))
        yield `${nameOf(undo)} is accepted, although ${nameOf(later)} changed ${key}`
    }
  }
}
