import type { UpgradeStepContext } from '../../../../actors/upgrade-step/statechart.ts'
import { isUnproven, policyRunOf, TIMED_OUT } from '../../../../actors/upgrade/statechart.ts'
import type { UpgradeCounts, UpgradePlan } from '../../../../actors/upgrade/context.ts'
import { addressNamed } from '../../../../actors/domain/address.ts'
import { upgradeStepAddress, upgradeAddress } from '../../../../actors/domain/addresses.ts'
import { type Instruction, spawn, send } from '../../../../actors/domain/instruction.ts'
import { UPGRADE_ACTIONS, type UpgradeAction } from '../../../core/contract/upgrade-states.ts'
import { type ActorRecord, contextOf, isInState } from '../../../core/kernel/actor-record.ts'
import type { Audit, CommandHandler } from '../../../core/kernel/input.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { activeStates } from '../../../core/leader/awaits-user.ts'
import { storeReceipt, idempotent } from '../../../core/leader/commands/idempotency.ts'
import { refuse } from '../../../core/leader/commands/refusals.ts'
import { type StoredText, storedText } from '../../../../actors/domain/stored-text.ts'
import type { DeclareBody } from '../../../core/leader/commands/declare-body.ts'

export interface ControlUpgradeBody {
  readonly offer: string
  readonly action: UpgradeAction
  /** For `start` and `retry`. Omitted if no deployment can be upgraded. */
  readonly plan?: UpgradePlan
  /** The upgrade and wave that the caller reviewed. */
  readonly number?: number
  readonly wave?: number
}

/** One step of an upgrade, which the leader derives from the immediately preceding state. */
export type UpgradeStep =
  | { readonly offer: string; readonly tally: UpgradeCounts; readonly asOf: number }
  /** `declare` is a `DeclareBody` with the operation. It is omitted if the operation was rejected. */
  | { readonly turn: Omit<UpgradeStepContext, 'failure'>; readonly declare?: DeclareBody }
  | { readonly path: string; readonly job: string; readonly declare: DeclareBody }
  | { readonly path: string; readonly stranded: string }

/** Lets an offer's owner control its upgrade. No action here passes a deployment's approval gate. */
export const controlUpgradeCommand: CommandHandler<ControlUpgradeBody> = idempotent(
  (view, input, _, position) => {
    const { offer, action, plan, number, wave } = input.body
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
        ? plan && startUpgrade(view, plan)
        : control(view, record, action, input.by, storedText({ fold: position.foldVersion }))
    if (instruction === undefined) {
      const message = `no deployment of ${offer} can be upgraded: konor get deployments --uses ${offer} --behind shows why`
      return refuse('KONOR_ENGINE_NOT_POSSIBLE', message, { offer }, audit)
    }
    return { audit, reply: {}, instructions: [instruction, ...storeReceipt(view, input, position, {})] }
  },
)

/** Returns the actions that the upgrade's state allows. Does not check the caller's permissions. */
export function upgradeActionsOf(view: StateView, offer: string): readonly UpgradeAction[] {
  const record = view.get(upgradeAddress(offer))
  if (record === undefined) return ['start']
  const { to, hold, tally } = contextOf(record)
  const isForward = isInState(record, 'rolling') || isInState(record, 'finishing')
  const head = view.get(addressNamed('offer', offer))
  const isNewest = head === undefined || contextOf(head).head.version === to.version
  const isHeld = tally !== null && (tally.held > 0 || isUnproven(tally))
  const possible: Readonly<Record<UpgradeAction, boolean>> = {
    start: !isForward || !isNewest,
    retry: !isForward && isNewest,
    pause: acceptsEvent(view, record, 'PAUSE') || hold === TIMED_OUT,
    resume: acceptsEvent(view, record, 'RESUME'),
    promote:
      acceptsEvent(view, record, 'PROMOTE') ||
      (isInState(record, 'rolling') && (hold === TIMED_OUT || (hold === null && isHeld))),
    abort: isForward,
    undo: !isInState(record, 'returning'),
  }
  return UPGRADE_ACTIONS.filter(action => possible[action])
}

/** Records an operation and its `turn` atomically. Drops a tally that predates the upgrade's last change. */
export function upgradeStepCommand(applyDeclare: CommandHandler<DeclareBody>): CommandHandler<UpgradeStep> {
  return (view, input, at, position) => {
    const step = input.body
    if ('tally' in step) {
      const address = upgradeAddress(step.offer)
      const isFresh = view.get(address)?.changedSeq === step.asOf
      return { instructions: isFresh ? [send(address, { type: 'COUNTED', tally: step.tally })] : [] }
    }
    if ('stranded' in step)
      return {
        instructions: [send(upgradeStepAddress(step.path), { type: 'STRAND', reason: step.stranded })],
      }
    const ordered =
      step.declare === undefined
        ? { instructions: [] }
        : applyDeclare(view, { ...input, body: step.declare }, at, position)
    if ('refuse' in ordered) return ordered
    const noted: readonly Instruction[] =
      'turn' in step
        ? [
            { do: 'stop', address: upgradeStepAddress(step.turn.path) },
            spawn(upgradeStepAddress(step.turn.path), step.turn),
          ]
        : [send(upgradeStepAddress(step.path), { type: 'GO_BACK', job: step.job })]
    return { ...ordered, instructions: [...noted, ...ordered.instructions] }
  }
}

function startUpgrade(view: StateView, plan: UpgradePlan): Instruction {
  const address = upgradeAddress(plan.offer)
  return view.get(address) === undefined ? spawn(address, plan) : send(address, { type: 'BEGIN', plan })
}

function control(
  view: StateView,
  record: ActorRecord<'upgrade'>,
  action: Exclude<UpgradeAction, 'start' | 'retry'>,
  by: string,
  text: StoredText,
): Instruction {
  if (action === 'abort')
    return send(record.address, { type: 'UNDO', reason: text.upgradeAborted(by), by, isWhole: false })
  if (action === 'undo')
    return send(record.address, { type: 'UNDO', reason: text.upgradeUndone(by), by, isWhole: true })
  if (action === 'promote' && !acceptsEvent(view, record, 'PROMOTE'))
    return send(record.address, { type: 'PASS_OVER' })
  // The policy is already paused, but would resume automatically.
  if (action === 'pause' && !acceptsEvent(view, record, 'PAUSE'))
    return send(record.address, { type: 'HOLD', reason: `paused by ${by}` })
  return send(policyRunOf(contextOf(record)), { type: action.toUpperCase() as Uppercase<typeof action> })
}

function acceptsEvent(view: StateView, record: ActorRecord<'upgrade'>, event: string): boolean {
  const run = isInState(record, 'rolling') ? view.get(policyRunOf(contextOf(record))) : undefined
  return run !== undefined && activeStates(run).some(({ on = {} }) => Object.hasOwn(on, event))
}
