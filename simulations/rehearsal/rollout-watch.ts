import { jobAddress, rolloutAddress } from '../../actors/domain/addresses.ts'
import { awaitedNodes } from '../../actors/rollout/judge-losses.ts'
import { isExcused, isMember, judgedStatus } from '../../actors/rollout/judged-status.ts'
import { idleGroups } from '../../actors/wait/statechart.ts'
import type { FoldedRecord } from '../../runtime/core/leader/leader.ts'
import { runsSomewhere } from '../../runtime/core/leader/stalled-waits.ts'
import { groupNamed } from '../../runtime/core/leader/state-queries.ts'
import { followersOf } from '../../runtime/core/leader/waves/wave-outlook.ts'
import { contextAt, liveContexts } from '../../runtime/core/kernel/actor-record.ts'
import type { StateView } from '../../runtime/core/kernel/kernel-state.ts'
import type { RehearsalEnd, Rejection } from '../../runtime/core/rehearsals/rehearsal-outcome.ts'
import { namesOf } from './rehearsal-faults.ts'

/** Maximum number of rejections per revision whose node and reason are retained. */
const REJECTIONS_MAX = 3

interface Verdict {
  readonly end: RehearsalEnd
  readonly reason: string | null
  readonly because: string | null
  /** Time since the change was applied. */
  readonly atMs: number
}

/**
 * Follows one job through journal events: its outcome, the reason, and which nodes ran a revision that was rolled
 * back.
 */
export class RolloutWatch {
  readonly #job: string
  readonly #membersOf: (group: string) => number
  /**
   * Returns whether the revision predates the change. A rejection of such a revision does not count against the
   * change.
   */
  readonly #predatesChange: (group: string, revision: number) => boolean
  readonly #activated = new Map<string, Set<string>>()
  readonly #rejections = new Map<string, string[]>()
  /** The nodes that rejected the change, by group. */
  readonly #rejecting = new Map<string, Set<string>>()
  readonly #undone = new Set<string>()
  /** Paused candidates that have not been committed since. */
  readonly #paused = new Set<string>()
  /** Why a waiting group never received the change. The job's own reason names a node, so it differs between runs. */
  #stop: Pick<Verdict, 'reason' | 'because'> | undefined
  /** The lost nodes that each group's rollout waits for. A rollback erases them from the state. */
  readonly #lost = new Map<string, readonly string[]>()
  /** The group whose pause is the verdict. */
  #pausedGroup: string | undefined
  #verdict: Verdict | undefined
  #committedAtMs: number | null = null

  constructor(
    job: string,
    membersOf: (group: string) => number,
    predatesChange: (group: string, revision: number) => boolean,
  ) {
    this.#job = job
    this.#membersOf = membersOf
    this.#predatesChange = predatesChange
  }

  /** The current verdict. A commit may still be rolled back. */
  get verdict(): Verdict | undefined {
    return this.#verdict
  }

  /** The nodes whose return would end the pause that is the verdict. */
  get awaited(): readonly string[] {
    return this.#lost.get(this.#pausedGroup ?? '') ?? []
  }

  /** Describes the nodes that a group's rollout waits for. */
  describeWait(view: StateView, group: string, revision?: number): string | null {
    const lost = this.#lost.get(group)
    if (lost === undefined) return describeLaggingNodes(view, group, revision)
    return `${namesOf(lost)} ${lost.length === 1 ? 'was' : 'were'} lost after the change was offered`
  }

  get committedAtMs(): number | null {
    return this.#committedAtMs
  }

  activated(node: string, group: string, revision: number): void {
    const key = `${group} ${revision}`
    const nodes = this.#activated.get(key) ?? new Set()
    this.#activated.set(key, nodes.add(node))
  }

  /** Returns the number of nodes that ever activated the revision. */
  ran(group: string, revision: number): number {
    return this.#activated.get(`${group} ${revision}`)?.size ?? 0
  }

