import { type AcceptedJob, ChangeHistory, nameOf, PROMPT_MS, timeOf, type Write } from './change-history.ts'
import { declaredJobs } from './declared-jobs.ts'
import { asViolations, type Evidence, type Violation } from './evidence.ts'

/**
 * Guarantee 17: a replaced value goes no further. The replaced job ends as the later job does, and the later job
 * delivers its other keys. A job that waits for a soak blocks no other job.
 */
export function replacedValues(evidence: Evidence): Violation[] {
  const history = new ChangeHistory(evidence)
  const findings = history.writes.flatMap(earlier => {
    const advances = earlier.keys.flatMap(key => {
      const stopper = replacerOf(history, earlier, [key])
      return stopper === undefined ? [] : advancesAfter(history, earlier, [key], stopper)
    })
    const later = replacerOf(history, earlier)
    if (later === undefined || !takesOver(history, earlier, later)) return advances
    return [...advances, ...differentOutcome(earlier, later), ...droppedKeys(history, earlier, later)]
  })
  return asViolations(17, [...findings, ...history.writes.flatMap(write => blockedBySoak(history, write))])
}

/** Returns the first write that changed one of these keys while a write was unfinished, and did not queue behind it. */
export function replacerOf(history: ChangeHistory, earlier: Write, own = earlier.keys): Write | undefined {
  return history.writes.find(
    ({ id, seq, path, keys }) =>
      seq > earlier.seq &&
      seq <= earlier.endSeq &&
      path === earlier.path &&
      keys.some(key => own.includes(key)) &&
      !jobsAheadOf(history, id).includes(earlier.id),
  )
}

/**
 * Returns the jobs that a job may queue behind and did, with those that they took over. It may after three replacements
 * in a row, or if it writes only some keys of an urgent job whose rollout has started.
 */
function jobsAheadOf(history: ChangeHistory, job: string): readonly string[] {
  const jobs = new Map(declaredJobs(history.evidence.records).map(one => [one.id, one]))
  const withReplaced = (id: string): string[] => [id, ...(jobs.get(id)?.replaces ?? []).flatMap(withReplaced)]
  const later = history.writes.find(({ id }) => id === job)
  const keepsUrgentKeys = ({ id, isUrgent, keys }: Write): boolean =>
    isUrgent &&
    later?.isUrgent === false &&
    keys.some(key => !later.keys.includes(key)) &&
    history.eventsOf({ id }, 'rollout.started').some(({ seq }) => seq <= later.seq)
  return (jobs.get(job)?.behind ?? [])
    .map(withReplaced)
    .filter(ids => ids.length > 3 || history.writes.some(one => one.id === ids[0] && keepsUrgentKeys(one)))
    .flat()
}

/** An urgent write carries no other change, so an earlier job continues if it has any other key to deliver. */
function takesOver(history: ChangeHistory, earlier: Write, later: Write): boolean {
  const hasOwnKeys = earlier.keys.some(key => !later.keys.includes(key))
  // An urgent job keeps its other keys, because its successor would delay them.
  if (earlier.isUrgent && hasOwnKeys) return false
  const mayHaveMore = hasOwnKeys || history.openAt(earlier).length > 0 || history.openAt(later).length > 1
  return !(later.isUrgent && mayHaveMore) && wasInProgress(history, earlier, later)
}

