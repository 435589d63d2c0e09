import type { Snapshot } from '../../agent/sdk/snapshot.ts'
import type { OperationResult } from '../workload/admins.ts'
import { declaredJobs, immediateJobs } from './declared-jobs.ts'
import type { Evidence, ReadRecord } from './evidence.ts'

/** Without faults, central acts on an accepted job within this time. The shortest bake is longer. */
export const PROMPT_MS = 900
/** Links and sockets may take this long to reconnect after a fault has ended. */
const RECOVERY_MS = 15_000
/** A restart after the fault phase takes less than this. */
const RESTART_MS = 2_000

/** A journal event. `group`, `job` and `revision` are empty or 0 if it has none. */
export interface JournalEvent {
  readonly type: string
  readonly seq: number
  readonly atMs: number
  readonly group: string
  /** For the events of a rollout, the job that started it. */
  readonly job: string
  readonly revision: number
  readonly data: ReadRecord['outputs'][number]['data']
}

/** An accepted job, with the operation that requested it. */
export interface AcceptedJob {
  readonly id: string
  readonly seq: number
  readonly atMs: number
  readonly operation: OperationResult['operation'] | undefined
  /** Both are infinite if the job never ended. */
  readonly endSeq: number
  readonly endMs: number
  readonly state: string | undefined
  /** True if the job only sets or removes keys that its caller named. Other jobs may restore or drop any value. */
  readonly isEdit: boolean
}

/** The job of a `set-keys` operation. No other write has its `value`. */
export interface Write extends AcceptedJob {
  readonly path: string
  readonly keys: readonly string[]
  readonly value: string
  readonly isUrgent: boolean
}

/**
 * Joins the callers' requests, the journal's events and the values that processes saw. It is empty after a restore,
 * which discards accepted jobs and reuses revision numbers.
 */
export class ChangeHistory {
  readonly evidence: Evidence
  readonly events: readonly JournalEvent[]
  /** In order of acceptance, as are the writes. */
  readonly jobs: readonly AcceptedJob[]
  readonly writes: readonly Write[]
  readonly immediate: ReadonlySet<string>
  readonly #byTypes = new Map<string, readonly JournalEvent[]>()
  readonly #values = new Map<string, Snapshot['values']>()

  constructor(evidence: Evidence) {
    const records = evidence.restores.length === 0 ? evidence.records : []
    const edits = new Set(
      declaredJobs(records).flatMap(job => (job.edits && !job.undoneVersions ? [job.id] : [])),
    )
    this.evidence = evidence
    this.immediate = immediateJobs(records)
    this.events = eventsOf(records)
    this.jobs = this.ofType('job.accepted').map(({ job: id, seq, atMs }) => {
      const end = this.events.find(({ type, job }) => type === 'job.ended' && job === id)
      const { operation } = evidence.answers.find(({ job }) => job === id) ?? {}
      const ending = { endSeq: end?.seq ?? Infinity, endMs: end?.atMs ?? Infinity }
      const isEdit = edits.has(id) && operation?.kind !== 'undo-job' && operation?.kind !== 'recover'
      return { id, seq, atMs, operation, ...ending, state: end && String(end.data['state']), isEdit }
    })
    this.writes = this.jobs.flatMap(job => {
      if (job.operation?.kind !== 'set-keys') return []
      const { path, keys, id: value, urgent } = job.operation
      return [{ ...job, path, keys, value, isUrgent: urgent === true }]
    })
    for (const { snapshot } of evidence.observations)
      this.#values.set(`${snapshot.group}@${snapshot.revision}`, snapshot.values)
  }

  ofType(...types: readonly string[]): readonly JournalEvent[] {
    const key = types.join()
    const events = this.#byTypes.get(key) ?? this.events.filter(({ type }) => types.includes(type))
    this.#byTypes.set(key, events)
    return events
  }

  eventsOf({ id }: Pick<AcceptedJob, 'id'>, ...types: readonly string[]): JournalEvent[] {
    return this.ofType(...types).filter(({ job }) => job === id)
  }

  /** Returns the groups that a job's caller sees it affect. */
  groupsOf({ id }: Pick<AcceptedJob, 'id'>): string[] {
    return this.evidence.jobs.find(job => job.id === id)?.groups.map(({ group }) => group) ?? []
  }