  folded({ outputs }: Pick<FoldedRecord, 'outputs'>, view: StateView, nowMs: number): void {
    for (const { type, data } of outputs) {
      const { group, revision } = data as { group?: string; revision?: number }
      const key = `${group} ${revision}`
      if (group === this.#pausedGroup && (type === 'rollout.resumed' || type === 'rollout.undone'))
        this.#verdict = this.#pausedGroup = undefined
      if (type === 'subscription.rejected') this.#refused(key, data)
      if (type === 'subscription.rejected' && group !== undefined && revision !== undefined)
        this.#rejected(group, revision, text(data['node']))
      if (type === 'rollout.undone' && group !== undefined && revision !== undefined) {
        this.#undone.add(key)
        this.#end('rolled-back', data['reason'], this.#causeOf(view, group, revision), nowMs)
      }
      if (type === 'rollout.paused' && group !== undefined) {
        this.#paused.add(`${group} ${groupNamed(view, group)?.candidate?.revision}`)
        if (this.#verdict === undefined) this.#pausedGroup = group
        this.#end('paused', data['reason'], this.describeWait(view, group), nowMs)
      }
      if (type === 'rollout.stalled' && data['job'] === this.#job)
        this.#end('paused', describeStall(view, text(group)), null, nowMs)
      if (type === 'rollout.stopped' && data['job'] === this.#job)
        this.#stop ??= {
          reason: `the change was stopped before ${text(group)}`,
          because: text(data['reason']),
        }
      if (type === 'group.committed') this.#paused.delete(key)
      if (type === 'job.ended' && data['job'] === this.#job) this.#ended(data, view, nowMs)
    }
    this.#lost.clear()
    for (const rollout of liveContexts(view.list('rollout')))
      if (rollout.roster?.losses.status === 'lost') this.#lost.set(rollout.group, awaitedNodes(rollout))
  }

  /** Largest share of a group's nodes that ran a candidate that was rolled back or is paused. */
  get blastRadius(): number {
    const shares = [...this.#undone, ...this.#paused].map(key => {
      const [group = ''] = key.split(' ')
      return (this.#activated.get(key)?.size ?? 0) / Math.max(1, this.#membersOf(group))
    })
    return Math.max(0, ...shares)
  }

  /** The group in which the largest share of nodes rejected the change. */
  get rejected(): Rejection | null {
    const all = [...this.#rejecting].map(([group, { size }]) => {
      return { group, nodes: size, of: this.#membersOf(group) }
    })
    const [most] = all.toSorted((a, b) => b.nodes / Math.max(1, b.of) - a.nodes / Math.max(1, a.of))
    return most ?? null
  }

  #rejected(group: string, revision: number, node: string): void {
    if (this.#predatesChange(group, revision)) return
    const nodes = this.#rejecting.get(group) ?? new Set()
    this.#rejecting.set(group, nodes.add(node))
  }

  #ended(data: Readonly<Record<string, unknown>>, view: StateView, nowMs: number): void {
    if (data['state'] !== 'succeeded') {
      this.#verdict ??= {
        end: 'failed',
        reason: text(data['reason'] ?? data['state']),
        because: null,
        ...this.#stop,
        atMs: nowMs,
      }
      return
    }
    this.#committedAtMs = nowMs
    this.#verdict ??= {
      end: 'committed',
      reason: null,
      because: describeTolerated(view, this.#job),
      atMs: nowMs,
    }
  }

  #refused(key: string, { node, reason }: Readonly<Record<string, unknown>>): void {
    const known = this.#rejections.get(key) ?? []
    this.#rejections.set(key, known)
    if (known.length < REJECTIONS_MAX) known.push(`${text(node)}: ${text(reason)}`)
  }

  #causeOf(view: StateView, group: string, revision: number): string | null {
    const rejections = this.#rejections.get(`${group} ${revision}`)
    return rejections === undefined ? this.describeWait(view, group, revision) : rejections.join('; ')
  }

