import { restingState } from '../../../actors/stack/instructions.ts'
import type { StackContext } from '../../../actors/stack/context.ts'
import { isPaused, isUnproven, policyRunOf, TIMED_OUT } from '../../../actors/upgrade/chart.ts'
import { upgradeAddress } from '../../../actors/vocabulary/addresses.ts'
import type { StandingView, UpgradeStanding } from '../../control/upgrade-views.ts'
import { awaitsPromotion } from '../../engine/awaits-person.ts'
import { declaredDocument } from '../../engine/documents-to-changes.ts'
import { freezeOf } from '../../engine/lookups.ts'
import { isOpen, type Standing, standingOf } from '../../engine/upgrade-standing.ts'
import { type ActorRecord, contextOf, isIn, valueOf } from '../../kernel/actor-record.ts'
import type { StateView } from '../../kernel/kernel-state.ts'

// What people read about upgrades. A sentence about a whole upgrade names no path: its reader may not see them all.

export type StandingCounts = Readonly<Record<UpgradeStanding, number>>

/** The upgrade that says where deployments stand: none where it has ended, and the offer has gone on since. */
export function presentUpgrade(view: StateView, offer: string, latest: number) {
  const record = view.get(upgradeAddress(offer))
  return record !== undefined && (isOpen(record) || contextOf(record).to.version === latest)
    ? record
    : undefined
}

/** Whether the version that runs, or the declared one, is older than the offer's newest. */
export function isBehind(view: StateView, { applied, declared }: StackContext): boolean {
  const latest = declaredDocument(view, 'offer', declared.spec.uses)?.head.version ?? 0
  return Math.min(declared.offer.version, (applied ?? declared).offer.version) < latest
}

/** Why a deployment is not with the newest version of its offer, or cannot leave it; undefined where all is well. */
export function behindOf(view: StateView, record: ActorRecord<'stack'>): StandingView | undefined {
  const stack = contextOf(record)
  const { uses } = stack.declared.spec
  const latest = declaredDocument(view, 'offer', uses)?.head.version ?? 0
  const upgrade = presentUpgrade(view, uses, latest)
  const standing = standingOf(view, record, upgrade ? contextOf(upgrade).to.version : latest, upgrade)
  if (!isBehind(view, stack) && standing.is !== 'stranded' && standing.is !== 'going-back') return undefined
  if (standing.is === 'current' || standing.is === 'upgraded') return { is: 'waiting', reason: NOT_BEGUN }
  return { is: standing.is, reason: standingText(standing, upgrade) }
}

/** Whether the order back is placed, and waits for a person. */
export function isWayBackHeld({ due, needsPerson }: Standing): boolean {
  return due === undefined && needsPerson === true
}

const NOT_BEGUN = 'no upgrade to the newest version has begun'

export function standingText(standing: Standing, upgrade?: ActorRecord<'upgrade'>): string {
  const { stack, is, why, turn: record, due } = standing
  const { path, declared } = stack
  const turn = record && contextOf(record)
  const cause = turn?.failure
    ? `version ${turn.to.version} failed here in job ${turn.failure.job}: ${turn.failure.reason}`
    : ((upgrade && contextOf(upgrade).back?.reason) ?? 'the upgrade went back')
  const atGate = isWayBackHeld(standing) ? `, and waits for a person: konor rollout status ${path}` : ''
  const texts: Readonly<Record<UpgradeStanding, string>> = {
    current: 'it needs no upgrade',
    upgraded: `it was ${restingState(stack)} with version ${stack.applied?.offer.version}`,
    pinned: `its document pins version ${declared.spec.version}`,
    never: 'its document says upgrade: never',
    'left-out': `left out: ${why}`,
    waiting: waitingText(upgrade, due === undefined),
    upgrading: `version ${declared.offer.version} is being planned or applied`,
    'at-gate': `version ${declared.offer.version} waits for a person: konor rollout status ${path}`,
    'going-back': `it goes back to version ${turn?.from.version}${atGate}; ${cause}`,
    'went-back': `it went back; ${cause}`,
    stranded: `it cannot go back to version ${turn?.from.version}: ${why}`,
  }
  return texts[is]
}

