import type { GroupRevision } from '../../../../actors/group/context.ts'
import { rolloutAddress } from '../../../../actors/vocabulary/addresses.ts'
import { isKonorError } from '../../../../actors/vocabulary/errors/konor-error.ts'
import type { CourseQuery, CourseView } from '../../../core/contract/course-views.ts'
import type { PositionedState } from '../../../core/leader/leader.ts'
import { contextOf, isIn } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import { isoTime } from '../../../lib/ports/iso-time.ts'
import type { Replay } from '../../../core/replay/replay.ts'
import { CourseTrace } from './course-trace.ts'
import { courseView } from './course-view.ts'
import { groupRecord } from './group-reads.ts'
import { notFound } from './look-up.ts'
import { type PastStates, slicedPace } from './past-states.ts'

/** Rollouts whose trace is kept; one that is not over holds a state of the cluster, too. */
const COURSES_KEPT_MAX = 8
/** How long one question reads on before it is answered with what is known so far. */
const TURN_MS = 700
/** Records of one rollout that are folded again. */
const COURSE_RECORDS_MAX = 250_000

interface Reading {
  readonly trace: CourseTrace
  /** Stands at the last record that the trace has; undefined once no later record adds anything. */
  replay: Replay | undefined
}

export interface CourseSources {
  readonly leader: PositionedState
  readonly past: PastStates
  readonly clock: Clock
  /** The wall clock at a record. */
  wallAt(seq: number): Promise<number>
}

/**
 * How rollouts went. The state holds no times of nodes and waves, so the records of a rollout are folded once more,
 * and only while somebody asks: the next question goes on where the last one stopped.
 */
export class Courses {
  readonly #sources: CourseSources
  /** The one used last is last. */
  readonly #kept = new Map<string, Reading>()
  /** One reads at a time, so that all together take no more of the processor than one replay. */
  #turn: Promise<unknown> = Promise.resolve()

  constructor(sources: CourseSources) {
    this.#sources = sources
  }

  async of(group: string, revision: number, query: CourseQuery, signal?: AbortSignal): Promise<CourseView> {
    const { leader, clock } = this.#sources
    const listed = contextOf(groupRecord(leader, group)).revisions.find(one => one.revision === revision)
    if (listed === undefined) throw notFound('revision', `${revision} of group ${group}`)
    const nothing = (unknown: string): CourseView => ({
      ...courseView(new CourseTrace(group, revision), {}),
      unknown,
    })
    const firstSeq = firstSeqOf(leader.view, group, listed)
    if (firstSeq === undefined) return nothing(NO_BEGINNING)
    const wantedSeq = Math.min(query.atSeq ?? Infinity, leader.position.seq)
    if (wantedSeq < firstSeq) return nothing('the rollout had not started at that point')
    const toSeq = Math.min(wantedSeq, firstSeq + COURSE_RECORDS_MAX)
    try {
      const reading = await this.#reading(group, revision, firstSeq, signal)
      await this.#readOn(reading, toSeq, signal)
      const { last, isOver } = reading.trace
      if (last === undefined && isOver) return nothing(NO_BEGINNING)
      const isBehind = !isOver && (last?.seq ?? 0) < wantedSeq
      const thenMs = query.atSeq === undefined ? clock.wallMs() : await this.#sources.wallAt(wantedSeq)
      const upToMs = isBehind || (isOver && (last?.seq ?? 0) <= wantedSeq) ? last?.wallMs : thenMs
      return {
        ...courseView(reading.trace, query),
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

  async #reading(group: string, revision: number, firstSeq: number, signal?: AbortSignal): Promise<Reading> {
    const { past, clock } = this.#sources
    const key = `${group} ${revision} ${firstSeq}`
    const before = this.#kept.has(key) ? undefined : await past.at(firstSeq - 1, signal)
    const reading = this.#kept.get(key) ?? {
      trace: new CourseTrace(group, revision),
      replay: before?.fork(slicedPace(clock)),
    }
    this.#kept.delete(key)
    this.#kept.set(key, reading)
    const [oldest] = this.#kept.keys()
    if (this.#kept.size > COURSES_KEPT_MAX && oldest !== undefined) this.#kept.delete(oldest)
    return reading
  }

  async #readOn(reading: Reading, toSeq: number, signal?: AbortSignal): Promise<void> {
    const { clock } = this.#sources
    const isRead = (): boolean => (reading.replay?.position.seq ?? toSeq) >= toSeq
    if (isRead()) return
    // From the question on, so that many questions at once do not wait for a full turn each.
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
    // The question whose turn it was gets the error.
    this.#turn = turn.catch(() => undefined)
    await turn
  }
}

const NO_BEGINNING = 'the start of this rollout is not recorded in the journal'
const TOO_LONG = `the timeline covers only the first ${COURSE_RECORDS_MAX.toLocaleString('en')} records`

/** The record in which the rollout of a revision began. */
function firstSeqOf(view: StateView, group: string, listed: GroupRevision): number | undefined {
  if (listed.kind === 'adopted') return undefined
  if (listed.kind !== 'restore') return listed.decidedSeq
  // The way back begins in the record in which the rollout before it is undone.
  const undone = view.get(rolloutAddress(group, listed.revision - 1))
  return undone !== undefined && isIn(undone, 'undone') ? undone.changedSeq : undefined
}
