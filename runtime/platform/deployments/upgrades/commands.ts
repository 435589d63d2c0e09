import type { TurnContext } from '../../../../actors/turn/chart.ts'
import { isUnproven, policyRunOf, TIMED_OUT } from '../../../../actors/upgrade/chart.ts'
import type { Tally, UpgradePlan } from '../../../../actors/upgrade/context.ts'
import { addressNamed } from '../../../../actors/vocabulary/address.ts'
import { turnAddress, upgradeAddress } from '../../../../actors/vocabulary/addresses.ts'
import type { CborValue } from '../../../../actors/vocabulary/canonical/cbor-value.ts'
import { type Instruction, spawn, tell } from '../../../../actors/vocabulary/instruction.ts'
import { UPGRADE_ACTIONS, type UpgradeAction } from '../../../core/contract/upgrade-views.ts'
import { type ActorRecord, contextOf, isIn } from '../../../core/kernel/actor-record.ts'
import type { Audit, Route } from '../../../core/kernel/input.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { activeStates } from '../../../core/leader/awaits-person.ts'
import { remember, settledBefore } from '../../../core/leader/commands/idempotency.ts'
import { refuse } from '../../../core/leader/commands/refusals.ts'
import { type StoredText, storedText } from '../../../../actors/vocabulary/stored-text.ts'

export interface SteerUpgradeBody {
  readonly offer: string
  readonly action: UpgradeAction
  /** Of `start` and `retry`; left out where no deployment could be moved. */
  readonly plan?: UpgradePlan
  /** The upgrade and the wave that somebody looked at. */
  readonly number?: number
  readonly wave?: number
}

/** One step of an upgrade, as the leader has worked it out from the state just before it. */
export type UpgradeStep =
  | { readonly offer: string; readonly tally: Tally; readonly asOf: number }
  /** `declare` is a `DeclareBody` with the order; it is left out where that order was refused. */
  | { readonly turn: Omit<TurnContext, 'failure'>; readonly declare?: CborValue }
  | { readonly path: string; readonly job: string; readonly declare: CborValue }
  | { readonly path: string; readonly stranded: string }

/** The owner of an offer steers its upgrade. No action here lets a plan through the gate of a deployment. */
export const steerUpgradeRoute: Route = (view, input, _, position) => {
  const { offer, action, plan, number, wave } = input.body as unknown as SteerUpgradeBody
  const record = view.get(upgradeAddress(offer))
  const upgrade = record && contextOf(record)
  const now = { number: upgrade?.number ?? 0, wave: upgrade?.wave?.wave ?? 0 }
  const audit: Audit = {
    action: `upgrade.${action}`,
    resource: addressNamed('offer', offer),
    detail: plan
      ? { version: plan.to.version, policy: plan.policy.name }
      : { version: upgrade?.to.version ?? 0, ...now },
  }
  const settled = settledBefore(view, input, position)
  if (settled !== undefined) return settled
  if ((number ?? now.number) !== now.number || (wave ?? now.wave) !== now.wave) {
    const message = `upgrade ${now.number} of ${offer} is now at wave ${now.wave}: review it and try again`
    return refuse('KONOR_ENGINE_VERSION_MOVED', message, { offer, ...now }, audit)
  }
  const possible = upgradeActionsOf(view, offer)
  if (!possible.includes(action)) {
    const why = record
      ? `available actions: ${possible.join(', ')}`
      : `no upgrade has started: run konor rollout start offer/${offer}`
    return refuse(
      'KONOR_ENGINE_NOT_POSSIBLE',
      `cannot ${action} the upgrade of ${offer}: ${why}`,
      { offer },
      audit,
    )
  }
  const instruction =
    record === undefined || action === 'start' || action === 'retry'
      ? plan && begin(view, plan)
      : control(view, record, action, input.by, storedText({ fold: position.foldVersion }))
  if (instruction === undefined) {
    const message = `no deployment of ${offer} can be upgraded: konor get deployments --uses ${offer} --behind shows why`
    return refuse('KONOR_ENGINE_NOT_POSSIBLE', message, { offer }, audit)
  }
  return { audit, reply: {}, instructions: [instruction, ...remember(view, input, position, {})] }
}

