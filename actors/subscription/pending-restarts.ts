import type { GroupReport } from '../domain/report.ts'

/** The keys that some instance of a process has yet to use, sorted. */
export type PendingRestart = { readonly process: string; readonly keys: readonly string[] }

/** Maximum number of processes whose pending restarts a subscription remembers. */
const PROCESSES_MAX = 64

/**
 * Returns the pending restarts after a report, sorted by process. A stop does not test a value, so an entry remains
 * until a new instance has acknowledged. A process that does not return is forgotten with the next revision.
 */
export function pendingRestartsAfter(
  before: {
    readonly active: GroupReport['active']
    readonly pendingRestarts?: readonly PendingRestart[] | undefined
  },
  { active, programs = [] }: GroupReport,
): readonly PendingRestart[] | undefined {
  const pending = new Map<string, readonly string[]>()
  for (const { process, restartRequired } of programs)
    if (restartRequired) pending.set(process, [...(pending.get(process) ?? []), ...restartRequired])
  for (const { process, keys } of before.pendingRestarts ?? []) {
    const instances = programs.filter(one => one.process === process)
    const isRetired = instances.length === 0 && active !== before.active
    const hasAcknowledged = instances.some(one => one.state === 'running' && one.revision !== null)
    if (!pending.has(process) && !isRetired && !hasAcknowledged) pending.set(process, keys)
  }
  if (pending.size === 0) return undefined
  return [...pending.keys()]
    .slice(0, PROCESSES_MAX)
    .sort()
    .map(process => ({ process, keys: [...new Set(pending.get(process))].sort() }))
}
