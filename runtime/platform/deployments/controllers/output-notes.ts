// Explains where the outputs of a plan go and how fast, and which outputs a failed apply left undelivered.

import type { DeploymentContext, PlannedOutputs } from '../../../../actors/deployment/context.ts'
import { groupAddress } from '../../../../actors/domain/addresses.ts'
import type { ChangeCounts, Diagnostic, PlanNote } from '../../../../actors/domain/engine-plan.ts'
import { namespacesOf } from '../../../core/governance/namespaces.ts'
import { EVERYONE, memberOf } from '../../../core/governance/user.ts'
import { readerOf } from '../../../core/governance/reader.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { urgentPolicy } from '../../../core/leader/prepare/plan/immediate-jobs.ts'
import { policyNamed } from '../../../core/leader/prepare/versions/policy-named.ts'
import { groupNamed, groupsLayering } from '../../../core/leader/state-queries.ts'
import { hasDependents } from '../dependencies.ts'
import { mayBeUrgent, outputGroups, type PlanSubject, urgentKeys } from '../urgent-outputs.ts'

const NAMES_SHOWN_MAX = 10
/** A deployment's reason quotes only the first three diagnostics. */
const LAST_QUOTED_DIAGNOSTIC = 2

export function outputNotes(
  view: StateView,
  { path, order, stack }: PlanSubject,
  { changing, sponsors, isUrgent, urgentMessage }: PlannedOutputs,
  { replace }: ChangeCounts,
): readonly PlanNote[] {
  const groups = outputGroups(view, path, order)
  const isFirst = !stack?.applied && order.to !== 'destroy'
  if (groups.length === 0 || order.to === 'push' || !(isFirst || isUrgent || changing.length > 0)) return []
  const isVisible = visibleToViewersOf(view, path)
  const shown = groups.filter(name => order.spec.for?.includes(name) || isVisible(name))
  const receivers = (names: readonly string[]): string =>
    names.length === 0 ? 'the groups of other teams' : namesText(names, groups.length)
  const usualPace = `at the usual pace of ${receivers(shown.map(name => paceText(view, name)))}`
  if (isFirst) return [{ kind: 'outputs', text: `The first outputs roll out ${usualPace}.` }]

  const urgent = urgentKeys(order).filter(key => changing.includes(key))
  const waiting = urgentMessage === undefined ? changing.filter(key => !urgent.includes(key)) : []
  const notes: PlanNote[] = []
  if (isUrgent) {
    const cause = urgentMessage === undefined ? `After a change of ${namesText(urgent)}` : 'With --urgent'
    const text = `${cause}, the outputs reach ${receivers(shown)} at once, as an urgent change.`
    const hold = `${text} The approver needs the right to make urgent changes in each group.`
    const isAllowed = mayBeUrgent(view, groups, sponsors)
    notes.push(isAllowed ? { kind: 'outputs', text } : { kind: 'outputs', text: hold, needsApproval: true })
  }
  if (waiting.length === 0) return notes
  const change = `${isUrgent ? 'Otherwise, a' : 'A'} change of ${namesText(waiting)}`
  notes.push({ kind: 'outputs', text: `${change} rolls out ${usualPace}.` })
  if (replace > 0 && !isUrgent && groups.some(name => hasWaits(view, name)))
    notes.push({
      kind: 'warning',
      text: `The plan replaces a resource, but processes keep the old ${namesText(waiting)} while the rollout waits. If an old value stops working, deploy with --urgent, or list the output in the offer's urgentOutputs.`,
    })
  return notes
}

/** Central delivers no output of a failed apply, because the outputs may be inconsistent. */
export function withUndeliveredOutputs(
  view: StateView,
  { path, order, unfinished }: DeploymentContext,
  diagnostics: readonly Diagnostic[],
): readonly Diagnostic[] {
  const keys = unfinished?.changing ?? []
  const isUsed = groupsLayering(view, path).length > 0 || hasDependents(view, path)
  const isChange = order?.to === 'change' || order?.to === 'repair'
  if (keys.length === 0 || !isUsed || !isChange || diagnostics.some(one => one.isConflict)) return diagnostics
  const summary = `these outputs may have changed, and were not delivered: ${namesText(keys)}. Processes keep the old values until an apply succeeds`
  return diagnostics.toSpliced(LAST_QUOTED_DIAGNOSTIC, 0, { summary })
}

/** Every viewer of a deployment reads the same stored note, so it must name no group that is hidden from one. */
function visibleToViewersOf(view: StateView, path: string): (group: string) => boolean {
  const namespaces = namespacesOf(view, path)
  const teams =
    namespaces.length === 0
      ? [EVERYONE]
      : namespaces.flatMap(({ spec }) => Object.values(spec.roles ?? {}).flat())
  const readers = [...new Set(teams)].map(team => readerOf(view, memberOf(team)))
  return group => readers.every(reader => reader.mayList(groupAddress(group)))
}

function paceText(view: StateView, name: string): string {
  const group = groupNamed(view, name)
  if (group === undefined) return name
  const { policy, after } = group
  const wait = after?.soak === undefined ? 'its upstream groups' : `a soak of ${after.soak}`
  return `${name} (policy ${policy}${after === undefined ? '' : `, after ${wait}`})`
}

/** Returns true if an urgent change would reach the group sooner. */
function hasWaits(view: StateView, name: string): boolean {
  const group = groupNamed(view, name)
  const policy = group && policyNamed(view, group.policy)
  return group?.after !== undefined || (policy !== undefined && urgentPolicy(policy).digest !== policy.digest)
}

function namesText(names: readonly string[], total = names.length): string {
  const shown = names.slice(0, NAMES_SHOWN_MAX)
  return shown.join(', ') + (total > shown.length ? ` and ${total - shown.length} more` : '')
}