/** Finds waves, groups and commits that a write's values reach after the job `stopper` was accepted. */
export function advancesAfter(
  history: ChangeHistory,
  write: Write,
  keys: readonly string[],
  stopper: AcceptedJob,
): string[] {
  const untilSeq = history.onlyEditsUntil(stopper.seq)
  // A user who restores the previous version asks for the value again.
  const isRestored = history.jobs.some(
    ({ seq, operation }) => seq > stopper.seq && operation?.kind === 'undo-config',
  )
  return history
    .ofType('rollout.started', 'rollout.wave', 'rollout.handed-over', 'group.committed')
    .filter(({ seq, job }) => seq > stopper.seq && (seq < untilSeq || (job === write.id && !isRestored)))
    // A user who rolls back to a revision asks for its values. That commit names the job that it ends.
    .filter(({ seq, data }) => seq < untilSeq || data['kind'] !== 'rollback')
    .flatMap(event => {
      const { type, group, revision, atMs } = event
      // A group that has committed the value keeps it until the later job arrives.
      const before = history.commitBefore(group, stopper.seq + 1)
      // A rollout that the write started before it was stopped has its values, even if no process saw them.
      const isOld = history
        .eventsOf(write, 'rollout.started')
        .some(one => one.group === group && one.revision === revision && one.seq < stopper.seq)
      const key = keys.find(one =>
        isOld
          ? history.has(event, write, one) !== false && history.has(before, write, one) !== true
          : history.has(event, write, one) === true && history.has(before, write, one) === false,
      )
      if (key === undefined) return []
      return [
        `${key}=${write.value} went further after ${nameOf(stopper)} stopped it: ${type} of ${group}@${revision} ${timeOf(atMs)}`,
      ]
    })
}

/** Returns whether a write had a group left to reach, and nothing but the later write stopped it. */
function wasInProgress(history: ChangeHistory, earlier: Write, later: Write): boolean {
  const before = (...types: string[]) =>
    history.eventsOf(earlier, ...types).filter(({ seq }) => seq < later.seq)
  const committed = new Set(before('group.committed').map(({ group }) => group))
  const hasFailed = before('rollout.undone', 'rollout.stopped').some(
    ({ data }) => !String(data['reason']).startsWith('interrupted'),
  )
  const isCancelled = history.evidence.answers.some(
    ({ operation, job }) => operation.kind === 'cancel' && job === earlier.id,
  )
  return (
    history.groupsOf(earlier).some(group => !committed.has(group)) &&
    history.onlyEditsUntil(earlier.seq) > later.endSeq &&
    !hasFailed &&
    !isCancelled
  )
}

function differentOutcome(earlier: Write, later: Write): string[] {
  if (earlier.state === later.state && earlier.endSeq >= later.endSeq) return []
  return [
    `${nameOf(earlier)} ended as ${earlier.state} in record ${earlier.endSeq}, but ${nameOf(later)}, which replaced it, ended as ${later.state} in record ${later.endSeq}`,
  ]
}

function droppedKeys(history: ChangeHistory, earlier: Write, later: Write): string[] {
  if (later.state !== 'succeeded') return []
  const rewritten = history.writes.flatMap(({ seq, keys }) => (seq > earlier.seq ? keys : []))
  return history.groupsOf(later).flatMap(group => {
    const commit = history.commitBefore(group, earlier.endSeq + 1)
    return earlier.keys
      .filter(key => !rewritten.includes(key) && history.has(commit, earlier, key) === false)
      .map(key => `${nameOf(later)} replaced ${nameOf(earlier)} and succeeded, but ${group} lacks ${key}`)
  })
}

/** Finds a write that makes no progress although every other unfinished job only waits for a soak. */
function blockedBySoak(history: ChangeHistory, write: Write): string[] {
  const open = history.openAt(write)
  const untilMs = write.atMs + PROMPT_MS
  if (open.length === 0 || !open.every(job => isOnlySoaking(history, job, write.seq, untilMs))) return []
  if (history.isFrozenAt(write.seq) || history.hasFaults(write.atMs, untilMs)) return []
  if (jobsAheadOf(history, write.id).length > 0) return []
  const progress = history.eventsOf(write, 'rollout.started', 'rollout.waiting', 'job.ended')
  if (progress.some(({ atMs }) => atMs <= untilMs)) return []
  return [
    `${nameOf(write)} was blocked ${timeOf(untilMs)} by ${open.map(nameOf).join(' and ')}, which only waited for a soak`,
  ]
}

function isOnlySoaking(history: ChangeHistory, job: AcceptedJob, seq: number, untilMs: number): boolean {
  const events = history.eventsOf(job, 'rollout.soaking', 'rollout.started', 'group.committed')
  const last = history
    .groupsOf(job)
    .map(group => events.findLast(one => one.group === group && one.atMs <= untilMs))
  return (
    last.some(one => one?.type === 'rollout.soaking') &&
    last.every(one => one !== undefined && one.seq < seq && one.type !== 'rollout.started')
  )
}
