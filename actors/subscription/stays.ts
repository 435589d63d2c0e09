// Follows the main service of a pod or container from its start to its end, and reports both to the group.
// A container that restarts with its disk keeps its node, and begins a new stay.

import type { EventOf } from '../domain/instruction.ts'
import { type EndCause, type NodeEnd, SHORT_RUN_MAX_MS } from '../domain/node-end.ts'
import { worksNow } from '../domain/process-health.ts'
import type { GroupReport, ProcessReport } from '../domain/report.ts'
import { absenceOf, type Absences, changesJustBefore } from './absences.ts'

/** Since fold version 36. */
export interface Stay {
  readonly process: string
  /** As in `ProcessReport`. */
  readonly container?: string
  /** The wall-clock time of the first report in which a service of the node worked. */
  readonly workedMs?: number
}

/** A subscription after its last report. */
interface Reported extends Absences, Pick<GroupReport, 'active'> {
  readonly node: string
  readonly offline: boolean
  readonly known?: readonly ProcessReport[] | undefined
  readonly stay?: Stay | null | undefined
}

/** How an agent went offline. A container that restarts with its disk has `vanished`. */
export type Exit = 'graceful' | 'vanished' | 'unseen'

interface StayChange {
  readonly stay: Stay | null | undefined
  readonly events: readonly EventOf<'group'>[]
}

export function stayAfterReport(
  before: Reported,
  { programs = [] }: GroupReport,
  isEphemeral: boolean,
  wallMs: number,
): StayChange {
  const services = programs.filter(one => !one.unlisted)
  const container = programs[0]?.container
  if (before.offline) return { stay: before.stay, events: [] }
  if (!isEphemeral && container === undefined && !before.stay) return { stay: undefined, events: [] }
  const isSameStart = container === undefined || container === before.stay?.container
  const goesOn = isSameStart && services.some(one => one.process === before.stay?.process)
  // A process that `spec.processes` does not list leaves the report when it closes its connection.
  const events = goesOn ? [] : endOfStay(before, isSameStart ? 'closed' : 'vanished', wallMs)
  const [process] = services.map(one => one.process).sort()
  const fresh = process === undefined ? undefined : { process, ...(container !== undefined && { container }) }
  const stay: StayChange['stay'] = goesOn ? before.stay : fresh
  if (!stay || stay.workedMs !== undefined) return { stay, events }
  const main = services.find(worksNow)
  if (main === undefined) return { stay, events }
  const isSame = (one: ProcessReport): boolean =>
    one.instance === main.instance && one.container === main.container && worksNow(one)
  const wasCutOff = before.stay === null && before.known?.some(isSame)
  return {
    stay: { ...stay, workedMs: wallMs },
    events: [...events, { type: 'NODE_WORKS', process: stay.process, ...(wasCutOff && { wasCutOff }) }],
  }
}

/** Returns no event for a node without a stay, or for one whose service was only starting. */
export function endOfStay(sub: Reported, exit: Exit | 'closed', wallMs: number): readonly EventOf<'group'>[] {
  const { node, stay, known = [], active: revision } = sub
  if (!stay) return []
  const { process, workedMs } = stay
  const main = known.find(one => one.process === process)
  const cause =
    exit === 'closed'
      ? 'stopped'
      : stay.container === undefined
        ? causeForPod(sub, stay, exit, wallMs)
        : causeForContainer(main, exit)
  if (workedMs === undefined && cause !== 'crashed' && cause !== 'exited') return []
  const after = cause === 'exited' ? changesJustBefore(sub, process, wallMs) : []
  const end: NodeEnd = {
    node,
    process,
    cause,
    revision,
    ...(workedMs !== undefined && { runMs: Math.max(0, wallMs - workedMs) }),
    ...(cause === 'crashed' && main?.said !== undefined && { reason: main.said }),
    ...(after.length > 0 && { after }),
  }
  return [{ type: 'NODE_ENDED', end }]
}

/** A container reports a stop request, so it also leaves gracefully after a crash. */
function causeForContainer(main: ProcessReport | undefined, exit: Exit): EndCause {
  if (main?.stopping) return main.exited ? 'exited' : 'stopped'
  if (exit === 'graceful' || main === undefined || !worksNow(main)) return 'crashed'
  return exit === 'unseen' ? 'unseen' : 'lost'
}

/**
 * A sidecar leaves gracefully when its pod is stopped. Many services then end without closing their connection. That
 * is a crash only if the service had just started, or had been down for long.
 */
function causeForPod(sub: Reported, { process, workedMs }: Stay, exit: Exit, wallMs: number): EndCause {
  const absence = absenceOf(sub, process)
  if (absence?.cause === 'stopped') return 'stopped'
  if (absence?.cause !== 'failed') return exit === 'graceful' ? 'stopped' : exit === 'unseen' ? exit : 'lost'
  const ranLong = absence.sinceMs - (workedMs ?? Infinity) > SHORT_RUN_MAX_MS
  return exit === 'graceful' && ranLong && wallMs - absence.sinceMs < SHORT_RUN_MAX_MS ? 'stopped' : 'crashed'
}
