// What central records of a runner's plan, and what it adds to that plan for the reviewer.

import {
  type DeploymentOperation,
  type DeploymentContext,
  NOTES_KEPT_MAX,
  type PlannedOutputs,
  type StoredEnginePlan,
  totalChanges,
} from '../../../../actors/deployment/context.ts'
import type { CborValue } from '../../../../actors/domain/canonical/cbor-value.ts'
import { digestOfBytes } from '../../../../actors/domain/canonical/digest.ts'
import { encodeCanonical } from '../../../../actors/domain/canonical/encode-canonical.ts'
import {
  changesText,
  countChanges,
  isChangeNote,
  type PlanNote,
} from '../../../../actors/domain/engine-plan.ts'
import { groupsLayering } from '../../../core/leader/state-queries.ts'
import { sealedCopy, pushRiskOf } from '../order-flags.ts'
import { checkOutputs } from '../../../core/leader/commands/approvals.ts'
import { requiredApprovalsAt } from '../commands.ts'
import { userOf } from '../../../core/governance/user.ts'
import type { Blob } from '../../../journal/journal.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import type { PlanResult } from '../../../network/links/runner-protocol.ts'
import type { Preparation } from '../../../core/leader/preparation.ts'
import { plannedOutputs, type PlanSubject } from '../urgent-outputs.ts'
import { outputNotes } from './output-notes.ts'

/** The `stack` actor stores the first changes and notes of a plan. The plan's blob has all of them. */
export const CHANGES_KEPT_MAX = 50
const NAMES_SHOWN_MAX = 10

interface Review {
  readonly withdraws: readonly string[]
  readonly outputs: PlannedOutputs
}

/** Returns an operation's plan with the notes that only central can add. */
export function reviewedPlan(view: StateView, subject: PlanSubject, result: PlanResult): PlanResult & Review {
  const { path, order, stack } = subject
  const outputs = plannedOutputs(view, subject, result)
  const withdraws = stack === undefined ? [] : removedOutputs(view, stack, order, result)
  const names = withdraws.slice(0, NAMES_SHOWN_MAX).join(', ')
  const isAutomatic = order.isUpgrade === true || order.follows !== undefined
  // An adopted state carries over to later operations until one of them is applied.
  const isAdoption = Boolean(order.state ?? order.flags?.adopt ?? (stack?.touched === null && stack.state))
  const newer = stack?.newerState
  const notes = [
    withdraws.length > 0 && hold(`The change removes outputs that a group uses: ${names}.`),
    order.flags?.replace &&
      hold(`The operation uses --replace ${order.flags.replace.slice(0, 3).join(', ')}.`),
    order.flags?.forceConflicts && hold('The operation uses --force-conflicts.'),
    isAdoption &&
      totalChanges(result.counts) > 0 &&
      hold('The plan changes the infrastructure that it adopts.'),
    newer &&
      order.to !== 'push' &&
      newer.lease !== stack?.lease &&
      hold(
        `The plan uses an outdated state. The latest state was too large to copy from ${newer.on}, where it is in the file state or state.lease-${newer.lease}.`,
      ),
    isAutomatic &&
      stack?.unlooked &&
      warning(
        `The drift check before this automatic change failed, so the plan may also revert manual changes: ${stack.unlooked.why}`,
      ),
    !changesNothing(order, stack, result) && holdForOutputChanges(view, path, order),
  ].filter(note => typeof note === 'object' && note !== null)
  const all = [...notes, ...outputNotes(view, subject, outputs, result.counts), ...(result.notes ?? [])]
  return { ...result, ...(all.length > 0 && { notes: all }), withdraws, outputs }
}

