import type { PolicyPlan } from '../cluster/topology.ts'

/** `custom` and `timed` are statecharts. `timed` bakes on a timer, so its agents measure nothing. */
export const DRILL_POLICIES = ['gradual', 'canary', 'custom', 'timed'] as const

export interface DrillPolicyOptions {
  /** Cumulative sizes. The last is `100%`. */
  readonly waves: readonly (number | string)[]
  readonly bake: string
  readonly failureBudget: number | string
  readonly onTimeout?: 'pause' | 'rollback'
}

/** A drill starts from these, and turns on the rollback that it tests. */
export const ONLY_WARNINGS = {
  onRefusals: 'warn',
  onBrokenRoute: 'warn',
  onSlow: 'warn',
  onStoppedWork: 'warn',
} as const

/** Longer than any disturbance, and than the time for which central waits for a node that is gone. */
const progressTimeout = '90s'

/**
 * Returns a policy with these waves. A canary has only the first, and then updates all nodes at once.
 * Only `guarded` watches requests, so that the drills also cover a bake without them.
 */
export function drillPolicy(
  uses: (typeof DRILL_POLICIES)[number] | 'guarded',
  options: DrillPolicyOptions,
): PolicyPlan {
  const { waves, ...common } = { ...options, progressTimeout }
  if (uses === 'guarded') return { uses, with: { ...common, waves } }
  if (uses === 'gradual') return { uses, with: { ...common, waves, watchRequests: false } }
  if (uses === 'custom') return { uses, with: { ...common, waves }, machine: customMachine(waves, false) }
  if (uses === 'timed')
    return {
      uses: 'custom',
      with: { waves, failureBudget: options.failureBudget },
      machine: customMachine(waves, true),
    }
  const then = { uses: 'eventual', with: { progressTimeout } }
  return { uses, with: { ...common, cohort: waves[0] ?? 1, watchRequests: false, then } }
}

/** Returns a statechart as a user would write it, with no rule for lost nodes. */
function customMachine(waves: DrillPolicyOptions['waves'], isTimed: boolean): object {
  const rollBack = (reason: string) => ({
    target: 'undone',
    actions: { type: 'rollback', params: { reason } },
  })
  const commit = { target: 'committed', actions: 'commit' }
  const failed = { guard: 'too-many-failed', ...rollBack('rejected') }
  const on = { ABORT: rollBack('aborted') }
  const states: Record<string, object> = {
    committed: { type: 'final', entry: 'finish' },
    undone: { type: 'final' },
  }
  for (const [index, to] of waves.entries()) {
    const next = index === waves.length - 1 ? commit : { target: `wave-${index + 1}` }
    const passed = isTimed
      ? { guard: 'offered-applied', target: `bake-${index}` }
      : { guard: 'offered-baked', ...next }
    states[`wave-${index}`] = {
      entry: [{ type: 'offer', params: { to } }, 'activate'],
      always: [{ guard: 'no-nodes', ...commit }, failed, passed],
      on,
      after: { '110s': rollBack('progress-timeout') },
    }
    // The timer is longer than central needs to detect a dead node.
    if (isTimed) states[`bake-${index}`] = { always: failed, on, after: { '25s': next } }
  }
  return { initial: 'wave-0', states }
}
