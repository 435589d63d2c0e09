import type { OutputReference, DeploymentOperation } from '../../../actors/deployment/context.ts'
import { deploymentStateAddress } from '../../../actors/domain/addresses.ts'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import {
  approvalsIn,
  isAtLeast,
  namespacesFor,
  namespacesOf,
  roleIn,
} from '../../core/governance/namespaces.ts'
import { isUser, userOf } from '../../core/governance/user.ts'
import { readerOf } from '../../core/governance/reader.ts'
import { contextAt } from '../../core/kernel/actor-record.ts'
import type { StateView } from '../../core/kernel/kernel-state.ts'
import { pointerOf } from '../../core/manifest/json-pointer.ts'
import { neededPaths, needsOf, dependencyDepthsOf, dependentsOf } from './dependencies.ts'
import type { PlacedOrder } from '../../core/leader/commands/declare-body.ts'
import { USERS_NAMED_MAX } from '../../core/leader/commands/in-use.ts'

/** Maximum number of outputs that an error lists. */
const OUTPUTS_NAMED_MAX = 20

/**
 * Authorizes the references of a job's operations, and records the share that allows each. Throws for a reference that
 * can never be resolved.
 */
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

/** Dependents that are being deleted only delay the deletion. */
export function refuseUsedDeployment(view: StateView, by: string, path: string): void {
  const dependents = dependentsOf(view, path).filter(({ isDeleting }) => !isDeleting)
  if (dependents.length === 0) return
  const isSeen = visibleTo(view, by)
  const named = dependents.filter(dependent => isSeen(dependent.path)).slice(0, USERS_NAMED_MAX)
  const others = dependents.filter(dependent => !named.includes(dependent))
  const teams = new Set(others.flatMap(needsOf).flatMap(need => (need.path === path ? (need.via ?? []) : [])))
  const whose = teams.size === 0 ? '' : ` (teams: ${[...teams].sort().join(', ')})`
  const rest = `${others.length} ${named.length > 0 ? 'more' : 'hidden from you'}${whose}`
  const paths = named.map(dependent => dependent.path)
  const listed = [paths.join(', '), others.length > 0 && rest].filter(Boolean).join(' and ')
  throw new KonorError('KONOR_ENGINE_IN_USE', `${path} is used by ${listed}`, {
    details: { users: paths, count: dependents.length },
    help: `Delete those deployments first, or remove their references. \`konor get dependencies ${path}\` lists them in order.`,
  })
}

/** A missing deployment and an unshared one get the same error, so that it does not reveal other teams' deployments. */
export function allowedNeed(
  view: StateView,
  by: string,
  dependent: string,
  need: OutputReference,
  coming: DeploymentOperation | undefined,
): OutputReference {
  const { path, output } = need
  const stack = contextAt(view, deploymentStateAddress(path))
  const { teams } = userOf(view, by)
  const needed = coming ?? stack?.declared
  const via = needed?.spec.share?.find(team => teams.has(team))
  const isOwn = needsNoShare(view, by, dependent, path)
  if (needed === undefined || (!isOwn && via === undefined)) {
    const why = isOwn ? '' : ', or not shared with your teams: its owners can add your team to spec.share'
    throw unresolvable(dependent, need, `deployment ${path} not found${why}`)
  }
  if (coming === undefined && stack?.isDeleting === true)
    throw unresolvable(dependent, need, `${path} is being deleted`)
  const isSettled = coming === undefined && stack?.order === null && stack.applied?.digest === needed.digest
  if (isSettled && !stack.outputs.keys.includes(output))
    throw unresolvable(dependent, need, noSuchOutput(need, stack.outputs.keys))
  return isOwn || via === undefined ? need : { ...need, via }
}

export function noSuchOutput({ path, output }: OutputReference, keys: readonly string[]): string {
  return `${path} has no output ${output} (available: ${keys.slice(0, OUTPUTS_NAMED_MAX).join(', ') || 'none'})`
}

/**
 * A reference can copy a sealed output to another path. It needs no share only if the author could share the output
 * without approval, or if both deployments pass the same approval gate.
 */
function needsNoShare(view: StateView, by: string, dependent: string, path: string): boolean {
  const person = userOf(view, by)
  const namespaces = namespacesFor(view, person, path)
  if (!isUser(by) || namespaces.length === 0) return true
  const role = roleIn(namespaces, person)
  const isNear = namespacesOf(view, dependent)[0]?.path === namespaces[0]?.path
  return isAtLeast(role, isNear || approvalsIn(namespaces) === 0 ? 'editor' : 'publisher')
}

export function refuseCycle(
  view: StateView,
  by: string,
  coming: ReadonlyMap<string, DeploymentOperation>,
): void {
  const { cycle } = dependencyDepthsOf(coming.keys(), path => {
    const [stack, order] = [contextAt(view, deploymentStateAddress(path)), coming.get(path)]
    if (order === undefined) return stack === undefined ? [] : neededPaths(stack)
    const needs = [...(order.needs ?? []), ...(stack?.touched?.needs ?? [])]
    return needs.map(need => need.path)
  })
  if (cycle === undefined) return
  const isSeen = visibleTo(view, by)
  const shown = cycle.map(path => (coming.has(path) || isSeen(path) ? path : '(hidden from you)'))
  throw new KonorError('KONOR_ENGINE_INVALID', `dependency cycle: ${shown.join(' → ')}`, {
    details: { cycle: shown },
    help: 'Nothing was changed. A reference counts until its removal is applied. To reverse a dependency, remove it first.',
  })
}

function visibleTo(view: StateView, by: string): (path: string) => boolean {
  const reader = readerOf(view, by)
  return path => reader.may('viewer', path)
}

function unresolvable(dependent: string, { at }: OutputReference, message: string): KonorError {
  const pointer = pointerOf(['spec', 'with', ...at])
  return new KonorError('KONOR_ENGINE_INVALID', `${dependent}: ${pointer}: ${message}`, {
    errors: [{ pointer, message }],
    help: 'Nothing was changed. Correct the reference.',
  })
}