  /** Returns the other jobs that were unfinished when a job was accepted. */
  openAt({ seq }: AcceptedJob): AcceptedJob[] {
    return this.jobs.filter(job => job.seq < seq && job.endSeq >= seq)
  }

  /** Returns whether an event's revision has a write's value of a key. Undefined if no process saw that revision. */
  has(event: JournalEvent | undefined, { value }: Write, key: string): boolean | undefined {
    const values = event && this.#values.get(`${event.group}@${event.revision}`)
    return values && values[key] === value
  }

  /** Returns a group's last commit before a record. */
  commitBefore(group: string, seq: number): JournalEvent | undefined {
    return this.events.findLast(one => one.type === 'group.committed' && one.group === group && one.seq < seq)
  }

  /** Returns the first record after `seq` that accepts a job which may restore or drop any value. */
  onlyEditsUntil(seq: number): number {
    return this.jobs.find(job => job.seq > seq && !job.isEdit)?.seq ?? Infinity
  }

  isFrozenAt(seq: number): boolean {
    const last = this.ofType('cluster.frozen', 'cluster.thawed').findLast(one => one.seq <= seq)
    return last?.type === 'cluster.frozen'
  }

  /** Returns whether a fault may have delayed a message or a decision in this period. */
  hasFaults(fromMs: number, untilMs: number): boolean {
    // The run itself may restart central after the fault phase.
    const restarts = this.ofType('leader.claimed')
      .slice(1)
      .map(({ atMs }) => ({ fromMs: atMs - RESTART_MS, toMs: atMs + RECOVERY_MS }))
    return [...this.evidence.spans, ...restarts].some(
      span => span.fromMs <= untilMs && (span.toMs ?? Infinity) + RECOVERY_MS >= fromMs,
    )
  }

  /** Returns whether a node was a member of the group, with a link to central, for the whole period. */
  isConnected(node: string, group: string, fromMs: number, untilMs: number): boolean {
    const { programs, wire } = this.evidence
    const agent = programs.findLast(one => one.name === `${node}/agent` && one.fromMs <= fromMs)
    if (agent === undefined || (agent.toMs ?? Infinity) <= untilMs + PROMPT_MS) return false
    const isLinked = wire.some(
      ({ t, to, atMs }) => t === 'welcome' && to === node && atMs >= agent.fromMs && atMs < fromMs,
    )
    const membership = this.ofType(...JOINS, ...DEPARTURES).findLast(
      one => one.atMs <= untilMs && (one.data['node'] ?? node) === node && [group, ''].includes(one.group),
    )
    const isMember = membership !== undefined && JOINS.includes(membership.type) && membership.atMs < fromMs
    return isLinked && isMember && !this.hasFaults(fromMs, untilMs)
  }
}

const JOINS = ['subscription.joined', 'subscription.returned']
const DEPARTURES = [
  'subscription.left',
  'subscription.absent',
  'node.draining',
  'node.removed',
  'group.deleted',
]

function eventsOf(records: Evidence['records']): JournalEvent[] {
  const starters = new Map<string, string>()
  return records.flatMap(({ record: { seq }, atMs, inputs, outputs }) =>
    outputs.map(({ type, data }) => {
      const [group, revision] = [String(data['group'] ?? ''), Number(data['revision'] ?? 0)]
      if (type === 'rollout.started') starters.set(`${group}@${revision}`, String(data['job']))
      const job = String(data['job'] ?? starters.get(`${group}@${revision}`) ?? '')
      // A wave that repeats is announced with its selection, but the policy decided in the record that asked for it.
      const prefix = `rollout/${group}/${revision}#cohort.`
      const keys = type === 'rollout.wave' && 'to' in data ? inputs.map(({ body }) => body['key']) : []
      const asked =
        keys.length === 0 ? undefined : records.find(one => keys.includes(prefix + one.record.seq))
      return { type, seq: asked?.record.seq ?? seq, atMs: asked?.atMs ?? atMs, group, job, revision, data }
    }),
  )
}

/** Names a job by its operation, as the trace does. */
export function nameOf({ id, operation }: AcceptedJob): string {
  return operation?.id ?? `job ${id}`
}

/** Formats a time so that the trace marks it. */
export function timeOf(atMs: number): string {
  return `at ${(atMs / 1_000).toFixed(3)} s`
}
