import { pathAfterKind } from '../domain/address.ts'
import type { CborValue } from '../domain/canonical/cbor-value.ts'
import { defineStatechart, type On, type Stamped } from '../domain/statechart.ts'
import { SINCE } from '../domain/fold-version.ts'
import { emit, type Instruction } from '../domain/instruction.ts'

/** Maximum number of cleared alerts that stay readable. Older ones remain only in the journal. */
const ALERTS_KEPT_MAX = 1_000

export type AlertSeverity = 'warning' | 'critical'

/** The content of an alert. Its address, `alert/KIND/SUBJECT`, identifies it. */
export interface AlertContent {
  readonly kind: string
  /** The address of the affected resource, such as `node/n7` or `group/web`. */
  readonly subject: string
  readonly severity: AlertSeverity
  /** One human-readable sentence. */
  readonly summary: string
  /** The measured values, by name. */
  readonly evidence: Readonly<Record<string, CborValue>>
}

export interface AlertContext extends AlertContent {
  /** The address without the actor kind, such as `flapping/node/n7`. */
  readonly id: string
  readonly raisedAtMs: number
  /** Sequence number of the record that raised the alert. With `id`, it identifies this occurrence. */
  readonly raisedSeq: number
  readonly clearedAtMs: number | null
  /** Why the alert cleared. */
  readonly reason: string | null
  /** How often the alert was raised again before its clear notification was delivered. */
  readonly again: number
  /** When the alert was last raised again. Since fold version 10. */
  readonly raisedAgain?: { readonly seq: number; readonly atMs: number }
  /** Effect keys of the deliveries that have no result yet. */
  readonly pending: readonly string[]
  readonly delivered: number
  readonly undelivered: number
}

/** `targets` lists the webhooks to notify by opaque ID, never by URL. */
type AlertEvent =
  | ({ readonly type: 'RAISE'; readonly isDated?: true; readonly targets: readonly string[] } & Pick<
      AlertContent,
      'severity' | 'summary' | 'evidence'
    >)
  | { readonly type: 'CLEAR'; readonly reason: string; readonly targets: readonly string[] }
  | { readonly type: 'DELIVERED'; readonly effectKey: string }
  | { readonly type: 'UNDELIVERED'; readonly effectKey: string; readonly reason: string }

/** A webhook payload in the outbox. Every attempt sends the same bytes. */
export interface Delivery extends AlertContent {
  readonly target: string
  readonly event: 'alert.raised' | 'alert.cleared'
  readonly id: string
  readonly raisedSeq: number
  readonly atMs: number
  readonly raisedAtMs: number
  readonly reason: string | null
}

type DeliveryEnded = On<AlertEvent, 'DELIVERED'> | On<AlertEvent, 'UNDELIVERED'>

declare module '../domain/instruction.ts' {
  interface Events {
    readonly alert: AlertEvent
  }
  interface Inputs {
    readonly alert: AlertContent & { readonly targets: readonly string[] }
  }
}

/**
 * An alert, from raise to clear. Each transition queues one effect per webhook (outbox pattern). An effect stays in
 * the state until it is delivered or abandoned. The actor stops once the alert has cleared and no effect is pending.
 */
