import type { ProcessView } from '../../contract/process-view.ts'
import type { GroupView } from '../../contract/views.ts'

/** How far a revision has come in its group, and by whose word. */
export interface Spread {
  readonly done: number
  readonly of: number
  /** `applied` is said of programs; `delivered` where no program reads the group and only agents speak. */
  readonly words: 'applied' | 'delivered'
}

/** The nodes that a group counts: absent ones are not waited for. */
export function countedNodes({ nodes, absent = 0 }: GroupView['counts']): number {
  return nodes - absent
}

/** Of what is being rolled out, or else of what is committed. */
export function spreadOf({ counts, rollout }: Pick<GroupView, 'counts' | 'rollout'>): Spread {
  const counted = countedNodes(counts)
  // A central of before counts neither agents nor programs by themselves.
  const told: Partial<Record<string, number>> = rollout?.counts ?? counts
  const { applied = 0, has = applied, programs = counted } = told
  if (programs > 0) return { done: applied, of: programs, words: 'applied' }
  return { done: has, of: counted, words: 'delivered' }
}

/** The first program there that is not well, as people say it: `billing is gone`; undefined where all are. */
export function troubleOf(processes: readonly ProcessView[] = []): string | undefined {
  const one = processes.find(({ state }) => state !== 'running')
  if (one === undefined) return restartsOf(processes)
  const { process, instance, state, said } = one
  const what = state === 'gone' && instance === '' ? 'is not running' : IN_TROUBLE[state]
  return [`${process} ${what}`, ...(said === undefined ? [] : [said])].join(': ')
}

/** The first process that restarted on the candidate and has not been up for a whole bake since. */
function restartsOf(processes: readonly ProcessView[]): string | undefined {
  const one = processes.find(({ baking, restarts }) => baking === true && restarts !== undefined)
  return one && `${one.process} restarted ${one.restarts === 1 ? 'once' : `${one.restarts} times`}`
}

const IN_TROUBLE = {
  running: 'is running',
  gone: 'has stopped',
  refused: 'rejected the revision',
  stale: 'is not receiving updates',
} as const satisfies Record<ProcessView['state'], string>

/** Whether every program runs what the group has, and every agent serves it. */
export function isSpread(group: Pick<GroupView, 'counts' | 'rollout'>): boolean {
  const { done, of } = spreadOf(group)
  const told: Partial<Record<string, number>> = group.counts
  return (
    of > 0 && done >= of && (told['has'] ?? done) >= Math.min(countedNodes(group.counts), group.counts.live)
  )
}
