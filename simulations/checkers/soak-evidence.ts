import { policyChain } from '../cluster/topology.ts'
import { type JournalEvent, nameOf, PROMPT_MS, timeOf } from './change-history.ts'
import { asViolations, type Evidence, type Violation } from './evidence.ts'
import { nodesIn } from './policy-terms.ts'
import { coveredMs, type Period, type ProcessRun } from './process-runs.ts'
import { CLOCK_TOLERANCE, NOTICE_MS, type DownstreamRollout, SoakHistory } from './soak-history.ts'
import { reportedGroups } from './wire-history.ts'

/** Central learns within this time that a machine lost power, or that a fault has ended. */
const SILENCE_MS = 30_000
const MAX_RESTARTS_DEFAULT = 1

/**
 * Guarantee 16: a soak counts the time in which an upstream process ran the change, and no other time. Too many crashes
 * on more nodes than the failure budget stop the change. A restart does not discard the time that was already counted.
 */
export function soakEvidence(evidence: Evidence): Violation[] {
  const history = new SoakHistory(evidence)
  const problems = history.downstreamRollouts
    .filter(({ isSkipped, soakMs }) => !isSkipped && soakMs > 0)
    .flatMap(downstream => [
      ...downstream.commits
        .filter(({ group }) => history.hadProcess(group, downstream.job))
        .flatMap(commit => [
          ...soakTooShort(history, downstream, commit),
          ...ignoredCrashes(history, downstream, commit),
        ]),
      ...soakTooLong(history, downstream),
    ])
  return asViolations(16, problems)
}

/** Returns the runs of the committed or a later revision that still have the values which go downstream. */
function runsOfChange(
  history: SoakHistory,
  { job, start }: DownstreamRollout,
  commit: JournalEvent,
): ProcessRun[] {
  const write = history.writes.find(({ id }) => id === job.id)
  const keys = write?.keys.filter(key => history.has(commit, write, key) && history.has(start, write, key))
  return history
    .runsIn(commit.group)
    .filter(({ snapshot }) => snapshot.revision >= commit.revision)
    .filter(({ snapshot }) => (keys ?? []).every(key => snapshot.values[key] === write?.value))
}

/** Central cannot know at once that a process is down, and during a fault it may not know at all. */
function soakTooShort(history: SoakHistory, downstream: DownstreamRollout, commit: JournalEvent): string[] {
  const { job, group, soakMs, start } = downstream
  const runs = runsOfChange(history, downstream, commit)
  const presumedRuns: Period[] = [
    ...runs.map(({ fromMs, toMs, lifetime }) => {
      return { fromMs, toMs: toMs + (lifetime.end === 'power' ? SILENCE_MS : NOTICE_MS) }
    }),
    ...history.evidence.spans.map(({ fromMs, toMs = Infinity }) => ({ fromMs, toMs: toMs + SILENCE_MS })),
  ]
  const soak = { fromMs: job.atMs, toMs: start.atMs }
  if (coveredMs(presumedRuns, soak) >= soakMs * CLOCK_TOLERANCE) return []
  return [
    `${nameOf(job)} started in ${group.name} ${timeOf(start.atMs)}, but ${commit.group} had run it for only ` +
      `${seconds(coveredMs(runs, soak))} of the soak of ${seconds(soakMs)}`,
  ]
}

function ignoredCrashes(history: SoakHistory, downstream: DownstreamRollout, commit: JournalEvent): string[] {
  const { job, group, start } = downstream
  const { topology } = history.evidence
  const soaking = soakStart(history, downstream)
  if (soaking === undefined) return []
  const fromMs = soaking.atMs + PROMPT_MS
  // The group may queue behind another job after its soak has ended.
  const untilMs = Math.min(start.atMs, soaking.atMs + downstream.soakMs * CLOCK_TOLERANCE) - NOTICE_MS
  const policy = topology.groups.find(({ name }) => name === commit.group)?.policy
  const allowed = policy?.with.maxRestarts ?? MAX_RESTARTS_DEFAULT
  // A crash on a later candidate counts only once that candidate commits.
  const committed = history
    .ofType('group.committed')
    .filter(
      one =>
        one.group === commit.group &&
        one.atMs < untilMs &&
        one.data['kind'] !== 'restore' &&
        one.data['kind'] !== 'rollback',
    )
  const crashes = runsOfChange(history, downstream, commit).filter(
    ({ node, lifetime, toMs, snapshot }) =>
      committed.some(({ revision }) => revision === snapshot.revision) &&
      lifetime.end === 'crash' &&
      lifetime.toMs === toMs &&
      toMs > fromMs &&
      toMs < untilMs &&
      !hasCopies(history, node) &&
      history.isConnected(node, commit.group, commit.atMs, start.atMs),
  )
  const failed = [
    ...Map.groupBy([...new Set(crashes.map(({ lifetime }) => lifetime))], ({ name }) => name),
  ].filter(([, { length }]) => length > allowed)
  const nodes = topology.nodes.filter(({ groups }) => groups.includes(commit.group))
  const { size } = new Set(failed.map(([, [first]]) => first?.machine))
  const budget = policy && policyChain(policy).at(-1)?.with.failureBudget
  if (size <= nodesIn(budget ?? 0, nodes.length, Math.floor)) return []
  return failed.map(
    ([name, { length }]) =>
      `${nameOf(job)} started in ${group.name} ${timeOf(start.atMs)}, although ${name} crashed ${length} times during the soak`,
  )
}

