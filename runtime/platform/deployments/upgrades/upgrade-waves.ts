import { healthyStatus } from '../../../../actors/deployment/instructions.ts'
import type { OfferSpec } from '../../../../actors/deployment/offer.ts'
import { isPaused } from '../../../../actors/upgrade/statechart.ts'
import type { UpgradeCounts, UpgradeContext, UpgradePlan } from '../../../../actors/upgrade/context.ts'
import { upgradeAddress } from '../../../../actors/domain/addresses.ts'
import type { WaveSize } from '../../../../actors/domain/cohort.ts'
import { budgetOf, NO_COUNTS } from '../../../../actors/domain/counts.ts'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { chooseNodes, type EligibleNode } from '../../../../policies/kit/choose-nodes.ts'
import type { UpgradeStatus } from '../../../core/contract/upgrade-states.ts'
import { type ActorRecord, contextAt, contextOf } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { upgradePolicy } from './upgrade-policy.ts'
import { type DeploymentUpgradeStatus, upgradeStatusesOf } from './upgrade-status.ts'
import { inheritedLabels } from '../../rules/rules.ts'
import { declaredDocument } from '../../../core/leader/state-queries.ts'

// Assigns deployments to waves with the same code that selects the nodes of a group.

/** The wave of deployments that opted to upgrade first. The selector sees the field as a label. */
const OPT_IN_WAVE: WaveSize = { where: { 'spec.upgrade': 'first' } }

const IN_PROGRESS: readonly UpgradeStatus[] = ['waiting', 'upgrading', 'at-gate']

/** Returns the policy for an automatic upgrade of this offer, or undefined if none is due. */
export function duePolicyOf(view: StateView, offer: string): string | undefined {
  const declared = declaredDocument(view, 'offer', offer)
  const reached = contextAt(view, upgradeAddress(offer))?.to.version ?? 1
  if (declared === undefined || declared.head.version <= reached) return undefined
  return (declared.spec as unknown as OfferSpec).upgrade?.policy
}

/** Returns the policy for an upgrade that does not name one. */
export function defaultPolicyOf(view: StateView, offer: string): string | undefined {
  const spec = declaredDocument(view, 'offer', offer)?.spec as unknown as OfferSpec | undefined
  return spec?.upgrade?.policy ?? contextAt(view, upgradeAddress(offer))?.policy.name
}

/**
 * Plans an upgrade to the newest version. Returns undefined if no deployment needs it. Throws if the policy is
 * unsuitable.
 */
export function planUpgrade(
  view: StateView,
  offer: string,
  named: string,
  by: string,
): UpgradePlan | undefined {
  const head = declaredDocument(view, 'offer', offer)?.head
  if (head === undefined) throw new KonorError('KONOR_ENGINE_NOT_FOUND', `offer ${offer} not found`)
  const policy = upgradePolicy(view, named)
  const all = upgradeStatusesOf(view, offer, head.version)
  const waiting = all.filter(({ is }) => is === 'waiting')
  if (waiting.length === 0) return undefined
  const { waves, salt = `offer/${offer}` } = policy.options
  const nodesWithStatus = (wanted: UpgradeStatus) =>
    all.filter(({ is }) => is === wanted).map(one => asEligibleNode(view, one))
  const reaches = [OPT_IN_WAVE, ...(waves as readonly WaveSize[]), '100%']
  return {
    offer,
    to: { version: head.version, digest: head.digest },
    fallback: fallbackOf(view, offer, waiting),
    policy,
    waves: nonEmptyWaves(nodesWithStatus('waiting'), nodesWithStatus('left-out'), reaches, String(salt)),
    by,
  }
}

/** Returns a deployment's rollback target, which is the older of its applied and declared versions. */
export function rollbackTargetOf({ applied, declared }: DeploymentUpgradeStatus['stack']) {
  return applied !== null && applied.offer.version < declared.offer.version ? applied.offer : declared.offer
}

/** A version whose upgrade was rolled back is never the fallback, even if some deployments run it. */
function fallbackOf(view: StateView, offer: string, waiting: readonly DeploymentUpgradeStatus[]): number {
  const before = contextAt(view, upgradeAddress(offer))
  if (before !== undefined && before.back !== null) return before.fallback
  return waiting.reduce((newest, { stack }) => Math.max(newest, rollbackTargetOf(stack).version), 1)
}

/**
 * Returns true if the wave selects deployments by label (staging, for example). Other deployments must not substitute
 * for them.
 */
function isByLabels(to: WaveSize): boolean {
  return typeof to === 'object' && 'where' in to && !isOptInWave(to)
}

export function isOptInWave(to: WaveSize): boolean {
  return JSON.stringify(to) === JSON.stringify(OPT_IN_WAVE)
}

/**
 * Omits waves that add no deployment, because they would need a pointless bake or promotion. Retains a label wave
 * whose deployments are left out, so that a broken staging does not make production the first wave. The last wave also
 * includes late arrivals.
 */
