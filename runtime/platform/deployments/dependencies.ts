import type { Need, Order, StackContext } from '../../../actors/stack/context.ts'
import { stackAddress } from '../../../actors/vocabulary/addresses.ts'
import { type Digest, digestOf } from '../../../actors/vocabulary/canonical/digest.ts'
import { contextAt, contextOf } from '../../core/kernel/actor-record.ts'
import type { ActorIndex, StateView } from '../../core/kernel/kernel-state.ts'

// The graph of deployments. It is read from the stacks and kept nowhere else, so what is drawn is what is obeyed. It
// has no cycle: an order that would close one is refused.

/** Why a task may not begin yet. */
export type Hold =
  | { readonly is: 'unmade' | 'changing' | 'left' | 'half-made' | 'unshared'; readonly path: string }
  | { readonly is: 'used'; readonly users: readonly StackContext[] }

const USERS: ActorIndex<'stack'> = { kind: 'stack', keysOf: record => neededPaths(contextOf(record)) }

/** A reference holds until the engine has applied an order without it: until then the thing itself may have it. */
export function needsOf({ declared, order, touched }: StackContext): readonly Need[] {
  return [...(declared.needs ?? []), ...(order?.needs ?? []), ...(touched?.needs ?? [])]
}

export function neededPaths(stack: StackContext): readonly string[] {
  return [...new Set(needsOf(stack).map(({ path }) => path))].sort()
}

export function usersOf(view: StateView, path: string): readonly StackContext[] {
  return view.listUnder(USERS, path).map(record => contextOf(record))
}

export function isUsed(view: StateView, path: string): boolean {
  return view.totalUnder(USERS, path).count > 0
}

/**
 * Walks from `starts` along `next`. Answers the step of each path that it met: 0 where `next` gives nothing, else one
 * more than the highest there. A cycle ends the walk, and has its first path at both ends.
 */
export function stepsOf(starts: Iterable<string>, next: (path: string) => readonly string[]) {
  const steps = new Map<string, number>()
  // No recursion: a chain may be as long as there are deployments.
  const way = new Map<string, readonly string[]>()
  const ahead = [...starts].toReversed()
  for (let path = ahead.at(-1); path !== undefined; path = ahead.at(-1)) {
    const known = way.get(path)
    if (known !== undefined || steps.has(path)) {
      if (known !== undefined)
        steps.set(
          path,
          known.reduce((top, one) => Math.max(top, (steps.get(one) ?? 0) + 1), 0),
        )
      way.delete(path)
      ahead.pop()
      continue
    }
    const others = next(path)
    way.set(path, others)
    const back = others.find(one => way.has(one))
    if (back !== undefined) {
      const walked = [...way.keys()]
      return { steps, cycle: [...walked.slice(walked.indexOf(back)), back] }
    }
    for (const one of others) ahead.push(one)
  }
  return { steps, cycle: undefined }
}

/** Making waits for what it needs; taking away waits until nothing uses it. */
export function holdOf(view: StateView, path: string, order: Order): Hold | undefined {
  if (order.to === 'push') return undefined
  if (order.to === 'destroy')
    return isUsed(view, path) ? { is: 'used', users: usersOf(view, path) } : undefined
  for (const need of order.needs ?? []) {
    const is = readinessOf(contextAt(view, stackAddress(need.path)), need, order)
    if (is !== 'ready') return { is, path: need.path }
  }
  return undefined
}

/** A change that waits at the gate, or failed in its plan, has left the outputs as they were: users go on. */
function readinessOf(needed: StackContext | undefined, { via }: Need, { jobs }: Order) {
  if (needed === undefined || needed.applied === null) return 'unmade'
  const { task, order, declared, applied, touched } = needed
  // A deletion that has not begun waits for this very deployment.
  if (task !== null && (order?.to !== 'destroy' || (task.do === 'apply' && task.isAssigned)))
    return 'changing'
  if (touched?.inputs !== applied.inputs) return 'half-made'
  const isChangeLeft = declared.digest !== applied.digest
  if (isChangeLeft && jobs.includes(needed.job)) return order === null ? 'left' : 'changing'
  // A share is given when its order has passed the gate, and is taken back at once.
  const isShared = via === undefined || [declared, applied].every(({ spec }) => spec.share?.includes(via))
  return isShared ? 'ready' : 'unshared'
}

/** It names no user: those may belong to teams that the reader may not see. */
export function holdText(hold: Hold): string {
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

/** Over the outputs that an order refers to, as they are now. */
export function givenNow(view: StateView, { needs = [] }: Order): Digest {
  return digestOf(
    needs.map(({ path, output }) => {
      const { marks = {} } = contextAt(view, stackAddress(path))?.outputs ?? {}
      return Object.hasOwn(marks, output) ? (marks[output] ?? '') : ''
    }),
  )
}

/** Whether what runs was made with outputs that are others by now. */
export function isOutdated(view: StateView, { applied }: StackContext): boolean {
  return applied?.needs !== undefined && applied.given !== givenNow(view, applied)
}

/** Whether it is to follow changed outputs. Only what is ready does, once for each change. */
export function isDue(view: StateView, stack: StackContext): boolean {
  const { order, trouble, doubts, declared, applied } = stack
  const isReady =
    order === null && trouble === null && doubts.length === 0 && declared.digest === applied?.digest
  return isReady && isOutdated(view, stack) && declared.follows !== givenNow(view, declared)
}
