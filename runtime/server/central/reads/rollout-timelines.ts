import type { GroupRevision } from '../../../../actors/group/context.ts'
import { groupAddress, rolloutAddress } from '../../../../actors/domain/addresses.ts'
import { isKonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type {
  TimelineQuery,
  RolloutTimelineView,
  TimelineWave,
  NodeTimeline,
} from '../../../core/contract/timeline-views.ts'
import type { FoldedStep, Leader, PositionedState } from '../../../core/leader/leader.ts'
import { contextAt, contextOf, isInState, isKind } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import { isoTime } from '../../../lib/text/iso-time.ts'
import type { Replay } from '../../../core/replay/replay.ts'
import { TimelineTrace, type TracedStep, type TracedWave } from './timeline-trace.ts'
import { groupRecord } from './group-reads.ts'
import { notFound } from './lookup.ts'
import { type PastStates, createReplayThrottle } from './past-states.ts'
import { setNewest } from '../../../lib/collections/bounded-map.ts'
import { isUnhealthyStatus, type NodeRolloutStatus } from '../../../core/contract/node-status.ts'

/** Maximum cached traces. An unfinished replay also holds a copy of the cluster state. */
const TIMELINES_CACHED_MAX = 8
/** Replay time per request, after which a partial result is returned. */
const TURN_MS = 700
/** Maximum records replayed for one rollout. */
const TIMELINE_RECORDS_MAX = 250_000
/** A rollout to this many nodes is traced as it runs. Smaller ones are cheap to replay, and too many to trace. */
export const LIVE_NODES_MIN = 100

interface CachedTrace {
  readonly trace: TimelineTrace
  /** Positioned at the trace's last record. Undefined if the trace is complete or live. */
  replay: Replay | undefined
  /** Set for a live trace: the last record that it may be fed. */
  readonly liveToSeq?: number
}

export interface TimelineSources {
  readonly leader: PositionedState & Pick<Leader, 'onStep'>
  readonly past: PastStates
  readonly clock: Clock
  /** Returns the wall clock time of a record. */
  wallAt(seq: number): Promise<number>
}

/** Waves up to the first limit list every node. Larger waves list only troubled nodes, up to the second limit. */
const NODES_LISTED_MAX = 12
const UNHEALTHY_NODES_MAX = 6
/** Maximum samples of a wave's node counts. */
const COUNTS_MAX = 80

type NodeSteps = readonly [node: string, steps: readonly TracedStep[]]

type Counts = Partial<Record<NodeRolloutStatus, number>>

/**
 * Builds rollout timelines. The state has no timestamps for nodes and waves, so a trace observes a rollout's records. A
 * large rollout is traced live, as its records are folded. Any other is replayed on demand, and each request resumes
 * where the previous one stopped.
 */
export class RolloutTimelines {
  readonly #sources: TimelineSources
  /** In least recently used order. */
  readonly #kept = new Map<string, CachedTrace>()
  /** Serializes replays, so that all requests together use no more CPU than one. */
  #replayQueue: Promise<unknown> = Promise.resolve()

  constructor(sources: TimelineSources) {
    this.#sources = sources
    sources.leader.onStep?.((step, view) => this.#feed(step, view))
  }

  async of(
    group: string,
    revision: number,
    query: TimelineQuery,
    signal?: AbortSignal,
  ): Promise<RolloutTimelineView> {
    const { leader, clock } = this.#sources
    const listed = contextOf(groupRecord(leader, group)).revisions.find(one => one.revision === revision)
    if (listed === undefined) throw notFound('revision', `${revision} of group ${group}`)
    const nothing = (unknown: string): RolloutTimelineView => ({
      ...timelineView(new TimelineTrace(group, revision), {}),
      unknown,
    })
    const firstSeq = firstSeqOf(leader.view, group, listed)
    if (firstSeq === undefined) return nothing(NO_START)
    const wantedSeq = Math.min(query.atSeq ?? Infinity, leader.position.seq)
    if (wantedSeq < firstSeq) return nothing('the rollout had not started at that point')
    const toSeq = Math.min(wantedSeq, firstSeq + TIMELINE_RECORDS_MAX)
    try {
      const reading = await this.#reading(group, revision, firstSeq, signal)
      await this.#continueReplay(reading, toSeq, signal)
      const { last, isOver } = reading.trace
      if (last === undefined && isOver) return nothing(NO_START)
      const isBehind = !isOver && (last?.seq ?? 0) < wantedSeq
      const thenMs = query.atSeq === undefined ? clock.wallMs() : await this.#sources.wallAt(wantedSeq)
      const upToMs = isBehind || (isOver && (last?.seq ?? 0) <= wantedSeq) ? last?.wallMs : thenMs
      return {
        ...timelineView(reading.trace, query),
        ...(upToMs === undefined ? {} : { upTo: isoTime(upToMs) }),
        ...(isBehind && ((last?.seq ?? 0) < toSeq ? { isPartial: true } : { unknown: TOO_LONG })),
      }
    } catch (thrown) {
      if (isKonorError(thrown, 'KONOR_JOURNAL_COMPACTED'))
        return nothing('the journal no longer contains the records of this rollout')
      if (isKonorError(thrown, 'KONOR_REPLAY_TOO_LONG')) return nothing(thrown.message)
      throw thrown
    }
  }

  #feed(step: FoldedStep, view: StateView): void {
    const { seq } = step.record
    for (const { after } of step.changes) {
      if (after === undefined || !isKind(after, 'rollout')) continue
      const { group, revision, counts } = contextOf(after)
      if (counts.nodes < LIVE_NODES_MIN) continue
      const listed = contextAt(view, groupAddress(group))?.revisions.find(one => one.revision === revision)
      if (listed === undefined || firstSeqOf(view, group, listed) !== seq) continue
      const trace = new TimelineTrace(group, revision)
      this.#keep(keyOf(group, revision, seq), {
        trace,
        replay: undefined,
        liveToSeq: seq + TIMELINE_RECORDS_MAX,
      })
    }
    for (const { trace, liveToSeq = 0 } of this.#kept.values())
      if (seq <= liveToSeq && !trace.isOver) trace.recordStep(step, view)
  }

  async #reading(
    group: string,
    revision: number,
    firstSeq: number,
    signal?: AbortSignal,
  ): Promise<CachedTrace> {
    const { past, clock } = this.#sources
    const key = keyOf(group, revision, firstSeq)
    const before = this.#kept.has(key) ? undefined : await past.at(firstSeq - 1, signal)
    const reading = this.#kept.get(key) ?? {
      trace: new TimelineTrace(group, revision),
      replay: before?.fork(createReplayThrottle(clock)),
    }
    this.#keep(key, reading)
    return reading
  }

  #keep(key: string, reading: CachedTrace): void {
    setNewest(this.#kept, key, reading, TIMELINES_CACHED_MAX)
  }

  async #continueReplay(reading: CachedTrace, toSeq: number, signal?: AbortSignal): Promise<void> {
    const { clock } = this.#sources
    const isRead = (): boolean => (reading.replay?.position.seq ?? toSeq) >= toSeq
    if (isRead()) return
    // The budget includes queueing time, so that concurrent requests do not each wait for a full turn.
    const endMs = clock.monotonicMs() + TURN_MS
    const read = async (): Promise<void> => {
      const { replay, trace } = reading
      if (replay === undefined || isRead() || signal?.aborted === true) return
      for await (const step of replay.steps(toSeq)) {
        trace.recordStep(step, replay.state)
        if (trace.isOver) reading.replay = undefined
        if (trace.isOver || clock.monotonicMs() >= endMs) return
      }
    }
    const turn = this.#replayQueue.then(read)
    // Only the request that ran the replay receives the error.
    this.#replayQueue = turn.catch(() => undefined)
    await turn
  }
}

