import { alertAddress, CLUSTER, receiverAddress } from '../../../../actors/vocabulary/addresses.ts'
import type { CborValue } from '../../../../actors/vocabulary/canonical/cbor-value.ts'
import { SINCE } from '../../../../actors/vocabulary/fold-version.ts'
import { emit, type Instruction, spawn, tell } from '../../../../actors/vocabulary/instruction.ts'
import type { AlertWords, Delivery } from '../../../../actors/alert/chart.ts'
import type { Bulletin } from '../../../../actors/receiver/chart.ts'
import { isDone, isIn } from '../../kernel/actor-record.ts'
import type { Audit, Route, Routed } from '../../kernel/input.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import { refuse } from './refusals.ts'
import { storedText } from '../../../../actors/vocabulary/stored-text.ts'

/** Alerts of one kind that may be raised at once: one for every node or group of the largest fleet. */
export const ALERTS_OF_KIND_MAX = 20_000
/** The bound on all kinds together, before fold version 7. */
const ALERTS_OPEN_MAX = 1_000
/** Deliveries to webhooks that may wait: a receiver that is away must not fill the outbox of everybody else. */
export const DELIVERIES_WAITING_MAX = 1_000

/** Past that bound a kind of alert still has room for so many: a storm of one kind must not silence the others. */
export const DELIVERIES_OF_KIND_MIN = 100

export type AlertChange = { readonly targets: readonly string[] } & (
  | ({ readonly change: 'raise' } & AlertWords)
  | { readonly change: 'clear'; readonly kind: string; readonly subject: string; readonly reason: string }
)

/** Raises or clears an alert. Saying again what is known changes nothing. */
export const alertRoute: Route = (view, input, _, { foldVersion }) => {
  const body = input.body as unknown as AlertChange
  const { kind, subject } = body
  const address = alertAddress(kind, subject)
  const record = view.get(address)
  const isOpen = record !== undefined && !isDone(record)
  const isRaised = isOpen && isIn(record, 'raised')
  if (isRaised === (body.change === 'raise')) return { reply: null, instructions: [] }
  const audit: Audit = { action: `alert.${body.change}`, resource: address, detail: { kind, subject } }
  const { targets, dropped } = deliverable(view, body, foldVersion)
  if (body.change === 'clear') {
    const clear = { type: 'CLEAR', reason: body.reason, targets }
    return {
      audit,
      reply: null,
      instructions: [tell(address, clear), ...dropped.map(lost(body, foldVersion))],
    }
  }
  const refused = isOpen ? undefined : tooMany(view, kind, foldVersion)
  if (refused !== undefined) return refused
  const { severity, summary, evidence } = body
  const dated = foldVersion >= SINCE.alertsForPeople && { isDated: true }
  const raise = isOpen
    ? tell(address, { type: 'RAISE', severity, summary, evidence: evidence as CborValue, targets, ...dated })
    : spawn(address, { kind, subject, severity, summary, evidence, targets } as CborValue)
  return { audit, reply: null, instructions: [raise, ...dropped.map(lost(body, foldVersion))] }
}

export type ReceiverChange = { readonly name: string } & (
  | { readonly change: 'add' | 'forget' }
  | { readonly change: 'tell'; readonly bulletin: Bulletin }
)

/** What the leader has for a receiver of alerts for people. */
export const receiverRoute: Route = (view, input) => {
  const body = input.body as unknown as ReceiverChange
  const address = receiverAddress(body.name)
  const isKnown = view.get(address) !== undefined
  if (isKnown === (body.change === 'add')) return { reply: null, instructions: [] }
  if (body.change === 'tell') {
    const bulletin = body.bulletin as unknown as CborValue
    return { reply: null, instructions: [tell(address, { type: 'TELL', bulletin })] }
  }
  return { reply: null, instructions: [isKnown ? { do: 'stop', address } : spawn(address, null)] }
}

/** A test may wake people, so the fold says who may send one, and the audit who did. */
export const testAlertsRoute: Route = () => ({
  audit: { action: 'alert.test', resource: CLUSTER, detail: {} },
  reply: null,
  instructions: [],
})

function tooMany(view: StateView, kind: string, foldVersion: number): Routed | undefined {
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

/** All targets, or none of them when too many deliveries wait already. */
function deliverable(view: StateView, { kind, targets }: AlertChange, foldVersion: number) {
  const waiting = [...view.effects().values()].filter(effect => effect.kind === 'webhook')
  const ofKind = waiting.filter(({ data }) => (data as unknown as Delivery).kind === kind)
  const hasRoom =
    waiting.length + targets.length <= DELIVERIES_WAITING_MAX ||
    (foldVersion >= SINCE.alertsPerKind && ofKind.length + targets.length <= DELIVERIES_OF_KIND_MIN)
  return hasRoom ? { targets, dropped: [] } : { targets: [], dropped: targets }
}

function lost({ kind, subject }: { readonly kind: string; readonly subject: string }, fold: number) {
  const reason = storedText({ fold }).deliveryQueueFull(DELIVERIES_WAITING_MAX)
  return (target: string): Instruction => emit('alert.undelivered', { kind, subject, reason, target })
}
