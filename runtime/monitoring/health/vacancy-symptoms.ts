// Turns a group's open places into symptoms, so that a pod or container that is gone counts like a host whose process
// is down. It reads only the journal and the wall clock. A restart of central therefore changes no result.

import { LOOP_GAP_MAX_MS, recoveryMs } from '../../../actors/domain/process-health.ts'
import type { Revision } from '../../../actors/domain/revision.ts'
import {
  DETECTION_MS,
  repeatsOfLoop,
  settled,
  type Streak,
  type Vacancies,
} from '../../../actors/group/vacancies.ts'
import type { SubscriptionContext } from '../../../actors/subscription/statechart.ts'
import type { Settlement } from '../../core/leader/commands/vacancies.ts'
import { isCommitted, lastChange, revertedBy } from '../../core/leader/suspected-change.ts'
import { type ProcessSymptom, STARTING_MAX_MS } from './anomalies/failing-process.ts'
import type { Evaluation, JudgedNode } from './judge-symptoms.ts'
import { changeBefore, EXIT_REASONS, followsMitigation, type GroupFacts } from './process-states.ts'

/** The remaining nodes are enough once they have served without failures for this long. */
const SURVIVAL_MS = 5 * 60_000
/** In a group that lists no services, a name that stays away for this long was a script, or is retired. */
const RETIRED_AFTER_MS = 60 * 60_000
const LOST = 'its pod or container was killed or cut off'

type At = Evaluation & GroupFacts

/** Adds a node for each open place, and gives the successors of a loop its symptom. */
export function withVacancies(
  at: At,
  members: readonly SubscriptionContext[],
  nodes: readonly JudgedNode[],
): readonly JudgedNode[] {
  return (at.group.vacancies ?? []).reduce(
    (all, one) => withService(at, one, liveOf(members, one), all),
    nodes,
  )
}

function liveOf(
  members: readonly SubscriptionContext[],
  { process }: Vacancies,
): readonly SubscriptionContext[] {
  return members.filter(({ stay }) => stay?.process === process)
}

function withService(
  at: At,
  vacancies: Vacancies,
  live: readonly SubscriptionContext[],
  nodes: readonly JudgedNode[],
): readonly JudgedNode[] {
  const { process, streak } = vacancies
  if (streak === undefined) return nodes
  const starting = new Set(live.flatMap(({ node, stay }) => (stay?.workedMs === undefined ? node : [])))
  const harm = harmOf(at, vacancies, streak, live.length === starting.size)
  const unproven = live.flatMap(({ node, stay }) => {
    const workedMs = stay?.workedMs ?? -Infinity
    return workedMs >= streak.sinceMs - DETECTION_MS && at.wallMs - workedMs < recoveryMs(streak.runMs)
      ? node
      : []
  })
  const looping = new Set(harm.loop && unproven.slice(0, streak.places))
  // A successor that started before central noticed the end of its predecessor has closed no place.
  const open = looping.size === 0 ? harm.open : Math.min(harm.open, streak.places - looping.size)
  // A node that is only starting has not closed its place yet. It counts as that place.
  const holders = new Set(nodes.flatMap(({ node }) => (starting.has(node) ? node : [])).slice(0, open))
  const own = (node: string): readonly ProcessSymptom[] =>
    holders.has(node) ? harm.symptoms : looping.has(node) && harm.loop ? [harm.loop] : []
  const absent = (count: number, symptoms: readonly ProcessSymptom[]): readonly JudgedNode[] =>
    Array.from({ length: count }, (_, index) => ({
      node: streak.nodes[index % streak.nodes.length] ?? '',
      processes: [process],
      hasRunningProcess: false,
      symptoms,
    }))
  return [
    ...nodes.map(one => ({ ...one, symptoms: [...one.symptoms, ...own(one.node)] })),
    ...absent(open - holders.size, harm.symptoms),
    // One killed container in a planned stop is no outage.
    ...absent(open === 0 ? 0 : harm.planned, []),
  ]
}

interface Harm {
  /** The number of places that are open by a fault, and by a stop around the same time. */
  readonly open: number
  readonly planned: number
  /** The symptoms of the former. */
  readonly symptoms: readonly ProcessSymptom[]
  readonly loop: ProcessSymptom | undefined
}

