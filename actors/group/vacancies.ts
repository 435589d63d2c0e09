/*
 * Records the places that a group's pods and containers have left, and why. Central does not know how many should
 * run, so it counts: the end of a working node opens a place, and the next node that works closes one. No node is
 * matched with a predecessor, because central often learns of an end only after the successor has started.
 *
 * Example: three containers are killed, so `lost` is 3. Two successors crash at their start, which adds two
 * `repeats`. Three more work, so `lost` is 0 again. The leader then settles the record, and the group drops it.
 */
import { type EndCause, type NodeEnd, SHORT_RUN_MAX_MS } from '../domain/node-end.ts'
import { LOOP_CRASHES, LOOP_GAP_MAX_MS, recoveryMs, START_MAX_MS } from '../domain/process-health.ts'
import type { Revision } from '../domain/revision.ts'

/** Maximum number of services with a record. The oldest is dropped first. */
const SERVICES_MAX = 16
const NODES_NAMED_MAX = 8
/** A platform kills a container only after its grace period, so that end may belong to the same planned stop. */
const PLANNED_STOP_MS = 60_000
/** A successor can start this long before central learns of the end of its predecessor. */
export const DETECTION_MS = 30_000

/** The open places of one service. Times are on the wall clock. Since fold version 36. */
export interface Vacancies {
  readonly process: string
  /** The places, by how their node ended. `lost` includes crashes, and `stopped` includes unseen ends. */
  readonly lost: number
  readonly exited: number
  readonly stopped: number
  /** When a working node last ended. */
  readonly changedMs: number
  /** One of the nodes had run for over a minute. */
  readonly hasRunLong?: true
  readonly streak?: Streak
}

/** Ends without a stop request, none of them long after the previous one. */
export interface Streak {
  readonly sinceMs: number
  /** The number of places that have had such an end. */
  readonly places: number
  /** The ends of their successors, up to the number that makes a loop. */
  readonly repeats: number
  /** The nodes that began to work in a place without such an end. */
  readonly fresh: number
  /** The longest recent run of a successor. Each later end halves an earlier one. */
  readonly runMs: number
  /** The end that last added a place. It dates the failure. */
  readonly onset: { readonly atMs: number; readonly revision: Revision | null }
  /** As in `NodeEnd`, for the last exit that followed a change. */
  readonly after?: readonly Revision[]
  readonly last: Pick<NodeEnd, 'cause' | 'revision'> & { readonly atMs: number }
  /** The last node never worked, and none has begun to work since. */
  readonly isUnstarted: boolean
  readonly reason?: string
  /** Newest first. */
  readonly nodes: readonly string[]
}

/** Returns how often each place must lose a successor before that is a loop. Only short runs count as exits. */
export function repeatsOfLoop(cause: EndCause): number {
  return cause === 'exited' ? LOOP_CRASHES : LOOP_CRASHES - 1
}

/** @param size The number of the group's nodes. */
export function withEnd(
  all: readonly Vacancies[] = [],
  end: NodeEnd,
  size: number,
  wallMs: number,
): readonly Vacancies[] {
  const { process, cause, runMs } = end
  const before = all.find(one => one.process === process)
  const known = (before && withoutEndedLoop(before, end, wallMs)) ?? {
    process,
    lost: 0,
    exited: 0,
    stopped: 0,
    changedMs: wallMs,
  }
  const opened = runMs === undefined ? known : withPlaceOpened(known, cause, runMs, wallMs)
  const isCounted = cause !== 'stopped' && (cause !== 'exited' || opened.hasRunLong || end.after)
  const next = isCounted ? { ...opened, streak: streakAfter(opened, end, size, wallMs) } : opened
  return [next, ...all.filter(one => one !== before)].slice(0, SERVICES_MAX)
}

/** A successor that has recovered and ends cleanly proves that the loop is over. The next node is no part of it. */
function withoutEndedLoop(before: Vacancies, { cause, runMs = 0 }: NodeEnd, wallMs: number): Vacancies {
  const { streak, ...rest } = before
  if (streak === undefined || streak.isUnstarted || streak.repeats < streak.places) return before
  const isClean = cause === 'stopped' || (cause === 'exited' && runMs > SHORT_RUN_MAX_MS)
  const hasRecovered = Math.min(runMs, wallMs - streak.last.atMs) >= recoveryMs(streak.runMs)
  return isClean && hasRecovered && rest.lost + rest.exited === 0 ? rest : before
}

function withPlaceOpened(before: Vacancies, cause: EndCause, runMs: number, wallMs: number): Vacancies {
  const next = {
    ...before,
    changedMs: wallMs,
    ...(runMs > SHORT_RUN_MAX_MS && { hasRunLong: true as const }),
  }
  const earlier = wallMs - before.changedMs > PLANNED_STOP_MS ? 0 : before.stopped
  if (cause === 'stopped' || cause === 'unseen') return { ...next, stopped: earlier + 1 }
  // A deploy may have started this node before it stopped the old one. They then had one place.
  const stopped = Math.max(0, earlier - Number(runMs < START_MAX_MS))
  return cause === 'exited'
    ? { ...next, stopped, exited: next.exited + 1 }
    : { ...next, stopped, lost: next.lost + 1 }
}

