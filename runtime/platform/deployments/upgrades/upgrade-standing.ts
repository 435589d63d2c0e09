import type { Order, StackContext } from '../../../../actors/stack/context.ts'
import type { TurnContext } from '../../../../actors/turn/chart.ts'
import type { UpgradeContext } from '../../../../actors/upgrade/context.ts'
import { stackAddress, turnAddress } from '../../../../actors/vocabulary/addresses.ts'
import { digestOf } from '../../../../actors/vocabulary/canonical/digest.ts'
import type { UpgradeStanding } from '../../../core/contract/upgrade-views.ts'
import { type ActorRecord, contextAt, contextOf, isIn, valueOf } from '../../../core/kernel/actor-record.ts'
import type { ActorIndex, StateView } from '../../../core/kernel/kernel-state.ts'
import { type Hold, holdOf } from '../dependencies.ts'
import { isUnknown } from '../commands.ts'

// Where each deployment stands in an upgrade, read from its stack and its turn. The orders that are placed and the
// words that people read both come from here.

const BY_OFFER: ActorIndex<'stack'> = {
  kind: 'stack',
  keysOf: record => [contextOf(record).declared.spec.uses],
}

export interface Standing {
  readonly stack: StackContext
  readonly is: UpgradeStanding
  /** Of `left-out` and `stranded`. */
  readonly why?: string
  /** Its turn in this upgrade. */
  readonly turn?: ActorRecord<'turn'>
  /** The order that may be placed now; `up` only when its wave has come. */
  readonly due?: 'up' | 'back'
  /** Of one that has had its turn: its open order waits for a person. */
  readonly needsPerson?: boolean
}

type Found = Omit<Standing, 'stack' | 'turn'>

export function isOpen(upgrade: ActorRecord<'upgrade'>): boolean {
  return ['rolling', 'finishing', 'returning'].some(state => isIn(upgrade, state))
}

/** Of all deployments of an offer but those that are being deleted. Without `upgrade`: before one to `version`. */
export function standingsOf(
  view: StateView,
  offer: string,
  version: number,
  upgrade?: ActorRecord<'upgrade'>,
): readonly Standing[] {
  return view
    .listUnder(BY_OFFER, offer)
    .filter(record => !contextOf(record).isDeleting)
    .map(record => standingOf(view, record, version, upgrade))
}

export function standingOf(
  view: StateView,
  record: ActorRecord<'stack'>,
  version: number,
  upgrade?: ActorRecord<'upgrade'>,
): Standing {
  const stack = contextOf(record)
  const turn = view.get(turnAddress(stack.path))
  if (turn !== undefined && upgrade !== undefined && belongsTo(contextOf(turn), contextOf(upgrade))) {
    const needsPerson = waitsForPerson(view, stack)
    return { stack, turn, needsPerson, ...afterOrder(stack, turn, upgrade, needsPerson) }
  }
  return { stack, ...beforeOrder(record, version, turn) }
}

/** A deployment on which a version failed goes back, whatever becomes of that upgrade, unless its team was quicker. */
export function isLeftFailed(stack: StackContext, turn: ActorRecord<'turn'> | undefined): boolean {
  return turn !== undefined && isIn(turn, 'failed') && stack.job === contextOf(turn).job
}

/** At its gate, `unknown`, or behind a deployment that it refers to and that does not come right by itself. */
function waitsForPerson(view: StateView, first: StackContext): boolean {
  for (let stack: StackContext | undefined = first; stack?.order;) {
    const { path, order, task }: StackContext = stack
    if (task === null || task.isLost) return true
    const hold: Hold | undefined = task.isAssigned ? undefined : holdOf(view, path, order)
    if (hold?.is !== 'changing') return hold !== undefined
    stack = contextAt(view, stackAddress(hold.path))
  }
  return false
}

function belongsTo(turn: TurnContext, { offer, number, to, back }: UpgradeContext): boolean {
  return (
    turn.offer === offer &&
    (back?.isWhole === true ? turn.to.version === to.version : turn.upgrade === number)
  )
}

