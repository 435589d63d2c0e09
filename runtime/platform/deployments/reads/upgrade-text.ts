import { healthyStatus } from '../../../../actors/deployment/instructions.ts'
import type { DeploymentContext } from '../../../../actors/deployment/context.ts'
import { isPaused, isUnproven, policyRunOf, TIMED_OUT } from '../../../../actors/upgrade/statechart.ts'
import { upgradeAddress } from '../../../../actors/domain/addresses.ts'
import type { UpgradeStatusView } from '../../../core/contract/upgrade-views.ts'
import type { UpgradeStatus } from '../../../core/contract/upgrade-states.ts'
import { awaitsPromotion } from '../../../core/leader/awaits-user.ts'
import { freezeOf, declaredDocument } from '../../../core/leader/state-queries.ts'
import { isOpen, type DeploymentUpgradeStatus, upgradeStatusOf } from '../upgrades/upgrade-status.ts'
import { type ActorRecord, contextOf, isInState, stateValueOf } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'

// User-facing text about upgrades. Text about a whole upgrade names no path, because the reader may not have access to
// all of them.

export type StatusCounts = Readonly<Record<UpgradeStatus, number>>

/**
 * Returns the upgrade that determines deployment statuses. Returns undefined if it has finished and the offer has a
 * newer version.
 */
export function currentUpgrade(view: StateView, offer: string, latest: number) {
  const record = view.get(upgradeAddress(offer))
  return record !== undefined && (isOpen(record) || contextOf(record).to.version === latest)
    ? record
    : undefined
}

/** Whether the running or declared version is older than the offer's latest. */
export function isBehind(view: StateView, { applied, declared }: DeploymentContext): boolean {
  const latest = declaredDocument(view, 'offer', declared.spec.uses)?.head.version ?? 0
  return Math.min(declared.offer.version, (applied ?? declared).offer.version) < latest
}

/**
 * Explains why a deployment is not on its offer's latest version, or cannot leave that version. Otherwise returns
 * undefined.
 */
export function outdatedReason(view: StateView, record: ActorRecord<'stack'>): UpgradeStatusView | undefined {
  const stack = contextOf(record)
  const { uses } = stack.declared.spec
  const latest = declaredDocument(view, 'offer', uses)?.head.version ?? 0
  const upgrade = currentUpgrade(view, uses, latest)
  const status = upgradeStatusOf(view, record, upgrade ? contextOf(upgrade).to.version : latest, upgrade)
  if (!isBehind(view, stack) && status.is !== 'stranded' && status.is !== 'going-back') return undefined
  if (status.is === 'current' || status.is === 'upgraded') return { is: 'waiting', reason: NOT_STARTED }
  return { is: status.is, reason: upgradeStatusText(status, upgrade) }
}

/** Whether the rollback was requested and waits for manual action. */
export function isRollbackHeld({ due, needsPerson }: DeploymentUpgradeStatus): boolean {
  return due === undefined && needsPerson === true
}

const NOT_STARTED = 'no upgrade to the latest version has started'

export function upgradeStatusText(status: DeploymentUpgradeStatus, upgrade?: ActorRecord<'upgrade'>): string {
  const { stack, is, why, turn: record, due } = status
  const { path, declared } = stack
  const turn = record && contextOf(record)
  const cause = turn?.failure
    ? `version ${turn.to.version} failed in job ${turn.failure.job}: ${turn.failure.reason}`
    : ((upgrade && contextOf(upgrade).back?.reason) ?? 'the upgrade was rolled back')
  const outage = stack.outage ? `waiting for the Git host (${stack.outage.why})` : undefined
  const atGate = isRollbackHeld(status)
    ? ` and waiting for manual action (see konor rollout status ${path})`
    : outage && ` and ${outage}`
  const texts: Readonly<Record<UpgradeStatus, string>> = {
    current: 'no upgrade needed',
    upgraded: `${healthyStatus(stack)} with version ${stack.applied?.offer.version}`,
    pinned: `the manifest pins version ${declared.spec.version}`,
    never: 'the manifest sets upgrade: never',
    'left-out': `skipped: ${why}`,
    waiting: waitingText(upgrade, due === undefined),
    upgrading: `version ${declared.offer.version} is ${outage ?? 'being planned or applied'}`,
    'at-gate': `version ${declared.offer.version} is waiting for manual action (see konor rollout status ${path})`,
    'going-back': `rolling back to version ${turn?.from.version}${atGate ?? ''}: ${cause}`,
    'went-back': `rolled back: ${cause}`,
    stranded: `cannot roll back to version ${turn?.from.version}: ${why}`,
  }
  return texts[is]
}

