import { labelsText } from '../../../../actors/domain/node-labels.ts'
import { displayName } from '../../contract/display-name.ts'
import type { GroupNodeView, GroupView, RevisionView } from '../../contract/views.ts'
import { type ProcessView, restartKeysOf } from '../../contract/process-view.ts'
import type { Column } from '../column.ts'
import { isUnhealthy, isWaitingToStart, describeUnhealthyProcess } from './revision-progress.ts'
import { phasesOf } from '../../contract/group-status.ts'

export const groupColumns: readonly Column<GroupView>[] = [
  { title: 'NAME', cell: group => group.name },
  { title: 'STATE', cell: group => group.state },
  { title: 'POLICY', cell: group => group.policy },
  { title: 'REVISION', cell: group => group.committed?.revision },
  { title: 'CANDIDATE', cell: group => group.candidate?.revision },
  { title: 'NODES', cell: group => group.counts.nodes },
  { title: 'LIVE', cell: group => group.counts.live },
  { title: 'APPLIED', cell: group => countOf(group, 'applied') },
  { title: 'HELD', cell: group => group.held.map(({ path }) => path).join(','), wide: true },
  { title: 'SETS', cell: group => group.sets.join(','), wide: true },
  { title: 'LAST-COMMIT', age: 'LAST-COMMIT', cell: group => group.committed?.at },
  // Last, because scripts read the other columns by position.
  { title: 'DELIVERED', cell: group => countOf(group, 'has') },
  { title: 'SELECTOR', cell: ({ selector }) => selector && labelsText(selector) },
  {
    title: 'NOTE',
    cell: group =>
      phasesOf(group)
        .filter(phase => phase !== group.state)
        .join(',') || undefined,
    sparse: true,
  },
]

export const groupNodeColumns: readonly Column<GroupNodeView>[] = [
  { title: 'NODE', cell: node => node.node },
  { title: 'LIVENESS', cell: node => node.liveness },
  { title: 'STAGED', cell: node => node.staged },
  { title: 'ACTIVE', cell: node => node.active },
  { title: 'ACTIVATION', cell: node => node.activation },
  { title: 'STALE', cell: node => node.stale },
  { title: 'PROGRESS', cell: node => progressText(node) },
  { title: 'SINCE', age: 'SINCE', cell: node => node.since },
  { title: 'PROCESSES', cell: ({ processes }) => processesText(processes) },
  { title: 'JOINED-VIA', cell: node => node.via },
  {
    title: 'WARNING',
    cell: ({ processes }) => processWarnings(processes).join('; ') || undefined,
    sparse: true,
  },
  {
    title: 'RESTART-REQUIRED',
    cell: ({ processes }) => restartKeysOf(processes).join(', ') || undefined,
    sparse: true,
  },
]

/** Returns the distinct warnings of running processes. */
export function processWarnings(processes: readonly ProcessView[] = []): readonly string[] {
  const warning = processes.filter(({ cause }) => cause?.code === 'process-warning')
  return [...new Set(warning.flatMap(one => one.message?.replace(/^warning: /, '') ?? []))]
}

function processStateOf(one: ProcessView): string {
  if (isUnhealthy(one)) return 'unhealthy'
  return isWaitingToStart(one) ? 'waiting' : displayName(one.state)
}

/** Processes as reported by their node. */
export const processColumns: readonly Column<ProcessView>[] = [
  { title: 'PROCESS', cell: one => one.process },
  { title: 'STATE', cell: one => processStateOf(one) },
  { title: 'REVISION', cell: one => one.revision },
  { title: 'SINCE', age: 'SINCE', cell: one => one.since },
  { title: 'MESSAGE', cell: one => one.message },
  { title: 'DRIFTED', cell: one => one.drifted?.join(', ') },
  { title: 'INSTANCE', cell: one => one.instance, wide: true },
  { title: 'RESTARTS', cell: one => one.restarts },
  { title: 'RESTART-REQUIRED', cell: one => one.restartRequired?.join(', '), sparse: true },
]

export const revisionColumns: readonly Column<RevisionView>[] = [
  { title: 'REVISION', cell: revision => revision.revision },
  { title: 'OUTCOME', cell: revision => revision.outcome },
  { title: 'KIND', cell: revision => revision.kind },
  { title: 'BY', cell: revision => revision.by },
  { title: 'JOB', cell: revision => revision.job },
  { title: 'DIGEST', cell: revision => revision.digest, wide: true },
  { title: 'CREATED', age: 'AGE', cell: revision => revision.at },
  // Last, because scripts read the other columns by position.
  { title: 'RESTORES', cell: revision => revision.restores },
  { title: 'REASON', cell: revision => revision.reason },
]

export const heldColumns: readonly Column<GroupView['held'][number]>[] = [
  { title: 'PATH', cell: held => held.path },
  { title: 'RUNNING-VERSION', cell: held => held.pinned },
  { title: 'NEWEST-VERSION', cell: held => held.head },
  { title: 'QUEUED-IN-JOB', cell: held => held.job, sparse: true },
]

/** Counts the candidate while there is one, and otherwise the committed revision. */
function countOf({ counts, candidate, rollout }: GroupView, name: 'applied' | 'has'): number | undefined {
  return candidate === undefined || rollout === undefined ? counts[name] : rollout.counts[name]
}

function processesText(processes: readonly ProcessView[] = []): string {
  const names = [...new Set(processes.map(({ process }) => process))].join(',')
  return describeUnhealthyProcess(processes) ?? (names === '' ? 'none' : names)
}

function progressText(node: GroupNodeView): string | undefined {
  const { absent, progress, fallback, programs, processes } = node
  if (absent === true) return 'absent (rollouts do not wait for it)'
  if (fallback !== undefined) return `fell back from revision ${fallback.from}: ${fallback.reason}`
  if (progress === undefined) return undefined
  const { revision, reason } = progress
  // The agent has finished its part. Only processes can acknowledge a revision as applied.
  const isRunning = programs === 'running' && !hasWaiting(processes)
  const phase = progress.phase === 'applied' && !isRunning ? 'delivered' : progress.phase
  return `${phase} revision ${revision}${reason === undefined ? '' : `: ${reason}`}`
}

function hasWaiting(processes: readonly ProcessView[] = []): boolean {
  return processes.some(isWaitingToStart)
}
