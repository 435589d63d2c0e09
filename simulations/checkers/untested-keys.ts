import { groupsBefore } from '../cluster/topology.ts'
import { nameOf, timeOf, type Write } from './change-history.ts'
import { asViolations, type Evidence, type Violation } from './evidence.ts'
import { NOTICE_MS, type DownstreamRollout, SoakHistory } from './soak-history.ts'

/**
 * Guarantee 16: if a value reaches a group although no upstream process saw it, the write's response and the job named
 * its key. With `untested: pause`, a user also skipped the wait. A key that an upstream process ran is not named.
 */
export function untestedKeys(evidence: Evidence): Violation[] {
  const history = new SoakHistory(evidence)
  const problems = history.downstreamRollouts.flatMap(downstream => {
    const write = history.writes.find(({ id }) => id === downstream.job.id)
    if (write === undefined) return []
    return write.keys
      .filter(key => history.has(downstream.start, write, key))
      .flatMap(key => problemsOf(history, downstream, write, key))
  })
  return asViolations(16, problems)
}

function problemsOf(
  history: SoakHistory,
  downstream: DownstreamRollout,
  write: Write,
  key: string,
): string[] {
  const { group, start, commits, isSkipped } = downstream
  const { topology, jobs, answers } = history.evidence
  const outcome = jobs.find(({ id }) => id === write.id)?.groups.find(one => one.group === group.name)
  const isListed = outcome?.untested?.includes(key) === true
  const what = `${key} of ${nameOf(write)}`
  const tester = commits.find(one => history.has(one, write, key) && history.hadProcess(one.group, write))
  if (tester !== undefined)
    return isListed && !wasStoppedAtPlan(history, tester.group, write)
      ? [`${what} is listed as untested in ${group.name}, but ${tester.group} ran it`]
      : []
  const upstream = topology.groups.filter(
    ({ name, sets }) => group.after?.groups.includes(name) === true && sets.includes(write.path),
  )
  const runs = upstream.flatMap(({ name }) => history.runsIn(name))
  const wasSeen = groupsBefore(topology, group.name)
    .flatMap(name => history.runsIn(name))
    .some(({ snapshot }) => snapshot.values[key] === write.value)
  // Processes that existed may have been removed later, or a user may have stopped waiting for them.
  const couldRun = runs.length > 0 && !upstream.every(({ name }) => isHiddenIn(history, name, write, key))
  if (upstream.length === 0 || wasSeen || couldRun) return []
  const { warnings = [] } = answers.find(({ job }) => job === write.id) ?? {}
  const mustPause = group.after?.untested === 'pause' && !isSkipped
  const reached = `${what} reached ${group.name} ${timeOf(start.atMs)} and no upstream process had seen it`
  return [
    ...(isListed ? [] : [`${reached}, but the job does not list it as untested`]),
    ...(warnings.some(text => text.includes(key)) ? [] : [`${reached}, but the write did not warn`]),
    ...(mustPause ? [`${reached}, but no user skipped the wait`] : []),
  ]
}

/** A queued job lists its untested keys when it is planned. A process that was down then may run them later. */
function wasStoppedAtPlan(history: SoakHistory, group: string, write: Write): boolean {
  const [first] = history.eventsOf(write, 'rollout.started', 'rollout.waiting')
  if (first === undefined || first.seq === write.seq) return false
  return !history
    .runsIn(group)
    .some(
      ({ lifetime: { fromMs, toMs = Infinity } }) => fromMs <= first.atMs - NOTICE_MS && toMs >= first.atMs,
    )
}

/** Returns whether an earlier write set the key in a later layer of the group. */
function isHiddenIn(history: SoakHistory, group: string, write: Write, key: string): boolean {
  const { sets = [] } = history.evidence.topology.groups.find(({ name }) => name === group) ?? {}
  const later = sets.slice(sets.indexOf(write.path) + 1)
  return history.writes.some(
    one => one.endSeq < write.seq && later.includes(one.path) && one.keys.includes(key),
  )
}
