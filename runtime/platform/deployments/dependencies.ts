import {
  awaitsMerge,
  type OutputReference,
  type DeploymentOperation,
  type DeploymentContext,
} from '../../../actors/deployment/context.ts'
import { deploymentStateAddress } from '../../../actors/domain/addresses.ts'
import { type Digest, digestOf } from '../../../actors/domain/canonical/digest.ts'
import { contextAt, contextOf } from '../../core/kernel/actor-record.ts'
import type { ActorIndex, StateView } from '../../core/kernel/kernel-state.ts'
import { blockingProblemOf } from './output-drift.ts'

// The dependency graph of deployments. It is derived from the `stack` actors and never stored, so the displayed graph
// is the enforced one. It is acyclic, because central rejects an operation that would close a cycle.

/** Why a task cannot start yet. */
export type DependencyWait =
  | { readonly is: 'unmade' | 'changing' | 'left' | 'half-made' | 'unshared'; readonly path: string }
  | { readonly is: 'used'; readonly users: readonly DeploymentContext[] }

const DEPENDENTS: ActorIndex<'stack'> = { kind: 'stack', keysOf: record => neededPaths(contextOf(record)) }

/**
 * A reference counts until the engine has applied an operation without it, because the real resources may still use
 * it.
 */
export function needsOf({ declared, order, touched }: DeploymentContext): readonly OutputReference[] {
  return [...(declared.needs ?? []), ...(order?.needs ?? []), ...(touched?.needs ?? [])]
}

export function neededPaths(stack: DeploymentContext): readonly string[] {
  return [...new Set(needsOf(stack).map(({ path }) => path))].sort()
}

export function dependentsOf(view: StateView, path: string): readonly DeploymentContext[] {
  return view.listUnder(DEPENDENTS, path).map(record => contextOf(record))
}

export function hasDependents(view: StateView, path: string): boolean {
  return view.totalUnder(DEPENDENTS, path).count > 0
}

/**
 * Depth-first search from `starts` along `next`. Returns each visited path's depth: 0 without successors, otherwise
 * one more than its deepest successor. A cycle stops the search and is returned with its first path at both ends.
 */
export function dependencyDepthsOf(starts: Iterable<string>, next: (path: string) => readonly string[]) {
  const steps = new Map<string, number>()
  // Iterative, because a chain may be as long as the number of deployments.
  const ancestors = new Map<string, readonly string[]>()
  const ahead = [...starts].toReversed()
  for (let path = ahead.at(-1); path !== undefined; path = ahead.at(-1)) {
    const known = ancestors.get(path)
    if (known !== undefined || steps.has(path)) {
      if (known !== undefined)
        steps.set(
          path,
          known.reduce((top, one) => Math.max(top, (steps.get(one) ?? 0) + 1), 0),
        )
      ancestors.delete(path)
      ahead.pop()
      continue
    }
    const others = next(path)
    ancestors.set(path, others)
    const back = others.find(one => ancestors.has(one))
    if (back !== undefined) {
      const walked = [...ancestors.keys()]
      return { steps, cycle: [...walked.slice(walked.indexOf(back)), back] }
    }
    for (const one of others) ahead.push(one)
  }
  return { steps, cycle: undefined }
}

/** An apply waits for its dependencies. A destroy waits until no deployment uses it. */
export function dependencyWaitOf(
  view: StateView,
  path: string,
  order: DeploymentOperation,
): DependencyWait | undefined {
  if (order.to === 'push') return undefined
  if (order.to === 'destroy')
    return hasDependents(view, path) ? { is: 'used', users: dependentsOf(view, path) } : undefined
  for (const need of order.needs ?? []) {
    const is = readinessOf(contextAt(view, deploymentStateAddress(need.path)), need, order)
    if (is !== 'ready') return { is, path: need.path }
  }
  return undefined
}

/**
 * A change that awaits approval or a merge, or failed in its plan, has not changed the outputs, so dependents may
 * proceed.
 */
function readinessOf(
  needed: DeploymentContext | undefined,
  { via }: OutputReference,
  { jobs }: DeploymentOperation,
) {
  if (needed === undefined || needed.applied === null) return 'unmade'
  const { task, order, declared, applied, touched, trouble } = needed
  // An earlier apply that did not finish would have left a problem.
  const isOnlyProposed = awaitsMerge(needed) && (trouble === null || trouble.is === 'drifted')
  // A deletion that has not started is waiting for this dependent.
  if (
    task !== null &&
    !isOnlyProposed &&
    (order?.to !== 'destroy' || (task.do === 'apply' && task.isAssigned))
  )
    return 'changing'
  if (touched?.inputs !== applied.inputs && !isOnlyProposed) return 'half-made'
  const isChangeLeft = declared.digest !== applied.digest
  if (isChangeLeft && jobs.includes(needed.job)) return order === null ? 'left' : 'changing'
  // A share takes effect only after its operation is applied, but a revocation takes effect immediately.
  const isShared = via === undefined || [declared, applied].every(({ spec }) => spec.share?.includes(via))
  return isShared ? 'ready' : 'unshared'
}

/** The text names no dependents, because they may belong to teams that the reader cannot see. */
export function dependencyWaitText(hold: DependencyWait): string {
  if (hold.is === 'used') {
    const { length } = hold.users
    return `${length === 1 ? 'the deployment that uses it' : `the ${length} deployments that use it`} to be deleted`
  }
  const why = {
    unmade: 'which is not created yet',
    changing: 'which must finish its change first',
    left: 'whose change in the same job failed or was aborted: retry that change, or abort this one and deploy again',
    'half-made': 'whose last apply did not finish',
    unshared: 'which is no longer shared with this team: if another of your teams has access, deploy again',
  }
  return `${hold.path}, ${why[hold.is]}`
}

/** Returns a digest of the current values of the outputs that an operation references. */
export function currentOutputsDigest(view: StateView, { needs = [] }: DeploymentOperation): Digest {
  return digestOf(
    needs.map(({ path, output }) => {
      const { marks = {} } = contextAt(view, deploymentStateAddress(path))?.outputs ?? {}
      return Object.hasOwn(marks, output) ? (marks[output] ?? '') : ''
    }),
  )
}

/** Returns whether the referenced outputs have changed since the last apply. */
export function isOutdated(view: StateView, { applied }: DeploymentContext): boolean {
  return applied?.needs !== undefined && applied.given !== currentOutputsDigest(view, applied)
}

/**
 * Returns whether the deployment should be updated for changed outputs. Only an idle deployment without a blocking
 * problem is, and once per change.
 */
export function shouldFollowOutputs(view: StateView, stack: DeploymentContext): boolean {
  const { order, doubts, declared, applied } = stack
  const isReady =
    order === null &&
    blockingProblemOf(stack) === null &&
    doubts.length === 0 &&
    declared.digest === applied?.digest
  return isReady && isOutdated(view, stack) && declared.follows !== currentOutputsDigest(view, declared)
}
