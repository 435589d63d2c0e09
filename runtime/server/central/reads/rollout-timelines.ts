import type { GroupRevision } from '../../../../actors/group/context.ts'
import { groupAddress, rolloutAddress } from '../../../../actors/vocabulary/addresses.ts'
import { isKonorError } from '../../../../actors/vocabulary/errors/konor-error.ts'
import type { TimelineQuery, RolloutTimelineView } from '../../../core/contract/timeline-views.ts'
import type { FoldedStep, Leader, PositionedState } from '../../../core/leader/leader.ts'
import { contextAt, contextOf, isIn, isKind } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import { isoTime } from '../../../lib/ports/iso-time.ts'
import type { Replay } from '../../../core/replay/replay.ts'
import { TimelineTrace } from './timeline-trace.ts'
import { timelineView } from './timeline-view.ts'
import { groupRecord } from './group-reads.ts'
import { notFound } from './lookup.ts'
import { type PastStates, slicedPace } from './past-states.ts'
import { setNewest } from '../../../lib/ports/bounded-map.ts'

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
  #turn: Promise<unknown> = Promise.resolve()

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
      await this.#readOn(reading, toSeq, signal)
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
      if (seq <= liveToSeq && !trace.isOver) trace.note(step, view)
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
      replay: before?.fork(slicedPace(clock)),
    }
    this.#keep(key, reading)
    return reading
  }

  #keep(key: string, reading: CachedTrace): void {
    setNewest(this.#kept, key, reading, TIMELINES_CACHED_MAX)
  }

  async #readOn(reading: CachedTrace, toSeq: number, signal?: AbortSignal): Promise<void> {
    const { clock } = this.#sources
    const isRead = (): boolean => (reading.replay?.position.seq ?? toSeq) >= toSeq
    if (isRead()) return
    // The budget includes queueing time, so that concurrent requests do not each wait for a full turn.
    const endMs = clock.monotonicMs() + TURN_MS
    const read = async (): Promise<void> => {
      const { replay, trace } = reading
      if (replay === undefined || isRead() || signal?.aborted === true) return
      for await (const step of replay.steps(toSeq)) {
        trace.note(step, replay.state)
        if (trace.isOver) reading.replay = undefined
        if (trace.isOver || clock.monotonicMs() >= endMs) return
      }
    }
    const turn = this.#turn.then(read)
    // Only the request that ran the replay receives the error.
    this.#turn = turn.catch(() => undefined)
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
  return undone !== undefined && isIn(undone, 'undone') ? undone.changedSeq : undefined
}