  /**
   * Sets the verdict. A rollback overrides a commit. Otherwise the first verdict wins, because it explains later ones.
   */
  #end(end: RehearsalEnd, reason: unknown, because: string | null, atMs: number): void {
    if (this.#verdict !== undefined && this.#verdict.end !== 'committed') return
    // Drop the run-specific rejections after the colon, so that reasons are comparable across runs.
    const [head = ''] = text(reason).split(': ')
    this.#verdict = { end, reason: head, because, atMs }
  }
}

function describeStall(view: StateView, group: string): string {
  const idle = liveContexts(view.list('wait')).flatMap(wait => (wait.group === group ? idleGroups(wait) : []))
  return idle.some(name => runsSomewhere(view, name))
    ? `${group} waits, because fewer than half of the upstream nodes run the change`
    : `${group} waits, because no upstream process runs the change`
}

/** Names the nodes in trouble that the failure budget let a commit pass. */
function describeTolerated(view: StateView, job: string): string | null {
  const nodes = (contextAt(view, jobAddress(job))?.outcomes ?? []).flatMap(
    ({ group, revision }) => contextAt(view, rolloutAddress(group, revision ?? 0))?.tolerated ?? [],
  )
  return nodes.length === 0 ? null : `the failure budget tolerated ${namesOf([...new Set(nodes)].sort())}`
}

/**
 * Describes the nodes that a rollout waits for. In order of priority: offline nodes, nodes that were already broken,
 * nodes whose process restarted or is missing, and slow nodes.
 */
function describeLaggingNodes(view: StateView, group: string, revision: number | undefined): string | null {
  const all = followersOf(view, group)
  const wanted = revision ?? Math.max(0, ...all.map(({ progress }) => progress?.revision ?? 0))
  const rolling = revision ?? groupNamed(view, group)?.candidate?.revision ?? 0
  const rollout = contextAt(view, rolloutAddress(group, rolling))
  const { cohort, roster } = rollout ?? {}
  if (roster?.losses.status === 'offline')
    return `every node that the change affects is offline: ${namesOf(roster.awaited ?? [])}`
  if (cohort?.members?.length === 0 && all.some(({ offline }) => !offline))
    return `no node is available for wave ${cohort.wave}`
  // A wave with online members waits for no offline or excused node.
  const members = all.flatMap(({ node, told }) =>
    rollout && isMember(rollout, node) && !told.offline && !isExcused(rollout, node, told)
      ? { ...judgedStatus(rollout, node, told), node }
      : [],
  )
  const nodes = members.length > 0 ? members : all.map(({ node, told }) => ({ ...told, node }))
  const behind = nodes.filter(({ progress }) => progress?.revision !== wanted || !DONE.has(progress.phase))
  const offline = behind.filter(one => one.offline).map(({ node }) => node)
  if (offline.length > 0) return `${namesOf(offline)} ${offline.length === 1 ? 'is' : 'are'} offline`
  for (const fault of ['unhealthy', 'missing', 'failing']) {
    const broken = members.filter(({ condition }) =>
      condition?.faults?.some(({ cause, since }) => cause === fault && since < rolling),
    )
    if (broken.length > 0)
      return `a process was already ${fault} on ${namesOf(broken.map(({ node }) => node))}`
  }
  const restarted = nodes.filter(({ owes }) => owes === 'uptime').map(({ node }) => node)
  if (restarted.length > 0) return `a process did not stay up for the bake on ${namesOf(restarted)}`
  const missing = nodes.filter(({ programs }) => programs === 'missing').map(({ node }) => node)
  if (missing.length > 0) return `a process is missing on ${namesOf(missing)}`
  const slow = behind.map(({ node }) => node)
  return slow.length === 0 ? null : `${namesOf(slow)} did not finish in time`
}

const DONE = new Set(['staged', 'applied'])

function text(value: unknown): string {
  return typeof value === 'string' && value !== '' ? value : 'no reason given'
}
