import { hasSameBundle } from './same-bundle.ts'
import { durationMs } from '../../actors/domain/duration.ts'
import type { GroupPlan } from '../cluster/topology.ts'
import { type AcceptedJob, ChangeHistory, type JournalEvent } from './change-history.ts'
import { declaredJobs } from './declared-jobs.ts'
import type { Evidence } from './evidence.ts'
import { type ProcessRun, processRuns } from './process-runs.ts'

/** Machine clocks drift, so central may measure a soak as slightly longer or shorter than it was. */
export const CLOCK_TOLERANCE = 0.9
/** Without faults, central learns within this time that a process is down. Its agent first waits for a reconnect. */
export const NOTICE_MS = 3_500

/** A job's passage into a group that comes after other groups. */
export interface DownstreamRollout {
  readonly job: AcceptedJob
  readonly group: GroupPlan
  readonly soakMs: number
  /** The start of the job's first rollout in the group. */
  readonly start: JournalEvent
  /** The job's commit in each directly upstream group that it changed. */
  readonly commits: readonly JournalEvent[]
  /** True if a user may have skipped the wait. */
  readonly isSkipped: boolean
}

/** Adds what processes ran, and how jobs passed from group to group, to the history of changes. */
export class SoakHistory extends ChangeHistory {
  readonly runs: readonly ProcessRun[]
  /** Omits undos, urgent changes, rollbacks, unchanged bundles and a group's first revision. */
  readonly downstreamRollouts: readonly DownstreamRollout[]

  constructor(evidence: Evidence) {
    // The crash of a process delays no message, so it excuses nothing.
    const spans = evidence.spans.filter(
      ({ fault }) => fault.kind !== 'crash' || !/\/(?!agent$)/.test(fault.program),
    )
    super({ ...evidence, spans })
    this.runs = processRuns(evidence)
    const exempt = new Set(declaredJobs(evidence.records).flatMap(job => (job.skipsWait ? [job.id] : [])))
    this.downstreamRollouts = this.jobs
      .filter(({ id }) => !this.immediate.has(id) && !exempt.has(id))
      .flatMap(job => evidence.topology.groups.flatMap(group => this.#downstreamRollout(job, group)))
  }

  runsIn(group: string): ProcessRun[] {
    return this.runs.filter(({ snapshot }) => snapshot.group === group)
  }

  /**
   * Returns whether central knew of a process in the group when it accepted the job. A queued job is planned later, so
   * a node that a user removed until then does not count.
   */
  hadProcess(group: string, job: AcceptedJob): boolean {
    const { atMs } = job
    const [planned = job] = this.eventsOf(job, 'rollout.started', 'rollout.waiting')
    const removals = this.ofType('node.removed').filter(({ seq }) => seq > job.seq && seq < planned.seq)
    const sinceMs = atMs - NOTICE_MS
    const runs = this.runsIn(group)
    const exits = runs.filter(
      ({ lifetime, toMs }) => lifetime.end === 'exit' && toMs === lifetime.toMs && toMs <= atMs,
    )
    return runs.some(
      ({ node, fromMs, toMs, lifetime }) =>
        !removals.some(({ data }) => data['node'] === node) &&
        !exits.some(exit => exit.lifetime.name === lifetime.name && exit.toMs > toMs) &&
        fromMs <= sinceMs &&
        toMs >= (lifetime.end === 'exit' ? atMs : sinceMs) &&
        this.isConnected(node, group, sinceMs, atMs),
    )
  }

  #downstreamRollout(job: AcceptedJob, group: GroupPlan): DownstreamRollout[] {
    const { name, after } = group
    const start = this.eventsOf(job, 'rollout.started').find(one => one.group === name)
    if (after === undefined || start === undefined || start.data['policy'] === '') return []
    const created = this.ofType('group.deleted').findLast(one => one.group === name && one.seq < start.seq)
    if ((this.commitBefore(name, start.seq)?.seq ?? 0) <= (created?.seq ?? 0)) return []
    if (hasSameBundle(this.evidence, name, start.revision)) return []
    const commits = after.groups.flatMap(
      upstream =>
        this.eventsOf(job, 'group.committed').find(one => one.group === upstream && one.seq <= start.seq) ??
        [],
    )
    const isSkipped = this.evidence.answers.some(
      ({ operation, job: id }) => operation.kind === 'skip-wait' && operation.group === name && id === job.id,
    )
    return [{ job, group, soakMs: durationMs(after.soak ?? '0s'), start, commits, isSkipped }]
  }
}
