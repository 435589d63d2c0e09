import { type AcceptedJob, ChangeHistory, nameOf, PROMPT_MS, timeOf, type Write } from './change-history.ts'
import { asViolations, type Evidence, type Violation } from './evidence.ts'
import { lostWrites, movedValues, waitsOf } from './overtaken-changes.ts'
import { advancesAfter, replacerOf } from './replaced-values.ts'

/**
 * Guarantee 18: an undo is immediate. It waits for no order, soak, window, freeze or wave. When it succeeds, no
 * connected node runs the undone values. Later writes of other keys stay, and neither skip their soak nor get lost.
 */
export function immediateUndos(evidence: Evidence): Violation[] {
  const history = new ChangeHistory(evidence)
  const findings = history.jobs.flatMap(undo => {
    const undone = undoneBy(history, undo)
    if (undone === undefined) return []
    const related = takenOverBy(history, undone)
    const others = history.writes.filter(
      other => !related.includes(other) && !other.keys.some(key => undone.keys.includes(key)),
    )
    return [
      ...waitsOf(history, undo),
      ...lateCommits(history, undo, undone),
      ...advancesAfter(history, undone, undone.keys, undo),
      ...stillRunningUndoneValue(history, undo, undone),
      ...movedValues(history, undo, others),
      ...lostWrites(history, undo, others),
    ]
  })
  return asViolations(18, findings)
}

/** Returns the write that a job undoes, if the requests leave no doubt about it. */
function undoneBy(history: ChangeHistory, undo: AcceptedJob): Write | undefined {
  const { operation } = undo
  if (operation?.kind === 'undo-job') return history.writes.find(({ value }) => value === operation.of)
  if (operation?.kind !== 'undo-config') return undefined
  // The previous version is what the groups ran only if its job had succeeded before the last write.
  const [previous, last] = history
    .ofType('configset.declared', 'configset.deleted')
    .filter(({ seq, data }) => data['path'] === operation.path && seq < undo.seq)
    .map(({ seq }) => history.jobs.find(job => job.seq === seq))
    .slice(-2)
  const write = history.writes.find(({ id }) => id === last?.id)
  if (write === undefined || previous?.state !== 'succeeded' || previous.endSeq > write.seq) return undefined
  const isAlone = history.openAt(write).length === 0 && history.onlyEditsUntil(previous.seq) === undo.seq
  return isAlone && (write.endSeq >= undo.seq || write.state === 'succeeded') ? write : undefined
}

/** Returns a write and the writes that it replaced, directly or through others. */
function takenOverBy(history: ChangeHistory, write: Write): Write[] {
  const replaced = history.writes.filter(earlier => replacerOf(history, earlier) === write)
  return [write, ...replaced.flatMap(earlier => takenOverBy(history, earlier))]
}

/** Finds groups whose committed revision still has an undone value shortly after the undo was accepted. */
function lateCommits(history: ChangeHistory, undo: AcceptedJob, undone: Write): string[] {
  const dueMs = undo.atMs + PROMPT_MS
  if (history.hasFaults(undo.atMs, dueMs)) return []
  const commits = history.ofType('group.committed').filter(({ atMs }) => atMs <= dueMs)
  return history.groupsOf(undone).flatMap(group => {
    const own = commits.filter(one => one.group === group && one.seq >= undo.seq)
    const since = [history.commitBefore(group, undo.seq), ...own]
    return undone.keys
      .filter(key => since.every(commit => history.has(commit, undone, key) === true))
      .map(key => `${nameOf(undo)} had not removed ${key}=${undone.value} from ${group} ${timeOf(dueMs)}`)
  })
}

/** Finds processes on connected nodes that run an undone value when the undo succeeds. */
function stillRunningUndoneValue(history: ChangeHistory, undo: AcceptedJob, undone: Write): string[] {
  if (undo.state !== 'succeeded' || history.onlyEditsUntil(undo.seq) <= undo.endSeq) return []
  const { observations, programs } = history.evidence
  const last = new Map(
    observations.filter(({ atMs }) => atMs <= undo.endMs).map(one => [`${one.node}/${one.process}`, one]),
  )
  return [...last].flatMap(([name, { node, atMs, snapshot }]) => {
    const key = undone.keys.find(one => snapshot.values[one] === undone.value)
    const isUp = programs.some(
      lifetime =>
        lifetime.name === name && lifetime.fromMs <= atMs && (lifetime.toMs ?? Infinity) > undo.endMs,
    )
    if (key === undefined || !isUp || !history.isConnected(node, snapshot.group, undo.atMs, undo.endMs))
      return []
    return [`${nameOf(undo)} succeeded ${timeOf(undo.endMs)}, but ${name} still ran ${key}=${undone.value}`]
  })
}