const NO_START = 'the start of this rollout is not recorded in the journal'
const TOO_LONG = `the timeline covers only the first ${TIMELINE_RECORDS_MAX.toLocaleString('en')} records`

function keyOf(group: string, revision: number, firstSeq: number): string {
  return `${group} ${revision} ${firstSeq}`
}

/** Returns the sequence number at which a revision's rollout started. */
function firstSeqOf(view: StateView, group: string, listed: GroupRevision): number | undefined {
  if (listed.kind === 'adopted') return undefined
  if (listed.kind !== 'restore') return listed.decidedSeq
  // A rollback starts in the record that undoes the preceding rollout.
  const undone = view.get(rolloutAddress(group, listed.revision - 1))
  return undone !== undefined && isInState(undone, 'undone') ? undone.changedSeq : undefined
}

/** Returns the timeline as of record `atSeq`. Its size does not grow with the number of nodes. */
function timelineView(trace: TimelineTrace, { node, atSeq = Infinity }: TimelineQuery): RolloutTimelineView {
  const { group, revision, leftOut } = trace
  const until = <Mark extends { readonly seq: number }>(marks: readonly Mark[]): Mark[] =>
    marks.filter(({ seq }) => seq <= atSeq)
  const waves = until(trace.waves)
  const requests = until(trace.requests)
  const warnings = [...trace.warnings].filter(([, { seq }]) => seq <= atSeq)
  const ended = trace.ended !== undefined && trace.ended.seq <= atSeq ? trace.ended : undefined
  const planned = ended === undefined ? (waves.at(-1)?.later ?? []) : []
  const steps = until(waves.map(({ nodes }) => nodes.get(node ?? '')).find(Boolean) ?? [])
  return {
    group,
    revision,
    ...(ended === undefined ? {} : { endedAt: isoTime(ended.wallMs) }),
    ...(ended?.isUndone === true ? { isUndone: true } : {}),
    waves: [
      ...waves.map(wave => waveView(wave, until)),
      ...planned.map(target => ({ target, nodes: 0, counts: [], ways: [], troubled: 0 })),
    ],
    phases: until(trace.phases),
    checks: until(trace.checks),
    ...(requests.length > 0 && { requests }),
    ...Object.fromEntries(warnings.map(([field, { text }]) => [field, text])),
    decisions: until(trace.decisions),
    ...(leftOut === 0 ? {} : { leftOut }),
    ...(node === undefined || steps.length === 0 ? {} : { way: nodeStepsView([node, steps]) }),
  }
}