function waitingText(upgrade: ActorRecord<'upgrade'> | undefined, isBusy: boolean): string {
  if (upgrade === undefined) return isBusy ? 'another order of it is under way' : NOT_BEGUN
  if (contextOf(upgrade).back !== null) return 'the upgrade went back before its wave'
  if (!isOpen(upgrade)) return 'it was not free to move while the upgrade ran'
  return isBusy ? 'it waits for another order to end, and for its wave' : 'it waits for its wave'
}

/** What an upgrade waits for, or how it ended. `counts` are of all deployments, and no sentence tells them. */
export function upgradeText(
  view: StateView,
  record: ActorRecord<'upgrade'>,
  counts: StandingCounts,
  isBackAtGate: boolean,
): { readonly reason: string; readonly needsPerson: boolean } {
  const { offer, to, back, fallback, tally } = contextOf(record)
  const verb = (action: string): string => `konor rollout ${action} offer/${offer}`
  const frozen = isOpen(record) ? freezeOf(view) : null
  if (frozen !== null)
    return { reason: `it waits for konor thaw: ${frozen.by} has frozen the cluster`, needsPerson: true }
  if (isIn(record, 'rolling')) return rollingText(view, record, counts, verb)
  const fresh = `new deployments get version ${fallback}`
  const texts: Readonly<Record<string, string>> = {
    finishing: 'all waves are through, and some orders have not ended',
    succeeded:
      tally?.upgraded === 0
        ? `no deployment was left to move, and it has seen none ready with version ${to.version}`
        : `each deployment that was behind was seen ready with version ${to.version}, unless it is being deleted or its team holds it back`,
    committed: `version ${to.version} is committed to Git for each deployment that was behind, unless its team holds it back; nothing has seen it run there`,
    incomplete: `it is through, but some deployments were left out or failed; ${verb('retry')} takes those that are free to move`,
    returning: `${back?.reason}; it goes back${isBackAtGate ? ', and the way back waits for a person at the gate' : ''}`,
    undone: `${back?.reason}; it went back, and ${fresh}; ${verb('retry')} tries again`,
    stranded: `${back?.reason}; some deployments could not go back, and ${fresh}; ${verb('undo')} tries the way back again`,
  }
  const isFinishHeld = isIn(record, 'finishing') && counts['at-gate'] > 0 && counts.upgrading === 0
  return {
    reason: texts[String(valueOf(record))] ?? '',
    needsPerson: isOpen(record) && (isFinishHeld || isBackAtGate),
  }
}

function rollingText(
  view: StateView,
  record: ActorRecord<'upgrade'>,
  counts: StandingCounts,
  verb: (action: string) => string,
) {
  const upgrade = contextOf(record)
  const { hold, tally, wave } = upgrade
  const run = view.get(policyRunOf(upgrade))
  const which = `wave ${wave?.wave} of ${wave?.of}`
  const asks = (reason: string) => ({ reason, needsPerson: true })
  if (isPaused(upgrade)) return asks(`it is paused in ${which}; ${verb('resume')} goes on`)
  if (run !== undefined && hold === null && awaitsPromotion(run))
    return asks(`${which} is through; ${verb('promote')} begins the next`)
  if (run !== undefined && isIn(run, 'baking')) return { reason: `${which} bakes`, needsPerson: false }
  if (run !== undefined && isIn(run, 'closed'))
    return {
      reason: `the next wave waits for the calendar: ${contextOf(run).calendar?.reason}`,
      needsPerson: false,
    }
  const without = `${verb('promote')} goes on without waiting`
  if (tally !== null && isUnproven(tally))
    return asks(
      `no deployment of ${which} runs the version, and none of them can be ordered; ${verb('promote')} goes on all the same`,
    )
  // A plan that has just left its gate is not counted yet.
  const isCounted = tally !== null && tally.held <= counts['at-gate']
  if (isCounted && tally.held > 0 && tally.upgraded + tally.failed + tally.held === tally.reached)
    return asks(`${which} waits for people at the gates of its deployments; ${without}`)
  if (isCounted && hold === TIMED_OUT)
    return asks(`${which} takes longer than its policy allows, and goes on when an order ends; ${without}`)
  return {
    reason: `${which} is being ${counts.upgrading > 0 ? 'planned and applied' : 'ordered'}`,
    needsPerson: false,
  }
}
