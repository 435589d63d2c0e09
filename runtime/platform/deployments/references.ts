import type { Need, Order } from '../../../actors/stack/context.ts'
import { stackAddress } from '../../../actors/vocabulary/addresses.ts'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import { approvalsIn, isAtLeast, namespacesOf, roleIn } from '../../core/governance/namespaces.ts'
import { isPerson, personOf } from '../../core/governance/person.ts'
import { readerOf } from '../../core/governance/reader.ts'
import { contextAt } from '../../core/kernel/actor-record.ts'
import type { StateView } from '../../core/kernel/kernel-state.ts'
import { pointerOf } from '../../core/manifest/json-pointer.ts'
import { neededPaths, needsOf, stepsOf, usersOf } from './dependencies.ts'
import type { PlacedOrder } from '../../core/leader/commands/declare-body.ts'
import { USERS_NAMED_MAX } from '../../core/leader/commands/in-use.ts'

/** Outputs that a refusal lists. */
const OUTPUTS_NAMED_MAX = 20

/** The orders of one job, each reference with the share that allows it. Throws for one that can never be resolved. */
export function withReferencesChecked(
  view: StateView,
  by: string,
  orders: readonly PlacedOrder[],
): readonly PlacedOrder[] {
  if (orders.every(({ order }) => order.needs === undefined)) return orders
  const coming = new Map(orders.map(({ path, order }) => [path, order]))
  const checked = orders.map(({ path, order }) => {
    const needs = order.needs?.map(need => allowedNeed(view, by, path, need, coming.get(need.path)))
    return { path, order: needs === undefined ? order : { ...order, needs } }
  })
  refuseCycle(view, by, coming)
  return checked
}

/** Users that are being deleted themselves only make it wait. */
export function refuseUsedDeployment(view: StateView, by: string, path: string): void {
  const users = usersOf(view, path).filter(({ isDeleting }) => !isDeleting)
  if (users.length === 0) return
  const isSeen = seenBy(view, by)
  const named = users.filter(user => isSeen(user.path)).slice(0, USERS_NAMED_MAX)
  const others = users.filter(user => !named.includes(user))
  const teams = new Set(others.flatMap(needsOf).flatMap(need => (need.path === path ? (need.via ?? []) : [])))
  const whose = teams.size === 0 ? '' : ` (teams: ${[...teams].sort().join(', ')})`
  const rest = `${others.length} ${named.length > 0 ? 'more' : 'hidden from you'}${whose}`
  const paths = named.map(user => user.path)
  const listed = [paths.join(', '), others.length > 0 && rest].filter(Boolean).join(' and ')
  throw new KonorError('KONOR_ENGINE_IN_USE', `${path} is used by ${listed}`, {
    details: { users: paths, count: users.length },
    help: `Delete those deployments first, or remove their references. \`konor get dependencies ${path}\` lists them in order.`,
  })
}

/** What is not there and what is not shared get the same words: the refusal tells nobody what other teams have. */
export function allowedNeed(
  view: StateView,
  by: string,
  user: string,
  need: Need,
  coming: Order | undefined,
): Need {
  const { path, output } = need
  const stack = contextAt(view, stackAddress(path))
  const { teams } = personOf(view, by)
  const needed = coming ?? stack?.declared
  const via = needed?.spec.share?.find(team => teams.has(team))
  const isOwn = needsNoShare(view, by, user, path)
  if (needed === undefined || (!isOwn && via === undefined)) {
    const why = isOwn ? '' : ', or not shared with your teams: its owners can add your team to spec.share'
    throw unresolvable(user, need, `deployment ${path} not found${why}`)
  }
  if (coming === undefined && stack?.isDeleting === true)
    throw unresolvable(user, need, `${path} is being deleted`)
  const isSettled = coming === undefined && stack?.order === null && stack.applied?.digest === needed.digest
  if (isSettled && !stack.outputs.keys.includes(output))
    throw unresolvable(user, need, noSuchOutput(need, stack.outputs.keys))
  return isOwn || via === undefined ? need : { ...need, via }
}

export function noSuchOutput({ path, output }: Need, keys: readonly string[]): string {
  return `${path} has no output ${output} (available: ${keys.slice(0, OUTPUTS_NAMED_MAX).join(', ') || 'none'})`
}

/**
 * A reference can carry a sealed output to another path. So it needs no share only from people who could share it on
 * their own, or where both deployments pass the same gate.
 */
function needsNoShare(view: StateView, by: string, user: string, path: string): boolean {
  const namespaces = namespacesOf(view, path)
  if (!isPerson(by) || namespaces.length === 0) return true
  const role = roleIn(namespaces, personOf(view, by))
  const isNear = namespacesOf(view, user)[0]?.path === namespaces[0]?.path
  return isAtLeast(role, isNear || approvalsIn(namespaces) === 0 ? 'editor' : 'publisher')
}

export function refuseCycle(view: StateView, by: string, coming: ReadonlyMap<string, Order>): void {
  const { cycle } = stepsOf(coming.keys(), path => {
    const [stack, order] = [contextAt(view, stackAddress(path)), coming.get(path)]
    if (order === undefined) return stack === undefined ? [] : neededPaths(stack)
    const needs = [...(order.needs ?? []), ...(stack?.touched?.needs ?? [])]
    return needs.map(need => need.path)
  })
  if (cycle === undefined) return
  const isSeen = seenBy(view, by)
  const shown = cycle.map(path => (coming.has(path) || isSeen(path) ? path : '(hidden from you)'))
  throw new KonorError('KONOR_ENGINE_INVALID', `dependency cycle: ${shown.join(' → ')}`, {
    details: { cycle: shown },
    help: 'Nothing was changed. A reference counts until its removal is applied. To reverse a dependency, remove it first.',
  })
}

function seenBy(view: StateView, by: string): (path: string) => boolean {
  const reader = readerOf(view, by)
  return path => reader.may('viewer', path)
}

function unresolvable(user: string, { at }: Need, message: string): KonorError {
  const pointer = pointerOf(['spec', 'with', ...at])
  return new KonorError('KONOR_ENGINE_INVALID', `${user}: ${pointer}: ${message}`, {
    errors: [{ pointer, message }],
    help: 'Nothing was changed. Correct the reference.',
  })
}