/** A push changes no resource. The runner's plan only proves that the engine can read the new state. */
export function pushPlan(preparation: Preparation, stack: DeploymentContext, result: PlanResult): PlanResult {
  const { counts, changes, text } = result
  const risk = pushRiskOf(preparation, stack)
  const next = totalChanges(counts) === 0 ? 'change nothing' : changesText(changes, totalChanges(counts))
  const note: PlanNote = {
    kind: 'import',
    text: `The push replaces the engine state and changes no resources. The next operation would ${next}.`,
  }
  return {
    is: 'planned',
    counts: countChanges([]),
    changes: [],
    text: `The push only replaces the state. With the new state, the engine plans these changes for the next operation:\n\n${text}`,
    notes: risk ? [hold(risk), note] : [note],
  }
}

export function planRecord(
  view: StateView,
  stack: DeploymentContext,
  task: string,
  result: PlanResult & Partial<Review>,
): { readonly plan: StoredEnginePlan; readonly blob: Blob } {
  const { counts, changes, text, notes = [], unmasked, withdraws = [], outputs } = result
  const content = { task, counts, changes, text, ...(notes.length > 0 && { notes }) }
  const bytes = encodeCanonical({ ...content, ...(unmasked && { unmasked }) } as unknown as CborValue)
  const blob = { digest: digestOfBytes(bytes), bytes }
  const holdsFirst = notes.toSorted((a, b) => Number(!a.needsApproval) - Number(!b.needsApproval))
  const plan = {
    task,
    digest: blob.digest,
    counts,
    changes: changes.slice(0, CHANGES_KEPT_MAX),
    ...(notes.length > 0 && { notes: holdsFirst.slice(0, NOTES_KEPT_MAX) }),
    ...(withdraws.length > 0 && { withdraws }),
    ...(outputs && { outputs }),
    ...(unmasked && { keyId: sealedCopy(unmasked).copy.keyId }),
    needed: changesNothing(stack.order, stack, result) ? 0 : requiredApprovalsAt(view, stack.path),
    approvals: [],
  }
  return { blob, plan }
}

/** Returns the current outputs that are not in `names`, if a group would still layer the deployment's path. */
export function missingOutputs(
  view: StateView,
  { path, outputs }: DeploymentContext,
  order: DeploymentOperation,
  names: readonly string[],
): readonly string[] {
  if (order.to === 'destroy' || order.to === 'push') return []
  const isUsed = groupsLayering(view, path).some(
    ({ name }) => !outputs.layered.includes(name) || order.spec.for?.includes(name),
  )
  const kept = new Set(names)
  return isUsed ? outputs.keys.filter(key => !kept.has(key)) : []
}

/** An output that the engine could not predict is found missing only after the apply. The next plan then lists it. */
function removedOutputs(
  view: StateView,
  stack: DeploymentContext,
  order: DeploymentOperation,
  { outputNames }: PlanResult,
) {
  const missing = stack.touched?.inputs === order.inputs ? stack.missingOutputs : undefined
  const names = outputNames?.map(name => `${order.spec.prefix ?? ''}${name}`) ?? stack.outputs.keys
  return missingOutputs(
    view,
    stack,
    order,
    names.filter(key => !missing?.includes(key)),
  )
}

/** An operation that changes no resource may still change the state, the outputs or the groups that receive them. */
function changesNothing(
  order: DeploymentOperation | null,
  stack: DeploymentContext | undefined,
  result: PlanResult,
): boolean {
  return (
    totalChanges(result.counts) === 0 &&
    !result.notes?.some(note => note.needsApproval || isChangeNote(note)) &&
    order?.to !== 'destroy' &&
    order?.digest === stack?.applied?.digest &&
    order?.given === stack?.applied?.given
  )
}

/** Upgrades and changed inputs start operations that have passed no user's access check. */
function holdForOutputChanges(
  view: StateView,
  path: string,
  order: DeploymentOperation,
): PlanNote | undefined {
  const isByOperator = order.follows === undefined && userOf(view, order.askedBy ?? order.by).isOperator
  if (isByOperator || checkOutputs(view, { path, order }) === undefined) return undefined
  return hold(
    'The outputs reach a group that another Namespace protects. Only an operator can promote this plan.',
  )
}

function warning(text: string): PlanNote {
  return { kind: 'warning', text }
}

function hold(text: string): PlanNote {
  return { ...warning(text), needsApproval: true }
}
