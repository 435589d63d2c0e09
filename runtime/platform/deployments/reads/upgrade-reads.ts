import { policyRunOf } from '../../../../actors/upgrade/statechart.ts'
import type { UpgradeContext } from '../../../../actors/upgrade/context.ts'
import { upgradeAddress } from '../../../../actors/domain/addresses.ts'
import type { WaveSize } from '../../../../actors/domain/cohort.ts'
import { isKonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { UpgradeReads } from '../../../core/contract/reads.ts'
import type { UpgradeView } from '../../../core/contract/upgrade-views.ts'
import {
  UPGRADE_STATUSES,
  type UpgradeStatus,
  type UpgradeState,
} from '../../../core/contract/upgrade-states.ts'
import type { PositionedState } from '../../../core/leader/leader.ts'
import { freezeOf, declaredDocument } from '../../../core/leader/state-queries.ts'
import { upgradeActionsOf } from '../upgrades/commands.ts'
import { upgradePolicy } from '../upgrades/upgrade-policy.ts'
import { type DeploymentUpgradeStatus, isOpen, upgradeStatusesOf } from '../upgrades/upgrade-status.ts'
import { duePolicyOf, hasFailed, isOptInWave, defaultPolicyOf } from '../upgrades/upgrade-waves.ts'
import {
  type ActorRecord,
  contextAt,
  contextOf,
  isInState,
  stateValueOf,
} from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { isoTime } from '../../../lib/text/iso-time.ts'
import { notFound } from '../../../server/central/reads/lookup.ts'
import type { TimeReference } from '../../../server/central/reads/rollout-view.ts'
import {
  isRollbackHeld,
  currentUpgrade,
  type StatusCounts,
  upgradeStatusText,
  upgradeText,
} from './upgrade-text.ts'
import { describeWave } from '../../../../policies/kit/describe-wave.ts'

/** Maximum deployments listed per upgrade. The deployment list has all of them. */
const UPGRADE_LISTED_MAX = 50

export function createUpgradeReads(positioned: PositionedState, now: () => TimeReference): UpgradeReads {
  return {
    upgrade(offer, { isOwner, shows } = { isOwner: true, shows: () => true }) {
      const { view } = positioned
      const latest = declaredDocument(view, 'offer', offer)?.head.version
      if (latest === undefined)
        throw notFound('offer', offer, "list your teams' offers with konor get catalog")
      const record = currentUpgrade(view, offer, latest)
      const version = record === undefined ? latest : contextOf(record).to.version
      const all = upgradeStatusesOf(view, offer, version, record)
      const shown = all.filter(({ stack }) => shows(stack.path))
      const counted = isOwner ? all : shown
      const counts = countsOf(counted)
      const isAnyFree = all.some(({ is }) => is === 'waiting')
      const isThrough =
        record !== undefined && (isInState(record, 'succeeded') || isInState(record, 'committed'))
      const actions = upgradeActionsOf(view, offer).filter((action, _, possible) => {
        if (action === 'start') return !possible.includes('retry') && (isAnyFree || version < latest)
        return record !== undefined && (action !== 'retry' || isAnyFree || !isThrough)
      })
      const common = { offer, version, latest, counts, deployments: listed(shown, record), actions }
      if (record === undefined) return { ...common, ...notStarted(view, offer, isAnyFree) }
      const upgrade = contextOf(record)
      const rollingBack = all.filter(({ is }) => is === 'going-back')
      const isRollbackAtGate = rollingBack.length > 0 && rollingBack.every(isRollbackHeld)
      const hasOutage = isOpen(record) && all.some(({ turn, stack }) => turn !== undefined && stack.outage)
      const isHeld = upgrade.hold !== null || (hasOutage && isInState(record, 'rolling'))
      return {
        ...common,
        state: isHeld ? 'paused' : (stateValueOf(record) as UpgradeState),
        number: upgrade.number,
        policy: upgrade.policy.name,
        wave: upgrade.wave?.wave ?? 0,
        waves: wavesOf(upgrade, counted, isOwner),
        ...upgradeText(view, record, isOwner ? counts : countsOf(all), { isRollbackAtGate, hasOutage }),
        ...untilOf(view, record, now()),
        by: upgrade.by,
        startedAt: isoTime(upgrade.startedAtMs),
      }
    },
  }
}

function countsOf(some: readonly DeploymentUpgradeStatus[]): StatusCounts {
  const counts = Object.fromEntries(UPGRADE_STATUSES.map(is => [is, 0])) as Record<UpgradeStatus, number>
  for (const { is } of some) counts[is]++
  return counts
}

function notStarted(view: StateView, offer: string, isAnyFree: boolean) {
  const [policy, due] = [defaultPolicyOf(view, offer), duePolicyOf(view, offer)]
  const number = contextAt(view, upgradeAddress(offer))?.number ?? 0
  const result = (state: UpgradeState, reason: string, needsPerson = false) =>
    ({
      state,
      reason,
      needsPerson,
      number,
      ...(policy !== undefined && { policy }),
      wave: 0,
      waves: [],
    }) as const
  if (!isAnyFree) return result('none', 'no deployment is both outdated and eligible for an upgrade')
  if (due === undefined)
    return result(
      'none',
      `deployments stay on their versions until you run konor rollout start offer/${offer}`,
    )
  try {
    upgradePolicy(view, due)
    return result('pending', 'the upgrade is about to start')
  } catch (thrown) {
    if (!isKonorError(thrown, 'KONOR_ENGINE_INVALID')) throw thrown
    return result('pending', thrown.message, true)
  }
}

function listed(
  shown: readonly DeploymentUpgradeStatus[],
  upgrade?: ActorRecord<'upgrade'>,
): UpgradeView['deployments'] {
  const rankOf = ({ is }: DeploymentUpgradeStatus): number => UPGRADE_STATUSES.indexOf(is)
  return shown
    .filter(({ is }) => is !== 'current' && is !== 'upgraded')
    .sort((one, other) => rankOf(one) - rankOf(other) || Number(hasFailed(other)) - Number(hasFailed(one)))
    .slice(0, UPGRADE_LISTED_MAX)
    .map(one => ({
      path: one.stack.path,
      is: one.is,
      reason: upgradeStatusText(one, upgrade),
      ...(one.turn && { wave: contextOf(one.turn).wave }),
    }))
}

function wavesOf(
  { waves, number }: UpgradeContext,
  counted: readonly DeploymentUpgradeStatus[],
  isOwner: boolean,
) {
  return waves.map(({ to, adds }, index) => {
    const own = counted.filter(({ turn: record }) => {
      const turn = record && contextOf(record)
      return turn?.upgrade === number && turn.wave === index + 1 && turn.job !== null
    })
    return {
      reach: waveText(to),
      ...(isOwner && { planned: adds }),
      ordered: own.length,
      upgraded: own.filter(({ is }) => is === 'upgraded').length,
      failed: own.filter(hasFailed).length,
    }
  })
}

function waveText(to: WaveSize): string {
  return isOptInWave(to) ? 'early adopters' : describeWave(to, 'deployment')
}

function untilOf(view: StateView, record: ActorRecord<'upgrade'>, now: TimeReference) {
  const run =
    isInState(record, 'rolling') && freezeOf(view) === null
      ? view.get(policyRunOf(contextOf(record)))
      : undefined
  const [bake] = run !== undefined && isInState(run, 'baking') ? Object.values(run.deadlines) : []
  return bake === undefined ? {} : { until: isoTime(now.wallMs + bake.dueMs - now.timeMs) }
}
