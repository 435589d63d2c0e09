import { restingState } from '../../../../actors/stack/instructions.ts'
import type { OfferSpec } from '../../../../actors/stack/offer.ts'
import { isPaused } from '../../../../actors/upgrade/chart.ts'
import type { Tally, UpgradeContext, UpgradePlan } from '../../../../actors/upgrade/context.ts'
import { upgradeAddress } from '../../../../actors/vocabulary/addresses.ts'
import type { Reach } from '../../../../actors/vocabulary/cohort.ts'
import { NO_COUNTS } from '../../../../actors/vocabulary/counts.ts'
import { KonorError } from '../../../../actors/vocabulary/errors/konor-error.ts'
import { chooseNodes, type EligibleNode } from '../../../../policies/kit/choose-nodes.ts'
import { budgetOf } from '../../../../policies/vocabulary/guards.ts'
import type { UpgradeStanding } from '../../../core/contract/upgrade-views.ts'
import { type ActorRecord, contextAt, contextOf } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { declaredDocument } from '../../../core/leader/documents-to-changes.ts'
import { upgradePolicy } from './upgrade-policy.ts'
import { type Standing, standingsOf } from './upgrade-standing.ts'
import { labelsAbove } from '../../rules/rules.ts'

// Deployments are put into waves by the code that chooses the nodes of a group.

/** The wave of those that agreed to be first. The field is shown to the choice as a label. */
const VOLUNTEERS: Reach = { where: { 'spec.upgrade': 'first' } }

const UNDER_WAY: readonly UpgradeStanding[] = ['waiting', 'upgrading', 'at-gate']

/** The policy by which an upgrade of this offer should begin by itself now; undefined when none should. */
export function duePolicyOf(view: StateView, offer: string): string | undefined {
  const declared = declaredDocument(view, 'offer', offer)
  const reached = contextAt(view, upgradeAddress(offer))?.to.version ?? 1
  if (declared === undefined || declared.head.version <= reached) return undefined
  return (declared.spec as unknown as OfferSpec).upgrade?.policy
}

/** The policy of an upgrade that names none. */
export function usualPolicyOf(view: StateView, offer: string): string | undefined {
  const spec = declaredDocument(view, 'offer', offer)?.spec as unknown as OfferSpec | undefined
  return spec?.upgrade?.policy ?? contextAt(view, upgradeAddress(offer))?.policy.name
}

/** An upgrade to the newest version; undefined where it would move nobody. Throws for a policy that cannot steer it. */
export function planUpgrade(
  view: StateView,
  offer: string,
  named: string,
  by: string,
): UpgradePlan | undefined {
  const head = declaredDocument(view, 'offer', offer)?.head
  if (head === undefined) throw new KonorError('KONOR_ENGINE_NOT_FOUND', `offer ${offer} not found`)
  const policy = upgradePolicy(view, named)
  const all = standingsOf(view, offer, head.version)
  const waiting = all.filter(({ is }) => is === 'waiting')
  if (waiting.length === 0) return undefined
  const { waves, salt = `offer/${offer}` } = policy.options
  const nodesThat = (wanted: UpgradeStanding) =>
    all.filter(({ is }) => is === wanted).map(one => eligible(view, one))
  const reaches = [VOLUNTEERS, ...(waves as readonly Reach[]), '100%']
  return {
    offer,
    to: { version: head.version, digest: head.digest },
    fallback: fallbackOf(view, offer, waiting),
    policy,
    waves: fruitfulWaves(nodesThat('waiting'), nodesThat('left-out'), reaches, String(salt)),
    by,
  }
}

/** The version that a deployment is brought back to: the older of what runs and what is declared. */
export function originOf({ applied, declared }: Standing['stack']) {
  return applied !== null && applied.offer.version < declared.offer.version ? applied.offer : declared.offer
}

/** A version that did not come through is no fallback, even where some deployments run it. */
function fallbackOf(view: StateView, offer: string, waiting: readonly Standing[]): number {
  const before = contextAt(view, upgradeAddress(offer))
  if (before !== undefined && before.back !== null) return before.fallback
  return waiting.reduce((newest, { stack }) => Math.max(newest, originOf(stack).version), 1)
}

/** Whether the policy names the deployments of this wave, as those of staging: no others may take their place. */
function isByLabels(to: Reach): boolean {
  return typeof to === 'object' && 'where' in to && !isVolunteers(to)
}

export function isVolunteers(to: Reach): boolean {
  return JSON.stringify(to) === JSON.stringify(VOLUNTEERS)
}

/**
 * Nobody should bake, or be asked to promote, for a wave that adds no deployment. A wave by labels stays where its
 * deployments are left out: a broken staging must not make production the first wave. The last takes latecomers too.
 */