function nonEmptyWaves(
  all: readonly EligibleNode[],
  leftOut: readonly EligibleNode[],
  reaches: readonly WaveSize[],
  salt: string,
) {
  const waves: UpgradePlan['waves'][number][] = []
  let members: readonly string[] = []
  for (const to of reaches) {
    const chosen = chooseNodes(all, { to, salt, members }).members
    if (chosen === null || chosen.length === all.length) break
    const isRequired = isByLabels(to) && chooseNodes(leftOut, { to, salt, members: [] }).wanted > 0
    if (chosen.length > members.length || isRequired) waves.push({ to, adds: chosen.length - members.length })
    members = chosen
  }
  return [...waves, { to: '100%', adds: all.length - members.length }]
}

/** Returns the upgrade's progress, and the deployments in the waves so far that may upgrade now. */
export function progressOf(
  view: StateView,
  record: ActorRecord<'upgrade'>,
  all: readonly DeploymentUpgradeStatus[],
): { readonly tally: UpgradeCounts; readonly due: readonly DeploymentUpgradeStatus[] } {
  const upgrade = contextOf(record)
  const count = (...wanted: readonly UpgradeStatus[]) => all.filter(({ is }) => wanted.includes(is)).length
  const { members, isSpent } = upgrade.back === null ? membersOf(view, upgrade, all) : NO_MEMBERS
  const counted = members.filter(one => !isSkipped(upgrade, one))
  const tally = {
    reached: counted.length,
    upgraded: counted.filter(({ is }) => is === 'upgraded').length,
    failed: counted.filter(hasFailed).length,
    held: counted.filter(({ is }) => is === 'at-gate').length,
    open: count('going-back') + (upgrade.back === null ? count(...IN_PROGRESS) : 0),
    astray: count('stranded') + (upgrade.back === null ? count('left-out', 'went-back') : 0),
    unseen: all.filter(({ is, stack }) => is === 'upgraded' && healthyStatus(stack) === 'committed').length,
    isSpent,
  }
  return { tally, due: isPaused(upgrade) ? [] : members.filter(({ due }) => due === 'up') }
}

const NO_MEMBERS = { members: [] as readonly DeploymentUpgradeStatus[], isSpent: false }

export function hasFailed({ is, turn }: DeploymentUpgradeStatus): boolean {
  return turn !== undefined && contextOf(turn).failure !== null && is !== 'upgraded'
}

/** Returns the deployments that already have a `turn`, plus as many more as the current wave includes. */
function membersOf(view: StateView, upgrade: UpgradeContext, all: readonly DeploymentUpgradeStatus[]) {
  if (upgrade.wave === null) return NO_MEMBERS
  const { salt } = upgrade.wave
  const participants = all.filter(
    one => IN_PROGRESS.includes(one.is) || one.is === 'upgraded' || hasFailed(one),
  )
  const nodes = participants.map(one => asEligibleNode(view, one))
  const chosen = (
    to: WaveSize,
    before: readonly DeploymentUpgradeStatus[],
  ): readonly DeploymentUpgradeStatus[] => {
    const { members } = chooseNodes(nodes, { to, salt, members: before.map(({ stack }) => stack.path) })
    const paths = new Set(members)
    return members === null ? participants : participants.filter(({ stack }) => paths.has(stack.path))
  }
  const members = chosen(
    upgrade.wave.to,
    participants.filter(({ turn }) => turn !== undefined),
  )
  const counted = members.filter(one => !isSkipped(upgrade, one))
  const failed = counted.filter(hasFailed).length
  const budget = budgetOf({ ...NO_COUNTS, nodes: counted.length }, upgrade.policy.options.failureBudget ?? 0)
  if (failed < counted.length || failed > budget) return { members, isSpent: false }
  // A wave proves nothing until one deployment runs the version.
  if (members.length === participants.length) return { members, isSpent: true }
  // The next deployment might be in production, so the owner decides.
  if (upgrade.waves.some(({ to }) => isByLabels(to)))
    return { members, isSpent: upgrade.passedOver?.wave === upgrade.wave.wave }
  return { members: chosen(members.length + 1, members), isSpent: false }
}

/**
 * Returns true if the deployment was still pending when the owner advanced the upgrade. It counts again once its
 * operation starts or finishes.
 */
function isSkipped({ passedOver, wave }: UpgradeContext, { is, turn }: DeploymentUpgradeStatus): boolean {
  if (passedOver === null || !IN_PROGRESS.includes(is)) return false
  return turn === undefined ? passedOver.wave === wave?.wave : turn.changedSeq < passedOver.seq
}

/** A deployment that is busy with another operation is skipped like an offline node. */
function asEligibleNode(
  view: StateView,
  { stack: { path, declared }, turn, due }: DeploymentUpgradeStatus,
): EligibleNode {
  return {
    name: path,
    counts: true,
    offline: turn === undefined && due === undefined,
    programs: 'running',
    labels: () => ({
      ...declared.labels,
      ...inheritedLabels(view, path, []),
      'spec.upgrade': declared.spec.upgrade ?? '',
    }),
  }
}