function waveView(wave: TracedWave, until: (steps: readonly TracedStep[]) => TracedStep[]): TimelineWave {
  const nodeSteps = [...wave.nodes]
    .map(([node, steps]): NodeSteps => [node, until(steps)])
    .filter(([, steps]) => steps.length > 0)
  const unhealthy = nodeSteps.filter(([, steps]) => steps.some(({ is }) => isUnhealthyStatus(is)))
  // Nodes that are still in trouble come before those that recovered.
  const sortRankOf = ([, steps]: NodeSteps): number =>
    Number(!isUnhealthyStatus(steps.at(-1)?.is ?? 'offered'))
  const single =
    nodeSteps.length <= NODES_LISTED_MAX
      ? nodeSteps
      : unhealthy.toSorted((a, b) => sortRankOf(a) - sortRankOf(b)).slice(0, UNHEALTHY_NODES_MAX)
  return {
    target: wave.target,
    offeredAt: isoTime(wave.wallMs),
    nodes: nodeSteps.length,
    counts: countsOf(nodeSteps),
    ways: single.map(nodeStepsView),
    troubled: unhealthy.length,
  }
}

function nodeStepsView([node, steps]: NodeSteps): NodeTimeline {
  return {
    node,
    steps: steps.map(({ wallMs, is, reason }) => ({ at: isoTime(wallMs), is, ...(reason && { reason }) })),
  }
}

function countsOf(nodeSteps: readonly NodeSteps[]): TimelineWave['counts'] {
  const moves = new Map<number, { readonly wallMs: number; readonly by: Counts }>()
  for (const [, steps] of nodeSteps)
    for (const [index, { seq, wallMs, is }] of steps.entries()) {
      const move = moves.get(seq) ?? { wallMs, by: {} as Counts }
      moves.set(seq, move)
      const was = steps[index - 1]?.is
      move.by[is] = (move.by[is] ?? 0) + 1
      if (was !== undefined) move.by[was] = (move.by[was] ?? 0) - 1
    }
  const every = Math.ceil(moves.size / COUNTS_MAX)
  const counts = new Map<string, number>()
  return [...moves]
    .sort(([a], [b]) => a - b)
    .flatMap(([, { wallMs, by }], index) => {
      for (const [is, more] of Object.entries(by)) counts.set(is, (counts.get(is) ?? 0) + more)
      if (index % every !== 0 && index !== moves.size - 1) return []
      return { at: isoTime(wallMs), nodes: Object.fromEntries([...counts].filter(([, count]) => count > 0)) }
    })
}
