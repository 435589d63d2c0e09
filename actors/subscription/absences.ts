// Records why each service of a node does not run. A report shows a clean stop like a service that never connected,
// so only the report before it distinguishes them.

import { START_MAX_MS, worksNow } from '../domain/process-health.ts'
import type { GroupReport, ProcessReport } from '../domain/report.ts'
import type { Revision } from '../domain/revision.ts'

/** A clean stop may be the effect of a change for this long. */
const CHANGE_EFFECT_MAX_MS = 10 * 60_000
/** Maximum number of process names in each list. */
const NAMES_MAX = 64
const REPLACEMENTS_MAX = 4

/** A service without an instance that has acknowledged any values. */
export interface Absence {
  readonly process: string
  /**
   * - `starting`: the node is new.
   * - `unstarted`: the group has newly listed it, and it has never run on the node.
   * - `interrupted`: it ended while the agent was down, as in a power cut.
   * - `stopped`: it closed its connection while it was healthy.
   * - `failed`: it crashed, was killed, could not start, or was stopped while it was unhealthy.
   */
  readonly cause: 'starting' | 'unstarted' | 'interrupted' | 'stopped' | 'failed'
  /** The wall-clock time of the first such report. */
  readonly sinceMs: number
  /** With `stopped`: the revisions that had just replaced values which it was running, newest first. */
  readonly after?: readonly Revision[]
  /** When the node activated the first of those. */
  readonly changedMs?: number
}

/** An activation that changed the node's values, and the processes that ran the earlier ones. */
interface Replacement {
  readonly revision: Revision
  readonly atMs: number
  readonly processes: readonly string[]
}

/** Only alerts and findings read these fields of a subscription. Since fold version 35. */
export interface Absences {
  readonly absences?: readonly Absence[] | undefined
  /** Newest first. */
  readonly replacements?: readonly Replacement[] | undefined
}

/** A subscription after its last report. */
interface Reported extends Absences, Pick<GroupReport, 'active' | 'digest'> {
  readonly offline: boolean
  readonly known?: readonly ProcessReport[] | undefined
  readonly exits?: Readonly<Record<string, number>>
}

export function absenceOf({ absences }: Absences, process: string): Absence | undefined {
  return absences?.find(one => one.process === process)
}

export function isOverdue({ sinceMs }: Absence, wallMs: number): boolean {
  return wallMs - sinceMs >= START_MAX_MS
}

/**
 * Whether a service is starting on this node while it works on another. That raises no alert and no finding.
 * @param working The result of `workingProcesses` for the group.
 */
export function isStartingBesideOthers(
  node: Absences,
  process: string,
  working: ReadonlySet<string>,
  wallMs: number,
): boolean {
  const absence = absenceOf(node, process)
  return absence?.cause === 'starting' && !isOverdue(absence, wallMs) && working.has(process)
}

/** Returns the process names that work on an online node. */
export function workingProcesses(nodes: readonly Reported[]): ReadonlySet<string> {
  const names = new Set<string>()
  for (const { offline, known = [] } of nodes)
    for (const one of known) if (!offline && worksNow(one) && !one.looping) names.add(one.process)
  return names
}

/** Returns the revisions that have just replaced values which this process was running, newest first. */
export function changesJustBefore(
  { replacements = [] }: Absences,
  process: string,
  wallMs: number,
): readonly Revision[] {
  return replacements.flatMap(({ revision, atMs, processes }) =>
    wallMs - atMs <= CHANGE_EFFECT_MAX_MS && processes.includes(process) ? revision : [],
  )
}

export function absencesAfter(before: Reported, report: GroupReport, wallMs: number): Absences {
  const replacements = [...replacementIn(before, report, wallMs), ...(before.replacements ?? [])]
    .filter(({ atMs }) => wallMs - atMs <= CHANGE_EFFECT_MAX_MS)
    .slice(0, REPLACEMENTS_MAX)
  const { programs = [] } = report
  const absences = namesOf(programs.filter(one => !hasAcknowledged(one))).flatMap((process): Absence | [] => {
    const instances = programs.filter(one => one.process === process)
    const known = absenceOf(before, process)
    const cause = instances.some(hasAcknowledged) ? undefined : causeOf(before, instances, known?.cause)
    if (cause === undefined) return []
    if (cause === known?.cause) return known
    const reached = replacements.filter(one => cause === 'stopped' && one.processes.includes(process))
    const change = reached[0] && { after: reached.map(one => one.revision), changedMs: reached[0].atMs }
    return { process, cause, sinceMs: wallMs, ...change }
  })
  return {
    absences: absences.length === 0 ? undefined : absences,
    replacements: replacements.length === 0 ? undefined : replacements,
  }
}

/** Returns undefined for a service that has connected again. */
function causeOf(
  { active, known = [], exits: counted = {} }: Reported,
  [first]: readonly ProcessReport[],
  earlier: Absence['cause'] | undefined,
): Absence['cause'] | undefined {
  if (first === undefined) return undefined
  const { process, instance, state, ends, exits = 0 } = first
  const last = known.find(one => one.process === process)
  if (state === 'refused' || exits > (Object.hasOwn(counted, process) ? (counted[process] ?? 0) : 0))
    return 'failed'
  if (state !== 'gone') return earlier === 'starting' || active === null ? 'starting' : undefined
  // The agent keeps the instance of a process that did not close its connection.
  if (instance !== '') return exits > 0 || last?.state === 'refused' ? 'failed' : (earlier ?? 'interrupted')
  if (last?.instance || (ends === 'clean' && earlier !== 'failed')) return 'stopped'
  if (last !== undefined) return earlier ?? 'stopped'
  return active === null ? 'starting' : 'unstarted'
}

function replacementIn(
  { digest, known = [] }: Reported,
  report: GroupReport,
  atMs: number,
): readonly Replacement[] {
  const processes = digest === report.digest ? [] : namesOf(known.filter(hasAcknowledged))
  return report.active === null || processes.length === 0
    ? []
    : [{ revision: report.active, atMs, processes }]
}

function hasAcknowledged({ state, revision }: ProcessReport): boolean {
  return state !== 'gone' && revision !== null
}

/** Omits the processes that `spec.processes` omits, which may be scripts. */
function namesOf(processes: readonly ProcessReport[]): readonly string[] {
  return [...new Set(processes.flatMap(({ process, unlisted }) => (unlisted ? [] : process)))].slice(
    0,
    NAMES_MAX,
  )
}
