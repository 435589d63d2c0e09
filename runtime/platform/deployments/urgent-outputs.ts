/**
 * Decides whether the outputs of an apply are an urgent change.
 *
 * Central itself declares the outputs, so it uses the rights of the plan's *sponsors*: those who ordered or approved
 * it. For example, an editor orders a new password and a publisher approves it. If the apply fails, both also sponsor
 * its retry. Afterwards, both sponsor the update of each deployment that references the password.
 */

import {
  type DeploymentContext,
  type DeploymentOperation,
  type PlannedOutputs,
  sponsorsOf,
  totalChanges,
} from '../../../actors/deployment/context.ts'
import { deploymentStateAddress } from '../../../actors/domain/addresses.ts'
import type { Digest } from '../../../actors/domain/canonical/digest.ts'
import { userOf } from '../../core/governance/user.ts'
import { contextAt } from '../../core/kernel/actor-record.ts'
import type { StateView } from '../../core/kernel/kernel-state.ts'
import { checkGroup } from '../../core/leader/commands/group-rights.ts'
import type { JobRequest } from '../../core/leader/preparation.ts'
import { groupsLayering } from '../../core/leader/state-queries.ts'
import type { PlanResult } from '../../network/links/runner-protocol.ts'
import { currentOutputsDigest } from './dependencies.ts'
import { withoutOrderOptions } from './order-flags.ts'

const SPONSORS_MAX = 32

/** An operation, which may be only a preview. A new deployment has no `stack`. */
export interface PlanSubject {
  readonly path: string
  readonly order: DeploymentOperation
  readonly stack: DeploymentContext | undefined
}

export function plannedOutputs(view: StateView, subject: PlanSubject, result: PlanResult): PlannedOutputs {
  const { order, stack } = subject
  const changing = changingOutputs(subject, result)
  const inputs = inputsByPath(view, order)
  const unfinished = repeats(order, stack?.touched) ? stack?.unfinished : undefined
  const inherited = [...(unfinished?.sponsors ?? []), ...upstreamSponsors(view, subject, inputs)]
  // `--urgent` also speeds up outputs that are still waiting, so it needs no change.
  const message = stack?.outputs.keys.length ? (order.urgentMessage ?? unfinished?.urgentMessage) : undefined
  const isUrgent = message !== undefined || urgentKeys(order).some(key => changing.includes(key))
  return {
    changing,
    sponsors: distinctSponsors([...orderersOf(order), ...inherited]),
    ...(isUrgent && { isUrgent }),
    ...(message !== undefined && { urgentMessage: message }),
    ...(order.needs && { inputs }),
  }
}

export function orderersOf({ orderedBy, askedBy, by }: DeploymentOperation): readonly string[] {
  return orderedBy ?? [askedBy ?? by]
}

/** Central has every right, so it never counts as a sponsor. */
export function distinctSponsors(principals: readonly string[]): readonly string[] {
  return [...new Set(principals)].filter(one => one !== 'system').slice(-SPONSORS_MAX)
}

/** A forgotten deployment keeps its resources, so its old outputs still work. */
export function urgentKeys({
  urgentOutputs = [],
  spec,
  isForgetting,
}: DeploymentOperation): readonly string[] {
  return isForgetting ? [] : urgentOutputs.map(name => `${spec.prefix ?? ''}${name}`)
}

/** Returns the groups that have the outputs, or will get them. */
export function outputGroups(view: StateView, path: string, order: DeploymentOperation): readonly string[] {
  const wanted = order.to === 'destroy' ? [] : (order.spec.for ?? [])
  return [...new Set([...groupsLayering(view, path).map(({ name }) => name), ...wanted])].sort()
}

/** One sponsor must have the right in all groups. The rights of several do not add up. */
export function mayBeUrgent(
  view: StateView,
  groups: readonly string[],
  sponsors: readonly string[],
): boolean {
  const mayControl = (principal: string): boolean => {
    const user = userOf(view, principal)
    return groups.every(group => checkGroup(view, user, group) === undefined)
  }
  return groups.length === 0 || sponsors.some(mayControl)
}