export const alertStatechart = defineStatechart<AlertContext & { readonly targets: readonly string[] }>()({
  kind: 'alert',
  name: 'alert@1',
  retain: ALERTS_KEPT_MAX,
  initialContext(input, at, self) {
    const { kind, subject, severity, summary, evidence, targets } = input
    const id = pathAfterKind(self)
    return {
      kind,
      subject,
      severity,
      summary,
      evidence,
      targets,
      id,
      raisedAtMs: at.wallMs,
      raisedSeq: at.seq,
      clearedAtMs: null,
      reason: null,
      again: 0,
      pending: targets.map(target => effectKey({ id, raisedSeq: at.seq, again: 0 }, 'alert.raised', target)),
      delivered: 0,
      undelivered: 0,
    }
  },
  config: {
    initial: 'raised',
    on: {
      DELIVERED: { actions: 'countDelivered' },
      UNDELIVERED: { actions: ['countUndelivered', 'announceUndelivered'] },
    },
    states: {
      raised: {
        entry: ['announceRaised', 'queueRaisedWebhooks'],
        on: {
          CLEAR: { target: 'clearing', actions: ['markCleared', 'announceCleared', 'queueClearedWebhooks'] },
        },
      },
      clearing: {
        description: 'The condition has ended. A webhook has not been notified yet.',
        always: { guard: 'hasNoPendingDelivery', target: 'cleared' },
        on: { RAISE: { target: 'raised', actions: 'markRaisedAgain' } },
      },
      cleared: { type: 'final' },
    },
  },
  guards: { hasNoPendingDelivery: ({ pending }) => pending.length === 0 },
  updates: {
    markCleared: (context, { reason, targets, at }: On<AlertEvent, 'CLEAR'>) => ({
      clearedAtMs: at.wallMs,
      reason,
      targets,
      pending: [...context.pending, ...targets.map(target => effectKey(context, 'alert.cleared', target))],
    }),
    markRaisedAgain: (context, event: On<AlertEvent, 'RAISE'>) => {
      const { severity, summary, evidence, targets, isDated, at } = event
      const dated = isDated && { raisedAgain: { seq: at.seq, atMs: at.wallMs } }
      const again = context.again + 1
      const keys = targets.map(target => effectKey({ ...context, again }, 'alert.raised', target))
      const pending = [...context.pending, ...keys]
      return {
        severity,
        summary,
        evidence,
        targets,
        again,
        pending,
        clearedAtMs: null,
        reason: null,
        ...dated,
      }
    },
    countDelivered: ({ pending, delivered }, event: DeliveryEnded) => ({
      pending: without(pending, event.effectKey),
      delivered: delivered + 1,
    }),
    countUndelivered: ({ pending, undelivered }, event: DeliveryEnded) => ({
      pending: without(pending, event.effectKey),
      undelivered: undelivered + 1,
    }),
  },
  instructions: {
    announceRaised: context => emit('alert.raised', { ...contentOf(context) }),
    announceCleared: (context, { at }: Stamped) =>
      emit('alert.cleared', {
        ...contentOf(context),
        reason: context.reason ?? '',
        ...(at.fold >= SINCE.clearingNamesRaise && { raisedSeq: context.raisedSeq }),
      }),
    announceUndelivered: ({ kind, subject }, { reason, effectKey: key }: On<AlertEvent, 'UNDELIVERED'>) =>
      emit('alert.undelivered', { kind, subject, reason, target: key.slice(key.lastIndexOf('/') + 1) }),
    queueRaisedWebhooks: context => queueDeliveries(context, 'alert.raised', context.raisedAtMs),
    queueClearedWebhooks: context =>
      queueDeliveries(context, 'alert.cleared', context.clearedAtMs ?? context.raisedAtMs),
  },
})

function queueDeliveries(
  context: AlertContext & { readonly targets: readonly string[] },
  event: Delivery['event'],
  atMs: number,
): Instruction[] {
  const { id, raisedSeq, raisedAtMs, reason } = context
  return context.targets.map(target => {
    const delivery: Delivery = {
      ...contentOf(context),
      target,
      event,
      id,
      raisedSeq,
      atMs,
      raisedAtMs,
      reason,
    }
    const key = effectKey(context, event, target)
    return { do: 'effect', key, kind: 'webhook', data: delivery as unknown as CborValue }
  })
}

function contentOf({ kind, subject, severity, summary, evidence }: AlertContent) {
  return { kind, subject, severity, summary, evidence }
}

/** Returns a key that is unique per occurrence, transition and webhook. */
function effectKey(
  { id, raisedSeq, again }: Pick<AlertContext, 'id' | 'raisedSeq' | 'again'>,
  event: Delivery['event'],
  target: string,
): string {
  return `webhook/${id}/${raisedSeq}.${again}/${event}/${target}`
}

function without(keys: readonly string[], key: string): readonly string[] {
  return keys.filter(other => other !== key)
}
