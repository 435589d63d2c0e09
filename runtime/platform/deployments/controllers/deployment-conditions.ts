import { awaitsMerge } from '../../../../actors/deployment/context.ts'
import { addressNamed } from '../../../../actors/domain/address.ts'
import type { Condition } from '../../../monitoring/health/watch-conditions.ts'
import { driftCheckFailure } from '../drift-schedule.ts'
import { upgradeStatusesOf } from '../upgrades/upgrade-status.ts'
import { hasFailed } from '../upgrades/upgrade-waves.ts'
import { contextOf, isInState, type ActorRecord } from '../../../core/kernel/actor-record.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import { groupsLackingOutputs } from '../reads/deployment-hold.ts'
import { currentUpgrade } from '../reads/upgrade-text.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { hasUnknownApplyResult } from '../commands.ts'
import { runnerAccess } from '../runner-access.ts'
import { ALERTS } from '../../../monitoring/health/alert-kinds.ts'

/** A short cloud outage should not page anyone. */
export const DRIFT_CHECK_FAILURE_GRACE_MS = ALERTS['unlooked-deployments'].afterMs
const OUTAGE_GRACE_MS = 10 * 60_000

// An alert keeps its first summary. With one kind, a failure just after an approval would send no notification.
const waiting = (clock: Pick<Clock, 'wallMs'>): Condition => ({
  kind: 'waiting-deployment',
  evaluate: evaluateNeed((record, view) => {
    if (isInState(record, 'paused')) return 'has a plan that waits for approval'
    const { path, order, task, outage } = contextOf(record)
    if (outage && clock.wallMs() - outage.sinceMs >= OUTAGE_GRACE_MS) return 'cannot reach its Git host'
    if (order === null || order.isForgetting || task?.isAssigned !== false) return undefined
    return runnerAccess(view, path, order).to === 'none' ? 'has no runner group that may run it' : undefined
  }),
})

const unmerged: Condition = {
  kind: 'unmerged-deployment',
  evaluate: evaluateNeed(record =>
    awaitsMerge(contextOf(record)) ? 'has a branch that waits for its merge' : undefined,
  ),
}

const failed: Condition = {
  kind: 'failed-deployment',
  evaluate: evaluateNeed((record, view) => {
    if (hasUnknownApplyResult(record)) return 'has an apply whose result is unknown'
    const { path, trouble, touched } = contextOf(record)
    if (!isInState(record, 'idle')) return undefined
    if (trouble === null)
      return groupsLackingOutputs(view, path).length > 0 ? 'has outputs that processes lack' : undefined
    if (trouble.is === 'stopped') return 'was stopped during an apply'
    const isAbortedCreation = touched === null && trouble.diagnostics.length === 0
    return trouble.is === 'failed' && !isAbortedCreation ? 'has failed' : undefined
  }),
}

const drifted: Condition = {
  kind: 'drifted-deployment',
  evaluate: evaluateProblemState('drifted', 'has drifted from its desired state'),
}

const conflicting: Condition = {
  kind: 'conflicting-deployment',
  evaluate: evaluateProblemState(
    'conflict',
    'cannot be delivered, because its files in Git were changed outside Konorkestra',
  ),
}

const rolledBack: Condition = {
  kind: 'undone-upgrade',
  evaluate: view =>
    view.list('offer').flatMap(record => {
      const { name, head } = contextOf(record)
      const upgrade = head.deleted ? undefined : currentUpgrade(view, name, head.version)
      if (upgrade === undefined || contextOf(upgrade).back === null) return []
      const { version } = contextOf(upgrade).to
      // An owner who rolls back a working version needs no alert.
      if (!isInState(upgrade, 'stranded') && !upgradeStatusesOf(view, name, version, upgrade).some(hasFailed))
        return []
      const summary = `the upgrade of ${name} to version ${version} failed: run \`konor rollout status offer/${name}\` to see the cause and what was rolled back`
      return [{ subject: addressNamed('offer', name), summary }]
    }),
}

/** Receivers are outside every Namespace, so an alert names no provisioned resource and quotes no engine output. */
export function deploymentConditions(clock: Pick<Clock, 'wallMs'>): readonly Condition[] {
  // One alert per offer, because a lost runner or an expired credential affects all of its deployments.
  const checksFailing: Condition = {
    kind: 'unlooked-deployments',
    evaluate(view) {
      const offers = view.list('stack').flatMap(record => {
        const stack = contextOf(record)
        const sinceMs = driftCheckFailure(view, stack)?.sinceMs ?? Infinity
        return clock.wallMs() - sinceMs >= DRIFT_CHECK_FAILURE_GRACE_MS ? stack.declared.spec.uses : []
      })
      return [...new Set(offers)].map(offer => ({
        subject: addressNamed('offer', offer),
        summary: `drift checks for deployments of ${offer} have been failing for an hour: list them with \`konor get deployments --uses ${offer} --search drift-check-failing\``,
      }))
    },
  }
  return [waiting(clock), unmerged, failed, drifted, conflicting, rolledBack, checksFailing]
}

function evaluateProblemState(is: 'drifted' | 'conflict', description: string): Condition['evaluate'] {
  return view =>
    view.list('stack').flatMap(record => {
      const { path, trouble } = contextOf(record)
      if (trouble?.is !== is) return []
      const summary = `${path} ${description}: run \`konor describe deployment ${path}\` to see the differences`
      return [{ subject: addressNamed('deployment', path), summary }]
    })
}

function evaluateNeed(
  describe: (record: ActorRecord<'stack'>, view: StateView) => string | undefined,
): Condition['evaluate'] {
  return view =>
    view.list('stack').flatMap(record => {
      const need = describe(record, view)
      if (need === undefined) return []
      const { path } = contextOf(record)
      const summary = `${path} ${need}: run \`konor describe deployment ${path}\` to see the next step`
      return [{ subject: addressNamed('deployment', path), summary }]
    })
}