function waitingText(upgrade: ActorRecord<'upgrade'> | undefined, isBusy: boolean): string {
  if (upgrade === undefined) return isBusy ? 'another operation is in progress' : NOT_STARTED
  if (contextOf(upgrade).back !== null) return 'the upgrade was rolled back before it reached this deployment'
  if (!isOpen(upgrade)) return 'not eligible while the upgrade was running'
  return isBusy ? 'waiting for another operation to finish, and for its wave' : 'waiting for its wave'
}

/**
 * Describes what an upgrade waits for, or how it ended. `counts` covers all deployments, so the text never reveals it.
 */
export function upgradeText(
  view: StateView,
  record: ActorRecord<'upgrade'>,
  counts: StatusCounts,
  { isRollbackAtGate, hasOutage }: { readonly isRollbackAtGate: boolean; readonly hasOutage: boolean },
): { readonly reason: string; readonly needsPerson: boolean } {
  const { offer, to, back, fallback, tally } = contextOf(record)
  const command = (action: string): string => `konor rollout ${action} offer/${offer}`
  const frozen = isOpen(record) ? freezeOf(view) : null
  if (frozen !== null)
    return { reason: `waiting for konor thaw: ${frozen.by} froze the cluster`, needsPerson: true }
  if (hasOutage && !isPaused(contextOf(record))) {
    const what = back === null ? 'the upgrade' : `${back.reason}. The rollback`
    const reason = `${what} is waiting for a Git host that its runner cannot reach, and continues when that host responds`
    return { reason, needsPerson: false }
  }
  if (isInState(record, 'rolling')) return rollingText(view, record, counts, command)
  const fresh = `new deployments use version ${fallback}`
  const texts: Readonly<Record<string, string>> = {
    finishing: 'all waves have completed, but some operations are still running',
    succeeded:
      tally?.upgraded === 0
        ? `no deployments were left to upgrade, so none has been verified with version ${to.version}`
        : `all outdated deployments became ready with version ${to.version}, except those that are being deleted or that their teams excluded`,
    committed: `version ${to.version} is committed to Git for all outdated deployments, except those that their teams excluded. Central has not verified that it runs in a cluster`,
    incomplete: `the upgrade finished, but some deployments failed or were skipped. To upgrade the eligible ones, run ${command('retry')}`,
    returning: `${back?.reason}. The rollback is ${isRollbackAtGate ? 'waiting for approval or a merge' : 'in progress'}`,
    undone: `${back?.reason}. The upgrade was rolled back, and ${fresh}. To try again, run ${command('retry')}`,
    stranded: `${back?.reason}. Some deployments could not be rolled back, and ${fresh}. To retry the rollback, run ${command('undo')}`,
  }
  const isFinishHeld = isInState(record, 'finishing') && counts['at-gate'] > 0 && counts.upgrading === 0
  return {
    reason: texts[String(stateValueOf(record))] ?? '',
    needsPerson: isOpen(record) && (isFinishHeld || isRollbackAtGate),
  }
}

function rollingText(
  view: StateView,
  record: ActorRecord<'upgrade'>,
  counts: StatusCounts,
  command: (action: string) => string,
) {
  const upgrade = contextOf(record)
  const { hold, tally, wave } = upgrade
  const run = view.get(policyRunOf(upgrade))
  const which = `wave ${wave?.wave} of ${wave?.of}`
  const needsAction = (reason: string) => ({ reason, needsPerson: true })
  if (isPaused(upgrade)) return needsAction(`paused in ${which}. To continue, run ${command('resume')}`)
  if (run !== undefined && hold === null && awaitsPromotion(run))
    return needsAction(`${which} is complete. To start the next wave, run ${command('promote')}`)
  if (run !== undefined && isInState(run, 'baking'))
    return { reason: `${which} is baking`, needsPerson: false }
  if (run !== undefined && isInState(run, 'closed'))
    return {
      reason: `the next wave is waiting for the calendar: ${contextOf(run).calendar?.reason}`,
      needsPerson: false,
    }
  const without = `To continue without waiting, run ${command('promote')}`
  if (tally !== null && isUnproven(tally))
    return needsAction(
      `no deployment in ${which} runs the new version or can be upgraded. To continue anyway, run ${command('promote')}`,
    )
  // The tally does not yet reflect a plan that has just passed its gate.
  const isCounted = tally !== null && tally.held <= counts['at-gate']
  if (isCounted && tally.held > 0 && tally.upgraded + tally.failed + tally.held === tally.reached)
    return needsAction(
      `${which} is waiting for approvals of its deployments, or for their merges. ${without}`,
    )
  if (isCounted && hold === TIMED_OUT)
    return needsAction(
      `${which} exceeded its policy's time limit and continues when an operation finishes. ${without}`,
    )
  return {
    reason: `${which} is ${counts.upgrading > 0 ? 'being planned and applied' : 'starting'}`,
    needsPerson: false,
  }
}