/** Returns true if the current plan must not be applied, even with the approvals of `approvers`. */
export function lacksUrgentSponsor(
  view: StateView,
  { path, order, plan }: DeploymentContext,
  approvers: readonly string[] = [],
): boolean {
  if (order === null || plan?.outputs?.isUrgent !== true) return false
  return !mayBeUrgent(view, outputGroups(view, path, order), [...sponsorsOf(plan), ...approvers])
}

/** Returns the request that declares an apply's outputs. `changed` has the earlier outputs whose plaintext differs. */
export function withOutputPace(
  view: StateView,
  request: JobRequest,
  { path, order, plan, outputs }: DeploymentContext,
  changed: readonly string[],
): JobRequest {
  if (order === null || plan === null) return request
  const given = plan.outputs?.urgentMessage
  if (given === undefined && !urgentKeys(order).some(key => changed.includes(key))) return request
  const groups = outputGroups(view, path, order)
  const urgentFor = sponsorsOf(plan).filter(one => mayBeUrgent(view, groups, [one]))
  const explained = (message: string): JobRequest => ({ ...request, caller: { ...request.caller, message } })
  if (urgentFor.length === 0)
    return explained('Not urgent: no user who ordered or approved these outputs may make urgent changes')
  return {
    ...explained(given ?? 'An urgent output changed'),
    options: { urgent: true },
    urgentFor,
    repeatedKeys: outputs.keys,
  }
}

/** The engine compares with its own state, which is ahead of the published outputs after a failed apply. */
function changingOutputs(
  { order, stack }: PlanSubject,
  { counts, stableOutputs }: PlanResult,
): readonly string[] {
  if (stack === undefined || order.to === 'push') return []
  const { outputs, applied, unfinished } = stack
  if (order.to === 'destroy' || order.spec.prefix !== applied?.spec.prefix) return outputs.keys
  const isNoOp = totalChanges(counts) === 0 && order.inputs === applied?.inputs
  const stable = new Set(
    stableOutputs?.map(name => `${order.spec.prefix ?? ''}${name}`) ?? (isNoOp ? outputs.keys : []),
  )
  for (const key of unfinished?.changing ?? []) stable.delete(key)
  return outputs.keys.filter(key => !stable.has(key))
}

/** Returns true if `order` asks for nothing that `earlier` did not ask for. */
function repeats(order: DeploymentOperation, earlier: DeploymentOperation | null | undefined): boolean {
  if (order.digest !== earlier?.digest || (order.to === 'destroy') !== (earlier.to === 'destroy'))
    return false
  const { flags = {}, urgentMessage } = order
  return (
    (urgentMessage === undefined || urgentMessage === earlier.urgentMessage) &&
    (flags.forceConflicts !== true || earlier.flags?.forceConflicts === true) &&
    (flags.replace ?? []).every(address => earlier.flags?.replace?.includes(address))
  )
}

function inputsByPath(view: StateView, order: DeploymentOperation): Readonly<Record<string, Digest>> {
  const byPath = [...Map.groupBy(order.needs ?? [], ({ path }) => path)]
  return Object.fromEntries(
    byPath.map(([path, needs]) => [path, currentOutputsDigest(view, { ...order, needs })]),
  )
}

/** Only the dependencies whose referenced outputs have changed pass on their sponsors. */
function upstreamSponsors(
  view: StateView,
  { order, stack }: PlanSubject,
  inputs: Readonly<Record<string, Digest>>,
): readonly string[] {
  if (!stack?.applied || !repeats(order, withoutOrderOptions(stack.applied))) return []
  const paths = Object.keys(inputs)
  // An earlier release recorded only one digest for all dependencies.
  const sole = paths.length === 1 ? stack.applied.given : undefined
  return paths.flatMap(path => {
    const before = stack.outputs.inputs?.[path] ?? sole
    if (before === undefined || before === inputs[path]) return []
    return contextAt(view, deploymentStateAddress(path))?.outputs.sponsors ?? []
  })
}
