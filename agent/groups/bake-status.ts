// Describes a bake in the report to central. Central decides from all nodes' reports when the wave's bake ends.

import type { GroupReport, ProcessReport } from '../../actors/domain/report.ts'
import { type Bake, isUnstable, type TrackedProcess } from './bake.ts'
import { type GroupState, isUnlisted } from './group-state.ts'

/** Adds the bake to the process list of a report. A tracked process is listed even after a clean stop or a reboot. */
export function withBakeStatus(
  listed: readonly ProcessReport[],
  state: GroupState,
): readonly ProcessReport[] {
  const bake = reportedBake(state)
  const all =
    bake === null
      ? listed
      : [...stoppedProcesses(bake, listed), ...listed].flatMap(one => withStatus(one, bake, state))
  return all.map(one => (isUnlisted(state, one.process) ? { ...one, unlisted: true } : one))
}

export function endedField({ bake }: GroupState): Pick<GroupReport, 'ended'> {
  const ended = bake?.ended?.filter(process => !bake.processes.has(process)) ?? []
  return ended.length === 0 ? {} : { ended }
}

/** A failed bake stays in the report until its rejection is durable. Central would take its absence for a success. */
function reportedBake({ bake, failedBake, record: { active } }: GroupState): Bake | null {
  const isUnrecorded = failedBake?.activation === active?.activation && active?.outcome !== 'rejected'
  return isUnrecorded ? failedBake : bake
}

function stoppedProcesses({ processes }: Bake, listed: readonly ProcessReport[]): readonly ProcessReport[] {
  const names = new Set(listed.map(({ process }) => process))
  return [...processes].flatMap(([process, { isService, run }]): ProcessReport[] => {
    if (names.has(process) || (run.is !== 'down' && run.is !== 'disconnected')) return []
    const state = isService && run.is === 'down' ? 'gone' : 'running'
    return [{ process, instance: run.instance, revision: null, state, sinceMs: Math.trunc(run.wallMs) }]
  })
}

function withStatus(one: ProcessReport, bake: Bake, state: GroupState): ProcessReport | [] {
  const known = bake.processes.get(one.process)
  const mayHaveCrashed = state.exposure?.missing.has(one.process) === true
  if (known === undefined) return mayHaveCrashed ? { ...one, baking: true } : one
  const { restarts, crashes, run, isService, bakedAt } = known
  const counted = { ...one, ...(restarts > 0 && { restarts }), ...(crashes > 0 && { crashes }) }
  if (run.is === 'baked') return counted
  const baking = { ...counted, baking: true, ...(bakedAt && { baked: true as const }) }
  const isFailing = mayHaveCrashed || one.unhealthy === true || one.state === 'refused' || bake !== state.bake
  if (isFailing || isUnstable(known)) return baking
  if (isUnlisted(state, one.process)) {
    if (run.is === 'down' && run.cause === 'unseen') return []
    if (!isService && isYoung(known)) return { ...counted, young: true }
  }
  if (isYoung(known)) return { ...baking, young: true }
  if (run.is === 'baking') return { ...baking, hung: true }
  const hasStopped = run.is === 'down' && run.cause !== 'change' && run.dueMs === Infinity
  return hasStopped && listsNoProcess(state) ? { ...baking, stopped: true } : baking
}

/** Whether the process is healthy and answering, or has only just stopped cleanly. */
function isYoung({ run }: TrackedProcess): boolean {
  if (run.is === 'down') return run.cause === 'stop' && run.dueMs !== Infinity
  return run.is === 'baking' && run.isLagging !== true
}

/** Only central knows the list. */
function listsNoProcess({ desire, isFromPeer }: GroupState): boolean {
  return desire !== null && !isFromPeer && (desire.processes ?? []).length === 0
}
