import type { ProcessView } from '../../contract/process-view.ts'
import type { GroupView } from '../../contract/views.ts'

/** How many of a group's nodes have a revision. */
export interface RevisionProgress {
  readonly done: number
  readonly of: number
  /**
   * `applied` counts process acknowledgements. `delivered` counts agents, and is used if no process reads the group.
   */
  readonly words: 'applied' | 'delivered'
}

/** Returns the number of nodes that are not absent. */
export function countedNodes({ nodes, absent = 0 }: GroupView['counts']): number {
  return nodes - absent
}

/** Returns the progress of the candidate, or else of the committed revision. */
export function revisionProgressOf({
  counts,
  rollout,
}: Pick<GroupView, 'counts' | 'rollout'>): RevisionProgress {
  const counted = countedNodes(counts)
  const { applied, has, programs } = rollout?.counts ?? counts
  if (programs > 0) return { done: applied, of: programs, words: 'applied' }
  return { done: has, of: counted, words: 'delivered' }
}

/** Describes the first unhealthy process, such as `billing has stopped`. Returns undefined if all are healthy. */
export function describeUnhealthyProcess(processes: readonly ProcessView[] = []): string | undefined {
  const one = processes.find(each => each.state !== 'running' || isUnhealthy(each))
  if (one === undefined) return restartsOf(processes) ?? waitOf(processes)
  const { process, instance, state, message } = one
  const what = state === 'gone' && instance === '' ? 'is not running' : STATE_DESCRIPTIONS[state]
  return [
    `${process} ${isUnhealthy(one) ? 'is unhealthy' : what}`,
    ...(message === undefined ? [] : [message]),
  ].join(': ')
}

/** Whether `unhealthy` is shown in place of a process's state. */
export function isUnhealthy({ state, unhealthy }: Pick<ProcessView, 'state' | 'unhealthy'>): boolean {
  return state === 'running' && unhealthy === true
}

/** Describes the first process that restarted on the candidate and has not been up for a whole bake since. */
function restartsOf(processes: readonly ProcessView[]): string | undefined {
  const one = processes.find(({ baking, restarts }) => baking === true && restarts !== undefined)
  return one && `${one.process} restarted ${one.restarts === 1 ? 'once' : `${one.restarts} times`}`
}

/** Describes the first running process that reports a wait, for example for its secret store. */
function waitOf(processes: readonly ProcessView[]): string | undefined {
  const one = processes.find(({ cause }) => cause?.code === 'process-waiting')
  return one && `${one.process} is ${one.message}`
}

/** Whether a process is connected, but waits for its secrets and so has never received any values. */
export function isWaitingToStart({ revision, cause }: Pick<ProcessView, 'revision' | 'cause'>): boolean {
  return revision === null && cause?.code === 'process-waiting'
}

const STATE_DESCRIPTIONS = {
  running: 'is running',
  gone: 'has stopped',
  refused: 'rejected the revision',
  stale: 'is not receiving updates',
} as const satisfies Record<ProcessView['state'], string>

/** Returns true if every process runs the group's revision and every agent serves it. */
export function isFullyRolledOut(group: Pick<GroupView, 'counts' | 'rollout'>): boolean {
  const { done, of } = revisionProgressOf(group)
  const reported: Partial<Record<string, number>> = group.counts
  return (
    of > 0 &&
    done >= of &&
    (reported['has'] ?? done) >= Math.min(countedNodes(group.counts), group.counts.live)
  )
}
