import {
  awaitsMerge,
  type DeploymentOperation,
  type DeploymentContext,
  needsRunner,
} from '../../../../actors/deployment/context.ts'
import type { UpgradeStepContext } from '../../../../actors/upgrade-step/statechart.ts'
import type { UpgradeContext } from '../../../../actors/upgrade/context.ts'
import { deploymentStateAddress, upgradeStepAddress } from '../../../../actors/domain/addresses.ts'
import { digestOf } from '../../../../actors/domain/canonical/digest.ts'
import type { UpgradeStatus } from '../../../core/contract/upgrade-states.ts'
import {
  type ActorRecord,
  contextAt,
  contextOf,
  isInState,
  stateValueOf,
} from '../../../core/kernel/actor-record.ts'
import type { ActorIndex, StateView } from '../../../core/kernel/kernel-state.ts'
import { type DependencyWait, dependencyWaitOf } from '../dependencies.ts'
import { hasUnknownApplyResult } from '../commands.ts'
import { blockingProblemOf } from '../output-drift.ts'

// Derives each deployment's status in an offer upgrade from its `stack` and `turn` actors. This status decides both
// which operations start and what users see.

const BY_OFFER: ActorIndex<'stack'> = {
  kind: 'stack',
  keysOf: record => [contextOf(record).declared.spec.uses],
}

export interface DeploymentUpgradeStatus {
  readonly stack: DeploymentContext
  readonly is: UpgradeStatus
  /** The reason for `left-out` or `stranded`. */
  readonly why?: string
  /** The deployment's `turn` actor in this upgrade. */
  readonly turn?: ActorRecord<'turn'>
  /** The operation that may start now. `up` also requires that the deployment's wave has started. */
  readonly due?: 'up' | 'back'
  /** True if the deployment has a `turn` and its open operation waits for a user. */
  readonly needsPerson?: boolean
}

type DerivedStatus = Omit<DeploymentUpgradeStatus, 'stack' | 'turn'>

export function isOpen(upgrade: ActorRecord<'upgrade'>): boolean {
  return (['rolling', 'finishing', 'returning'] as const).some(state => isInState(upgrade, state))
}

/**
 * Returns the status of each deployment of an offer, except those being deleted. Without `upgrade`, returns the status
 * before an upgrade to `version`.
 */
export function upgradeStatusesOf(
  view: StateView,
  offer: string,
  version: number,
  upgrade?: ActorRecord<'upgrade'>,
): readonly DeploymentUpgradeStatus[] {
  return view
    .listUnder(BY_OFFER, offer)
    .filter(record => !contextOf(record).isDeleting)
    .map(record => upgradeStatusOf(view, record, version, upgrade))
}

export function upgradeStatusOf(
  view: StateView,
  record: ActorRecord<'stack'>,
  version: number,
  upgrade?: ActorRecord<'upgrade'>,
): DeploymentUpgradeStatus {
  const stack = contextOf(record)
  const turn = view.get(upgradeStepAddress(stack.path))
  if (turn !== undefined && upgrade !== undefined && belongsTo(contextOf(turn), contextOf(upgrade))) {
    const needsPerson = waitsForUser(view, stack)
    return { stack, turn, needsPerson, ...afterOrder(stack, turn, upgrade, needsPerson) }
  }
  return { stack, ...beforeOrder(record, version, turn) }
}

/**
 * A deployment on which a version failed rolls back regardless of the upgrade's outcome, unless its team has changed
 * it since.
 */
export function isLeftFailed(stack: DeploymentContext, turn: ActorRecord<'turn'> | undefined): boolean {
  return turn !== undefined && isInState(turn, 'failed') && stack.job === contextOf(turn).job
}

/**
 * Returns true if the deployment waits for approval or a merge, is `unknown`, or depends on a deployment that cannot
 * recover automatically.
 */
function waitsForUser(view: StateView, first: DeploymentContext): boolean {
  for (let stack: DeploymentContext | undefined = first; stack?.order;) {
    const { path, order, task }: DeploymentContext = stack
    if (task === null || task.isLost || awaitsMerge(stack)) return true
    const hold: DependencyWait | undefined = task.isAssigned ? undefined : dependencyWaitOf(view, path, order)
    if (hold?.is !== 'changing') return hold !== undefined
    stack = contextAt(view, deploymentStateAddress(hold.path))
  }
  return false
}

function belongsTo(turn: UpgradeStepContext, { offer, number, to, back }: UpgradeContext): boolean {
  return (
    turn.offer === offer &&
    (back?.isWhole === true ? turn.to.version === to.version : turn.upgrade === number)
  )
}