function beforeOrder(record: ActorRecord<'stack'>, version: number, earlier?: ActorRecord<'turn'>): Found {
  const stack = contextOf(record)
  const { declared, applied, order, trouble } = stack
  if (Math.min(declared.offer.version, (applied ?? declared).offer.version) >= version)
    return { is: 'current' }
  const kept = keptBack(stack)
  if (kept !== undefined) return kept
  if (isUnknown(record)) return leftOut('the result of its last apply is unknown')
  // Another order is with an engine: its end is waited for.
  if (stack.task !== null || isLeftFailed(stack, earlier)) return { is: 'waiting' }
  if (trouble !== null)
    return leftOut(`its state is ${trouble.is}, and an upgrade does not repair deployments`)
  if (applied === null) return leftOut('it is not created yet')
  // The plan of an earlier upgrade that still waits at the gate gives way.
  const isOfUpgrade = earlier !== undefined && order?.jobs[0] === contextOf(earlier).job
  if (order !== null && !isOfUpgrade) return leftOut('another plan for it is waiting for approval')
  return hasOwnChange(stack) ? leftOut(ABORTED_CHANGE) : { is: 'waiting', due: 'up' }
}

const ABORTED_CHANGE = "its team's last change was aborted, and the upgrade would apply that change"

function afterOrder(
  stack: StackContext,
  turn: ActorRecord<'turn'>,
  upgrade: ActorRecord<'upgrade'>,
  needsPerson: boolean,
): Found {
  const { to, reason, failure } = contextOf(turn)
  const { back } = contextOf(upgrade)
  const state = valueOf(turn)
  if (state === 'skipped') return runs(stack, to.version) ? { is: 'current' } : leftOut(reason ?? '')
  if (state === 'returning') return { is: 'going-back' }
  if (isLeftFailed(stack, turn)) return { is: 'going-back', due: 'back' }
  const hasIt = [stack.touched, stack.order, stack.next].some(one => one?.offer.version === to.version)
  const hasTurnedBack = failure !== null || state === 'returned' || state === 'stranded'
  if (hasTurnedBack && !hasIt) return { is: 'went-back' }
  if (hasTurnedBack && stack.order !== null && stack.declared.offer.version < to.version)
    return { is: 'going-back' }
  if (state === 'stranded') {
    const isAskedAgain = isIn(upgrade, 'returning') && back?.isWhole === true && turn.changedSeq < back.seq
    if (!isAskedAgain) return keptBack(stack) ?? { is: 'stranded', why: reason ?? '' }
  }
  if (back !== null && hasIt && state !== 'returned') return wayBack(stack, turn, upgrade)
  if (runs(stack, to.version)) return { is: 'upgraded' }
  if (stack.order !== null && hasIt) return { is: needsPerson ? 'at-gate' : 'upgrading' }
  return keptBack(stack) ?? leftOut(reason ?? 'its team has since deployed another version')
}

function wayBack(stack: StackContext, turn: ActorRecord<'turn'>, upgrade: ActorRecord<'upgrade'>): Found {
  const kept = keptBack(stack)
  if (kept !== undefined) return kept
  if (!isIn(upgrade, 'returning'))
    return { is: 'stranded', why: 'it got this version after the upgrade had ended' }
  // An order of its team is waited for; the upgrade's own gives way.
  const isFree = stack.order === null || (isIn(turn, 'upgrading') && stack.job === contextOf(turn).job)
  return isFree ? { is: 'going-back', due: 'back' } : { is: 'going-back' }
}

/** Why an order back would do more than take the version away; undefined when it would not. */
export function whyNotBack(stack: StackContext, turn: TurnContext): string | undefined {
  const { trouble } = stack
  const isOfUpgrade = stack.job === turn.job && trouble?.is === 'failed'
  if (trouble !== null && !isOfUpgrade && stack.order === null)
    return `its state is ${trouble.is}, and a rollback does not repair deployments`
  return hasOwnChange(stack) ? ABORTED_CHANGE : undefined
}

/** Whether an engine has said that it is ready with this version or a later one, and nothing older is declared. */
function runs({ applied, declared }: StackContext, version: number): boolean {
  return applied !== null && Math.min(applied.offer.version, declared.offer.version) >= version
}

function keptBack({ declared: { spec } }: StackContext): Found | undefined {
  if (spec.version !== undefined) return { is: 'pinned' }
  return spec.upgrade === 'never' ? { is: 'never' } : undefined
}

/** Whether its document says something that does not run. */
function hasOwnChange({ declared, applied }: StackContext): boolean {
  const documentOf = ({ spec, labels }: Order) => digestOf([spec, labels] as never)
  return (
    applied !== null && declared.digest !== applied.digest && documentOf(declared) !== documentOf(applied)
  )
}

function leftOut(why: string): Found {
  return { is: 'left-out', why }
}
