import { alertAddress, groupAddress, CLUSTER, receiverAddress } from '../../../../actors/domain/addresses.ts'
import { SINCE } from '../../../../actors/domain/fold-version.ts'
import { emit, type Instruction, spawn, send } from '../../../../actors/domain/instruction.ts'
import type { AlertContent, Delivery } from '../../../../actors/alert/statechart.ts'
import type { AlertNotification } from '../../../../actors/receiver/statechart.ts'
import { isDone, isInState } from '../../kernel/actor-record.ts'
import type { Audit, CommandHandler, CommandResult } from '../../kernel/input.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import { refuse } from './refusals.ts'
import { storedText } from '../../../../actors/domain/stored-text.ts'

/** Maximum number of open alerts of one kind. Allows one per node or group in the largest fleet. */
const ALERTS_OF_KIND_MAX = 20_000
/** The limit on open alerts of all kinds, before fold version 7. */
const ALERTS_OPEN_MAX = 1_000
/** Maximum number of queued webhook deliveries. An unreachable receiver must not fill the shared outbox. */
export const DELIVERIES_WAITING_MAX = 1_000

/**
 * Deliveries that each alert kind may still queue past that limit, so that a storm of one kind cannot silence the
 * others.
 */
const DELIVERIES_OF_KIND_MIN = 100

export type AlertChange = { readonly targets: readonly string[] } & (
  | ({ readonly change: 'raise' } & AlertContent)
  | { readonly change: 'clear'; readonly kind: string; readonly subject: string; readonly reason: string }
)

/** Raises or clears an alert. Idempotent. */
export const alertCommand: CommandHandler<AlertChange> = (view, input, _, { foldVersion }) => {
  const { body } = input
  const { kind, subject } = body
  const address = alertAddress(kind, subject)
  const record = view.get(address)
  const isOpen = record !== undefined && !isDone(record)
  const isRaised = isOpen && isInState(record, 'raised')
  if (isRaised === (body.change === 'raise')) return { reply: null, instructions: [] }
  const audit: Audit = { action: `alert.${body.change}`, resource: address, detail: { kind, subject } }
  const { targets, dropped } = deliverable(view, body, foldVersion)
  if (body.change === 'clear') {
    const clear = { type: 'CLEAR', reason: body.reason, targets } as const
    return {
      audit,
      reply: null,
      instructions: [send(address, clear), ...dropped.map(undeliveredEvent(body, foldVersion))],
    }
  }
  const refused = isOpen ? undefined : checkOpenAlertLimit(view, kind, foldVersion)
  if (refused !== undefined) return refused
  const { severity, summary, evidence } = body
  const dated = foldVersion >= SINCE.alertReceivers && { isDated: true as const }
  const raise = isOpen
    ? send(address, { type: 'RAISE', severity, summary, evidence, targets, ...dated })
    : spawn(address, { kind, subject, severity, summary, evidence, targets })
  const undelivered = dropped.map(undeliveredEvent(body, foldVersion))
  return { audit, reply: null, instructions: [raise, ...undelivered, ...harmOfSuspect(body, foldVersion)] }
}

/** A group's failure harms the change that it suspects, also after the alert has cleared. */
function harmOfSuspect({ kind, evidence }: AlertContent, fold: number): readonly Instruction[] {
  if (kind !== 'failing-group' || fold < SINCE.verdictsAreStored) return []
  const { group, revision, mayBePartition } = evidence
  return typeof group === 'string' && typeof revision === 'number' && mayBePartition !== true
    ? [send(groupAddress(group), { type: 'HARMED', revision, basis: 'failure-after-commit' })]
    : []
}

export type ReceiverChange = { readonly name: string } & (
  | { readonly change: 'add' | 'forget' }
  | { readonly change: 'tell'; readonly bulletin: AlertNotification }
)

/** Adds or removes an alert receiver, or queues a notification for it. */
export const receiverCommand: CommandHandler<ReceiverChange> = (view, input) => {
  const { body } = input
  const address = receiverAddress(body.name)
  const isKnown = view.get(address) !== undefined
  if (isKnown === (body.change === 'add')) return { reply: null, instructions: [] }
  if (body.change === 'tell') {
    const { bulletin } = body
    return { reply: null, instructions: [send(address, { type: 'TELL', bulletin })] }
  }
  return { reply: null, instructions: [isKnown ? { do: 'stop', address } : spawn(address, null)] }
}

/** A test alert may page users, so the fold authorizes it and the audit log records the caller. */
export const testAlertsCommand: CommandHandler<object> = () => ({
  audit: { action: 'alert.test', resource: CLUSTER, detail: {} },
  reply: null,
  instructions: [],
})

function checkOpenAlertLimit(view: StateView, kind: string, foldVersion: number): CommandResult | undefined {
  const open = view.count('alert') - view.ended('alert').length
  if (foldVersion < SINCE.alertsPerKind) {
    if (open < ALERTS_OPEN_MAX) return undefined
    const message = `the limit of ${ALERTS_OPEN_MAX} open alerts is reached`
    return refuse('KONOR_ENGINE_QUEUE_FULL', message, { bound: 'ALERTS_OPEN_MAX', max: ALERTS_OPEN_MAX })
  }
  const max = ALERTS_OF_KIND_MAX
  if (open < max || view.listBelow(`alert/${kind}/`).filter(one => !isDone(one)).length < max)
    return undefined
  const message = `the limit of ${max} open alerts of kind ${kind} is reached`
  return refuse('KONOR_ENGINE_QUEUE_FULL', message, { bound: 'ALERTS_OF_KIND_MAX', max })
}

/** Returns all targets, or none if the delivery queue is full. */
function deliverable(view: StateView, { kind, targets }: AlertChange, foldVersion: number) {
  const waiting = [...view.effects().values()].filter(effect => effect.kind === 'webhook')
  const ofKind = waiting.filter(({ data }) => (data as unknown as Delivery).kind === kind)
  const hasRoom =
    waiting.length + targets.length <= DELIVERIES_WAITING_MAX ||
    (foldVersion >= SINCE.alertsPerKind && ofKind.length + targets.length <= DELIVERIES_OF_KIND_MIN)
  return hasRoom ? { targets, dropped: [] } : { targets: [], dropped: targets }
}

function undeliveredEvent(
  { kind, subject }: { readonly kind: string; readonly subject: string },
  fold: number,
) {
  const reason = storedText({ fold }).deliveryQueueFull(DELIVERIES_WAITING_MAX)
  return (target: string): Instruction => emit('alert.undelivered', { kind, subject, reason, target })
}