/** What the state of an offer's upgrade allows; whether the caller may is another matter. */
export function upgradeActionsOf(view: StateView, offer: string): readonly UpgradeAction[] {
  const record = view.get(upgradeAddress(offer))
  if (record === undefined) return ['start']
  const { to, hold, tally } = contextOf(record)
  const isForward = isIn(record, 'rolling') || isIn(record, 'finishing')
  const head = view.get(addressNamed('offer', offer))
  const isNewest = head === undefined || contextOf(head).head.version === to.version
  const isHeld = tally !== null && (tally.held > 0 || isUnproven(tally))
  const possible: Readonly<Record<UpgradeAction, boolean>> = {
    start: !isForward || !isNewest,
    retry: !isForward && isNewest,
    pause: takes(view, record, 'PAUSE') || hold === TIMED_OUT,
    resume: takes(view, record, 'RESUME'),
    promote:
      takes(view, record, 'PROMOTE') ||
      (isIn(record, 'rolling') && (hold === TIMED_OUT || (hold === null && isHeld))),
    abort: isForward,
    undo: !isIn(record, 'returning'),
  }
  return UPGRADE_ACTIONS.filter(action => possible[action])
}

/** An order and its turn are one record. Numbers that were counted before the upgrade's last change are dropped. */
export function upgradeStepRoute(applyDeclare: Route): Route {
  return (view, input, at, position) => {
    const step = input.body as unknown as UpgradeStep
    if ('tally' in step) {
      const address = upgradeAddress(step.offer)
      const isFresh = view.get(address)?.changedSeq === step.asOf
      return { instructions: isFresh ? [tell(address, { type: 'COUNTED', tally: { ...step.tally } })] : [] }
    }
    if ('stranded' in step)
      return { instructions: [tell(turnAddress(step.path), { type: 'STRAND', reason: step.stranded })] }
    const ordered =
      step.declare === undefined
        ? { instructions: [] }
        : applyDeclare(view, { ...input, body: step.declare }, at, position)
    if ('refuse' in ordered) return ordered
    const noted: readonly Instruction[] =
      'turn' in step
        ? [
            { do: 'stop', address: turnAddress(step.turn.path) },
            spawn(turnAddress(step.turn.path), step.turn as unknown as CborValue),
          ]
        : [tell(turnAddress(step.path), { type: 'GO_BACK', job: step.job })]
    return { ...ordered, instructions: [...noted, ...ordered.instructions] }
  }
}

function begin(view: StateView, plan: UpgradePlan): Instruction {
  const [address, given] = [upgradeAddress(plan.offer), plan as unknown as CborValue]
  return view.get(address) === undefined
    ? spawn(address, given)
    : tell(address, { type: 'BEGIN', plan: given })
}

function control(
  view: StateView,
  record: ActorRecord<'upgrade'>,
  action: UpgradeAction,
  by: string,
  text: StoredText,
): Instruction {
  if (action === 'abort')
    return tell(record.address, { type: 'UNDO', reason: text.upgradeAborted(by), by, isWhole: false })
  if (action === 'undo')
    return tell(record.address, { type: 'UNDO', reason: text.upgradeUndone(by), by, isWhole: true })
  if (action === 'promote' && !takes(view, record, 'PROMOTE'))
    return tell(record.address, { type: 'PASS_OVER' })
  // Its policy is paused already, and would go on by itself.
  if (action === 'pause' && !takes(view, record, 'PAUSE'))
    return tell(record.address, { type: 'HOLD', reason: `paused by ${by}` })
  return tell(policyRunOf(contextOf(record)), { type: action.toUpperCase() })
}

function takes(view: StateView, record: ActorRecord<'upgrade'>, event: string): boolean {
  const run = isIn(record, 'rolling') ? view.get(policyRunOf(contextOf(record))) : undefined
  return run !== undefined && activeStates(run).some(({ on = {} }) => Object.hasOwn(on, event))
}