function fruitfulWaves(
  all: readonly EligibleNode[],
  leftOut: readonly EligibleNode[],
  reaches: readonly Reach[],
  salt: string,
) {
  const waves: UpgradePlan['waves'][number][] = []
  let members: readonly string[] = []
  for (const to of reaches) {
    const chosen = chooseNodes(all, { to, salt, members }).members
    if (chosen === null || chosen.length === all.length) break
    const isOwed = isByLabels(to) && chooseNodes(leftOut, { to, salt, members: [] }).wanted > 0
    if (chosen.length > members.length || isOwed) waves.push({ to, adds: chosen.length - members.length })
    members = chosen
  }
  return [...waves, { to: '100%', adds: all.length - members.length }]
}

/** How far an upgrade is, and the deployments that its waves have reached and that may be ordered now. */
export function progressOf(
  view: StateView,
  record: ActorRecord<'upgrade'>,
  all: readonly Standing[],
): { readonly tally: Tally; readonly due: readonly Standing[] } {
  const upgrade = contextOf(record)
  const count = (...wanted: readonly UpgradeStanding[]) => all.filter(({ is }) => wanted.includes(is)).length
  const { members, isSpent } = upgrade.back === null ? membersOf(view, upgrade, all) : NOBODY
  const counted = members.filter(one => !isPassedOver(upgrade, one))
  const tally = {
    reached: counted.length,
    upgraded: counted.filter(({ is }) => is === 'upgraded').length,
    failed: counted.filter(hasFailed).length,
    held: counted.filter(({ is }) => is === 'at-gate').length,
    open: count('going-back') + (upgrade.back === null ? count(...UNDER_WAY) : 0),
    astray: count('stranded') + (upgrade.back === null ? count('left-out', 'went-back') : 0),
    unseen: all.filter(({ is, stack }) => is === 'upgraded' && restingState(stack) === 'committed').length,
    isSpent,
  }
  return { tally, due: isPaused(upgrade) ? [] : members.filter(({ due }) => due === 'up') }
}

const NOBODY = { members: [] as readonly Standing[], isSpent: false }

export function hasFailed({ is, turn }: Standing): boolean {
  return turn !== undefined && contextOf(turn).failure !== null && is !== 'upgraded'
}

/** Those that have had their turn, and as many more as the present wave takes. */
function membersOf(view: StateView, upgrade: UpgradeContext, all: readonly Standing[]) {
  if (upgrade.wave === null) return NOBODY
  const { salt } = upgrade.wave
  const taking = all.filter(one => UNDER_WAY.includes(one.is) || one.is === 'upgraded' || hasFailed(one))
  const nodes = taking.map(one => eligible(view, one))
  const chosen = (to: Reach, before: readonly Standing[]): readonly Standing[] => {
    const { members } = chooseNodes(nodes, { to, salt, members: before.map(({ stack }) => stack.path) })
    const paths = new Set(members)
    return members === null ? taking : taking.filter(({ stack }) => paths.has(stack.path))
  }
  const members = chosen(
    upgrade.wave.to,
    taking.filter(({ turn }) => turn !== undefined),
  )
  const counted = members.filter(one => !isPassedOver(upgrade, one))
  const failed = counted.filter(hasFailed).length
  const budget = budgetOf(
    { ...NO_COUNTS, nodes: counted.length },
    upgrade.policy.options['failureBudget'] ?? 0,
  )
  if (failed < counted.length || failed > budget) return { members, isSpent: false }
  // A wave proves nothing until one deployment runs the version.
  if (members.length === taking.length) return { members, isSpent: true }
  // The next in line might be of production, so the owner decides.
  if (upgrade.waves.some(({ to }) => isByLabels(to)))
    return { members, isSpent: upgrade.passedOver?.wave === upgrade.wave.wave }
  return { members: chosen(members.length + 1, members), isSpent: false }
}

/** It was waited for when the owner went on. It counts again when it is ordered, or when its order has ended. */
function isPassedOver({ passedOver, wave }: UpgradeContext, { is, turn }: Standing): boolean {
  if (passedOver === null || !UNDER_WAY.includes(is)) return false
  return turn === undefined ? passedOver.wave === wave?.wave : turn.changedSeq < passedOver.seq
}

/** One that is busy with another order is passed by, as a node is that is away. */
function eligible(view: StateView, { stack: { path, declared }, turn, due }: Standing): EligibleNode {
  return {
    name: path,
    counts: true,
    offline: turn === undefined && due === undefined,
    programs: 'running',
    labels: () => ({
      ...declared.labels,
      ...labelsAbove(view, path, []),
      'spec.upgrade': declared.spec.upgrade ?? '',
    }),
  }
}