/** A process has not crashed while another of its instances runs. */
function hasCopies({ evidence }: SoakHistory, node: string): boolean {
  const plan = evidence.topology.nodes.find(({ name }) => name === node)
  return plan?.processes.some(({ process }) => process !== undefined) === true
}

/** If nothing else delays the group, it starts once all upstream processes have run the change for the soak time. */
function soakTooLong(history: SoakHistory, downstream: DownstreamRollout): string[] {
  const { job, group, soakMs, start, commits } = downstream
  const soaking = soakStart(history, downstream)
  const [commit] = commits
  if (soaking === undefined || commit === undefined || group.after?.groups.length !== 1) return []
  const soak = { fromMs: soaking.atMs, toMs: start.atMs }
  const isAlone = history.jobs.every(one => one === job || one.endSeq < job.seq || one.seq > start.seq)
  const wasFrozen = history.ofType('cluster.thawed').some(({ seq }) => seq >= job.seq && seq <= start.seq)
  const all = history.runsIn(commit.group).filter(({ fromMs }) => fromMs <= start.atMs)
  const isConnected = all.every(({ node }) => history.isConnected(node, commit.group, job.atMs, start.atMs))
  if (!isAlone || wasFrozen || !isConnected || all.length === 0) return []
  const good = runsOfChange(history, downstream, commit)
    .filter(({ snapshot }) => (snapshot.values['behave'] ?? 'accept') === 'accept')
    .map(run => ({ ...run, fromMs: run.fromMs + PROMPT_MS }))
  const lengthMs = soak.toMs - soak.fromMs
  const lostMs = [...new Set(all.map(({ lifetime }) => lifetime.name))]
    .map(name => good.filter(({ lifetime }) => lifetime.name === name))
    .reduce(
      (sum, own) => sum + lengthMs - coveredMs(own, soak),
      coveredMs(flaggedPeriods(history, commit.group), soak),
    )
  if (lengthMs - lostMs <= soakMs / CLOCK_TOLERANCE + PROMPT_MS) return []
  return [
    `${nameOf(job)} started in ${group.name} only ${timeOf(start.atMs)}, after ${commit.group} had run it for ` +
      `${seconds(lengthMs - lostMs)} of the soak of ${seconds(soakMs)}`,
  ]
}

/** Returns the periods in which a node reported a flag. Boundary drills check that the flags themselves are right. */
function flaggedPeriods({ evidence }: SoakHistory, group: string): Period[] {
  const reports = evidence.records.flatMap(({ inputs, atMs }) =>
    inputs
      .filter(({ route }) => route === 'report')
      .flatMap(({ body }) =>
        reportedGroups(body).flatMap(one =>
          one.group === group ? { ...one, node: body['node'], atMs } : [],
        ),
      ),
  )
  return reports.flatMap(({ node, atMs, programs = [] }, index) =>
    programs.some(({ failingSince }) => failingSince !== undefined)
      ? { fromMs: atMs, toMs: reports.slice(index + 1).find(one => one.node === node)?.atMs ?? Infinity }
      : [],
  )
}

function soakStart(history: SoakHistory, { job, group, start }: DownstreamRollout): JournalEvent | undefined {
  return history
    .eventsOf(job, 'rollout.soaking')
    .find(one => one.group === group.name && one.seq <= start.seq)
}

function seconds(ms: number): string {
  return `${(ms / 1_000).toFixed(1)} s`
}
