// The four conditions that every plan must meet in each group. Each property yields its violations.
import { DEPENDENTS, keysOf, pathOf, SCHEMA_KEYS, type Values } from './draw-history.test.kit.ts'
import {
  changedKeys,
  type Delivery,
  endOf,
  type Evidence,
  nameOf,
  type Request,
  valuesText,
} from './evidence.test.kit.ts'

export function invalidKeys(values: Values): readonly string[] {
  return DEPENDENTS.filter(key => values[key] !== undefined && values['cert'] === undefined)
}

export function mayWaitAtGate({ changes }: Request): boolean {
  return SCHEMA_KEYS.some(key => key in changes)
}

/** No candidate adds a violation of the schema. An undo may. */
export function* schemas(evidence: Evidence): Iterable<string> {
  for (const { group, job, values, before } of evidence.events('offers')) {
    if (evidence.requestOf(job)?.operation.do === 'config undo') continue
    const added = invalidKeys(values).filter(key => !invalidKeys(before).includes(key))
    if (added.length > 0) yield `${group.name} offers ${valuesText(values, added)} without cert`
  }
}

/** A group with one of a job's values has that job's value, or a newer one, for its other keys. */
export function* wholeJobs(evidence: Evidence): Iterable<string> {
  for (const { at, is, group, values } of evidence.events('offers', 'restores'))
    for (const [key, value] of Object.entries(values)) {
      const writer = evidence.numbered(value)
      // A value that a later request repeats also belongs to that request.
      if (writer === undefined || evidence.isRequested(key, value, writer.at, at)) continue
      // After `rollout undo` has brought an undone job back, the values of its undo are the newer ones.
      const [undone] = evidence
        .between(writer.at, at, 'job undo')
        .filter(one => evidence.targetOf(one) === writer)
      if (undone !== undefined && evidence.between(undone.at, at, 'rollout undo').length > 0) continue
      // `config undo` asks for one path only, so it is a newer change than a job of several paths.
      const restored = evidence
        .between(writer.at, at, 'config undo')
        .flatMap(({ operation }) => ('path' in operation ? operation.path : []))
      const missing = keysOf(group.paths)
        .filter(other => other in writer.changes && writer.changes[other] !== writer.declared[other])
        .filter(other => !evidence.isRequested(other, values[other], writer.at - 1, at))
        .filter(
          other => pathOf(other) === pathOf(key) || ![key, other].some(one => restored.includes(pathOf(one))),
        )
      if (missing.length > 0)
        yield `${group.name} ${is} ${key}=${value} with the older ${valuesText(values, missing)}`
    }
}

/** Each undone key gets the value that this group had committed before. A group without the change stays as it is. */
export function* undo(evidence: Evidence): Iterable<string> {
  for (const delivery of evidence.events('restores')) {
    const { at, group, job, values, before } = delivery
    const undone = evidence.withReplaced(undoneBy(evidence, evidence.requestOf(job)))
    for (const key of changedKeys(before, values)) {
      const text = `${group.name} restores ${valuesText(values, [key])} over ${before[key] ?? 'none'}`
      if (!evidence.hadCommitted(group.name, key, values[key], at)) yield `${text}, but never committed that`
      else if (undone.length === 0 || undone.some(one => key in one.repeats)) continue
      else if (!isValueOf(undone, key, before[key])) yield `${text}, which the undone job did not write`
      else if (!valuesBefore(evidence, delivery, undone, key).includes(values[key]))
        yield `${text}, but had another value before the undone job`
    }
  }
}

/** Returns the writes that an undo removes, or none if the history does not determine them. */
export function undoneBy(evidence: Evidence, request: Request | undefined): readonly Request[] {
  if (request === undefined) return []
  const { operation, at } = request
  let target = operation.do === 'job undo' ? evidence.targetOf(request) : undefined
  if (operation.do === 'config undo') {
    const earlier = evidence.requests.filter(one => one.job !== undefined && one.at < at)
    if (
      earlier.every(one => one.operation.do === 'write' && one.end?.state === 'succeeded' && endOf(one) < at)
    )
      target = earlier.findLast(({ changes, declared }) =>
        keysOf([operation.path]).some(key => key in changes && changes[key] !== declared[key]),
      )
  }
  const family = evidence.family(target)
  return family.every(one => one.operation.do === 'write') ? family : []
}

function isValueOf(writes: readonly Request[], key: string, value: number | undefined): boolean {
  return writes.some(({ changes }) => key in changes && changes[key] === value)
}

/** Returns the values that the writes replaced in the group. A value can arrive more than once. */
function valuesBefore(evidence: Evidence, { group, at }: Delivery, writes: readonly Request[], key: string) {
  return evidence
    .commits(group.name, at)
    .filter(({ values, before }) => values[key] !== before[key] && isValueOf(writes, key, values[key]))
    .map(({ before }) => before[key])
}

/** A paused value reaches no further node and does not commit, until a user resumes or stops its rollout. */
export function* pause(evidence: Evidence): Iterable<string> {
  const arrivals = evidence.arrivals('runs', 'rejects', 'commits', 'restores')
  for (const { at: from, operation } of evidence.accepted('pause')) {
    const name = 'group' in operation ? operation.group : ''
    const paused = evidence.latest(name, from)
    const owner = paused && evidence.requestOf(paused.job)
    if (paused?.is !== 'offers' || owner === undefined) continue
    const release = evidence
      .between(from, Infinity, 'resume', 'abort', 'rollout undo')
      .find(one => 'group' in one.operation && one.operation.group === name)
    const until = Math.min(release?.at ?? Infinity, endOf(owner))
    for (const { at, group, key, value, text } of arrivals) {
      if (group.name !== name || at < from || at > until || paused.values[key] !== value) continue
      // After an undo of its key, a write of the same value is a new change.
      const undo = evidence.between(from, at, 'config undo', 'job undo').find(({ changes }) => key in changes)
      if (undo !== undefined && evidence.isRequested(key, value, undo.at, at)) continue
      if (!evidence.hadCommitted(name, key, value, from))
        yield `${text} while ${nameOf(owner)} is paused there`
    }
  }
}