function harmOf(at: At, vacancies: Vacancies, streak: Streak, isDown: boolean): Harm {
  const { process, lost, exited, stopped } = vacancies
  const { cause } = streak.last
  const isExit = cause === 'exited'
  const mayExit = at.group.processes?.includes(process) !== true || followsMitigation(at, streak)
  const change = mayExit ? undefined : changeBefore(at, streak)
  const places = Math.max(1, streak.places, isDown && streak.isUnstarted ? stopped : 0)
  const isLoop = streak.repeats >= repeatsOfLoop(cause) * places
  const exitsHarm = change !== undefined || (isLoop && !mayExit)
  const faulty = lost + (exitsHarm ? exited : 0)
  // The stopped nodes may still be needed if their successors fail, or if no central saw the last one go.
  const isLastUnseen = cause === 'unseen' && streak.last.atMs >= vacancies.changedMs
  const isStuck = (streak.isUnstarted && (!isExit || exitsHarm)) || (isLastUnseen && isDown)
  const open = isStuck ? Math.max(1, faulty, isDown ? stopped : 0) : faulty
  const shared = describe(at, process, streak, isExit ? change : undefined, isLoop)
  const isLasting =
    at.wallMs - streak.onset.atMs >= STARTING_MAX_MS || at.wallMs - streak.sinceMs >= SURVIVAL_MS
  const hasLoop = (isExit ? isLoop && !mayExit : streak.repeats >= places) && isOnCurrentValues(at, streak)
  const loop = hasLoop
    ? ({
        ...shared,
        is: isExit ? 'exiting' : 'crashing',
        isLasting: isLoop,
        intervalMs: streak.runMs,
      } as const)
    : undefined
  return {
    open,
    planned: isStuck ? 0 : stopped + (exitsHarm ? 0 : exited),
    symptoms: [{ ...shared, is: 'missing', isLasting, intervalMs: 0 }, ...(loop ? [loop] : [])],
    loop,
  }
}

/** @param change The change that a clean exit followed. */
function describe(
  at: At,
  process: string,
  { onset, last, reason = LOST }: Streak,
  change: Revision | undefined,
  isLoop: boolean,
): Omit<ProcessSymptom, 'is' | 'isLasting' | 'intervalMs'> {
  return {
    process,
    onset: withoutRevertedChange(at, change ?? onset.revision ?? at.group.committed?.revision ?? 0),
    beganMs: at.monotonicMs - Math.max(0, at.wallMs - onset.atMs),
    reason: last.cause === 'exited' ? EXIT_REASONS[isLoop ? 'loop' : 'change'] : reason,
    isVacancy: true,
    ...(!isLoop && (last.cause === 'lost' || last.cause === 'unseen') && { hasVanished: true }),
  }
}

/** A rollout judges the crashes on its candidate. An undo ends a loop, unless the loop goes on after it. */
function isOnCurrentValues(at: At, { last: { revision } }: Streak): boolean {
  return (
    revision === null || (isCommitted(at.group, revision) && withoutRevertedChange(at, revision) === revision)
  )
}

/** An undo starts no container, so the places that are still open after it are a failure of the current values. */
function withoutRevertedChange({ view, group }: At, onset: Revision): Revision {
  return Math.max(onset, revertedBy(view, group, lastChange(view, group, onset) ?? {}) ?? 0)
}

/** Returns the records whose service has enough nodes: they have served without failures since the last end. */
export function settlementsOf(
  { group, wallMs }: At,
  members: readonly SubscriptionContext[],
  nodes: readonly JudgedNode[],
): readonly Settlement[] {
  if (group.vacancies === undefined) return []
  const failing = new Set(nodes.flatMap(({ node, symptoms }) => (symptoms.length > 0 ? node : [])))
  return group.vacancies.flatMap(vacancies => {
    const { process, changedMs, streak } = vacancies
    // A platform waits up to five minutes before it repeats a failed start.
    const quietMs = streak?.isUnstarted ? LOOP_GAP_MAX_MS : SURVIVAL_MS
    const ageMs = wallMs - (streak?.last.atMs ?? changedMs)
    if (ageMs < quietMs || settled(vacancies, wallMs) === vacancies) return []
    const isRetired =
      !(group.processes?.includes(process) ?? ageMs < RETIRED_AFTER_MS) || streak === undefined
    const others = isRetired ? members.filter(one => !one.offline) : liveOf(members, vacancies)
    const haveServed =
      others.some(({ stay }) => !stay || wallMs - (stay.workedMs ?? Infinity) >= SURVIVAL_MS) &&
      others.every(({ node }) => !failing.has(node))
    return haveServed ? { group: group.name, process, changedMs } : []
  })
}