function beforeOrder(
  record: ActorRecord<'stack'>,
  version: number,
  earlier?: ActorRecord<'turn'>,
): DerivedStatus {
  const stack = contextOf(record)
  const { declared, applied, order } = stack
  const trouble = blockingProblemOf(stack)
  if (Math.min(declared.offer.version, (applied ?? declared).offer.version) >= version)
    return { is: 'current' }
  const kept = optOutStatus(stack)
  if (kept !== undefined) return kept
  if (hasUnknownApplyResult(record)) return leftOut('the result of its last apply is unknown')
  // An engine is running another operation. Wait for it to finish.
  if (needsRunner(stack) || isLeftFailed(stack, earlier)) return { is: 'waiting' }
  if (trouble !== null)
    return leftOut(`its state is ${trouble.is}, and an upgrade does not repair deployments`)
  if (applied === null) return leftOut('it is not created yet')
  // This upgrade supersedes an earlier upgrade's plan that still waits for approval.
  const isOfUpgrade = earlier !== undefined && order?.jobs[0] === contextOf(earlier).job
  if (order !== null && !isOfUpgrade)
    return leftOut(`another plan for it is waiting for ${awaitsMerge(stack) ? 'a merge' : 'approval'}`)
  return hasUnappliedChange(stack) ? leftOut(ABORTED_CHANGE) : { is: 'waiting', due: 'up' }
}

const ABORTED_CHANGE = "its team's last change was aborted, and the upgrade would apply that change"

function afterOrder(
  stack: DeploymentContext,
  turn: ActorRecord<'turn'>,
  upgrade: ActorRecord<'upgrade'>,
  needsPerson: boolean,
): DerivedStatus {
  const { to, reason, failure } = contextOf(turn)
  const { back } = contextOf(upgrade)
  const state = stateValueOf(turn)
  if (state === 'skipped') return runsVersion(stack, to.version) ? { is: 'current' } : leftOut(reason ?? '')
  if (state === 'returning') return { is: 'going-back' }
  if (isLeftFailed(stack, turn)) return { is: 'going-back', due: 'back' }
  const hasVersion = [stack.touched, stack.order, stack.next].some(one => one?.offer.version === to.version)
  const hasRolledBack = failure !== null || state === 'returned' || state === 'stranded'
  if (hasRolledBack && !hasVersion) return { is: 'went-back' }
  if (hasRolledBack && stack.order !== null && stack.declared.offer.version < to.version)
    return { is: 'going-back' }
  if (state === 'stranded') {
    const isRequestedAgain =
      isInState(upgrade, 'returning') && back?.isWhole === true && turn.changedSeq < back.seq
    if (!isRequestedAgain) return optOutStatus(stack) ?? { is: 'stranded', why: reason ?? '' }
  }
  if (back !== null && hasVersion && state !== 'returned') return rollbackStatus(stack, turn, upgrade)
  if (runsVersion(stack, to.version)) return { is: 'upgraded' }
  if (stack.order !== null && hasVersion) return { is: needsPerson ? 'at-gate' : 'upgrading' }
  return optOutStatus(stack) ?? leftOut(reason ?? 'its team has since deployed another version')
}

function rollbackStatus(
  stack: DeploymentContext,
  turn: ActorRecord<'turn'>,
  upgrade: ActorRecord<'upgrade'>,
): DerivedStatus {
  const kept = optOutStatus(stack)
  if (kept !== undefined) return kept
  if (!isInState(upgrade, 'returning'))
    return { is: 'stranded', why: 'it got this version after the upgrade had ended' }
  // The rollback waits for the team's operation, but supersedes the upgrade's own.
  const isFree = stack.order === null || (isInState(turn, 'upgrading') && stack.job === contextOf(turn).job)
  return isFree ? { is: 'going-back', due: 'back' } : { is: 'going-back' }
}

/** Returns why a rollback would change more than the offer version, or undefined if it would not. */
export function rollbackBlocker(stack: DeploymentContext, turn: UpgradeStepContext): string | undefined {
  const trouble = blockingProblemOf(stack)
  const isOfUpgrade = stack.job === turn.job && trouble?.is === 'failed'
  if (trouble !== null && !isOfUpgrade && stack.order === null)
    return `its state is ${trouble.is}, and a rollback does not repair deployments`
  return hasUnappliedChange(stack) ? ABORTED_CHANGE : undefined
}

/** Returns true if an engine has applied this version or a later one, and no older version is declared. */
function runsVersion({ applied, declared }: DeploymentContext, version: number): boolean {
  return applied !== null && Math.min(applied.offer.version, declared.offer.version) >= version
}

function optOutStatus({ declared: { spec } }: DeploymentContext): DerivedStatus | undefined {
  if (spec.version !== undefined) return { is: 'pinned' }
  return spec.upgrade === 'never' ? { is: 'never' } : undefined
}

/** Returns true if the declared document differs from the applied one. */
function hasUnappliedChange({ declared, applied }: DeploymentContext): boolean {
  const documentOf = ({ spec, labels }: DeploymentOperation) => digestOf([spec, labels] as never)
  return (
    applied !== null && declared.digest !== applied.digest && documentOf(declared) !== documentOf(applied)
  )
}

function leftOut(why: string): DerivedStatus {
  return { is: 'left-out', why }
}