function streakAfter(vacancies: Vacancies, end: NodeEnd, size: number, wallMs: number): Streak {
  const { lost, exited, stopped, streak } = vacancies
  const { node, cause, revision, runMs } = end
  const onset = { atMs: wallMs, revision }
  const empty = { sinceMs: wallMs, places: 0, repeats: 0, fresh: 0, runMs: 0, onset, nodes: [] }
  const before: Omit<Streak, 'last' | 'isUnstarted'> = streak && goesOn(streak, wallMs) ? streak : empty
  const role = roleOf(end, before, lost + exited, wallMs)
  const isFirst = role === 'old' || role === 'fresh'
  const isRepeat = role === 'successor' || (isFirst && cause === 'exited')
  const places = before.places + Number(isFirst && before.places < Math.max(size, lost + exited))
  const after = end.after ?? (role === 'recycled' ? undefined : before.after)
  const reason = end.reason ?? (isFirst ? undefined : before.reason)
  return {
    sinceMs: before.sinceMs,
    places,
    repeats: Math.min(before.repeats + Number(isRepeat), repeatsOfLoop(cause) * Math.max(1, places, stopped)),
    fresh: Math.min(size, before.fresh + Number(role === 'recycled') - Number(role === 'fresh')),
    runMs: isRepeat ? Math.max(Math.floor(before.runMs / 2), runMs ?? 0) : before.runMs,
    onset: role === 'successor' ? before.onset : onset,
    ...(after && { after }),
    last: { cause, revision, atMs: wallMs },
    isUnstarted: runMs === undefined,
    ...(reason !== undefined && { reason }),
    nodes: [node, ...before.nodes.filter(name => name !== node)].slice(0, NODES_NAMED_MAX),
  }
}

/**
 * - `old`, `fresh`: the first end in its place. The node is older than the streak, or is counted in `fresh`.
 * - `successor`: its place has had an end before, or the node never worked.
 * - `recycled`: it exited after a long run, or for a change. Only its successor can begin a loop.
 */
function roleOf(
  { cause, runMs, after }: NodeEnd,
  { sinceMs, places, fresh }: Pick<Streak, 'sinceMs' | 'places' | 'fresh'>,
  open: number,
  wallMs: number,
): 'old' | 'fresh' | 'successor' | 'recycled' {
  if (runMs === undefined) return 'successor'
  if (cause === 'exited' && (runMs > SHORT_RUN_MAX_MS || after !== undefined)) return 'recycled'
  if (wallMs - runMs < sinceMs - DETECTION_MS || runMs >= LOOP_GAP_MAX_MS) return 'old'
  if (fresh > 0) return 'fresh'
  return open > places ? 'old' : 'successor'
}

/** A large fleet always loses some node. Its streak starts again, unless it has become a loop. */
function goesOn(streak: Streak, wallMs: number): boolean {
  if (wallMs - streak.last.atMs >= LOOP_GAP_MAX_MS) return false
  const isLoop = streak.repeats >= repeatsOfLoop(streak.last.cause) * Math.max(1, streak.places)
  return isLoop || wallMs - streak.sinceMs < 2 * LOOP_GAP_MAX_MS
}

/** A node has begun to work. It closes the place that matters most. Nodes that were only cut off are no loop. */
export function withWorkingNode(
  all: readonly Vacancies[] | undefined,
  { process, wasCutOff }: { readonly process: string; readonly wasCutOff?: true },
  size: number,
): readonly Vacancies[] | undefined {
  return updated(all, process, ({ streak, ...before }) => {
    const { lost, exited, stopped } = before
    const hasHealed = wasCutOff && lost === 1 && exited === 0 && streak?.last.cause === 'lost'
    const field = lost > 0 ? 'lost' : exited > 0 ? 'exited' : 'stopped'
    const fresh = Math.min(size, (streak?.fresh ?? 0) + Number(field === 'stopped'))
    return {
      ...before,
      [field]: Math.max(0, { lost, exited, stopped }[field] - 1),
      ...(streak && !hasHealed && { streak: { ...streak, fresh, isUnstarted: false } }),
    }
  })
}

/** The remaining nodes have proved to be enough. Only a recent streak stays, because it may still become a loop. */
export function settled(before: Vacancies, wallMs: number): Vacancies | undefined {
  const { streak, lost, exited, stopped } = before
  if (streak === undefined || wallMs - streak.last.atMs >= LOOP_GAP_MAX_MS) return undefined
  return lost + exited + stopped === 0 ? before : { ...before, lost: 0, exited: 0, stopped: 0 }
}

export function updated(
  all: readonly Vacancies[] | undefined,
  process: string,
  update: (before: Vacancies) => Vacancies | undefined,
): readonly Vacancies[] | undefined {
  const next = all?.flatMap(one => (one.process === process ? (update(one) ?? []) : one))
  return next?.length ? next : undefined
}
