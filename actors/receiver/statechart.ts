import { pathAfterKind } from '../domain/address.ts'
import type { CborValue } from '../domain/canonical/cbor-value.ts'
import { defineStatechart, type On } from '../domain/statechart.ts'
import { SINCE } from '../domain/fold-version.ts'
import { emit } from '../domain/instruction.ts'

/** Maximum number of open incidents per receiver. Beyond this limit, the oldest is dropped. */
const INCIDENTS_OPEN_MAX = 1_000

/** Alerts of one kind that were reported in one notification. The incident resolves when its last alert clears. */
export interface Incident {
  readonly kind: string
  /** The incident covers the alerts of this kind raised by records `fromSeq` to `toSeq`, inclusive. */
  readonly fromSeq: number
  readonly toSeq: number
  readonly raisedAtMs: number
  readonly severity: 'warning' | 'critical'
  readonly count: number
  /** The subjects of its first few alerts. */
  readonly subjects: readonly string[]
}

/** A notification in the outbox. Every attempt sends the same content. */
export interface AlertNotification extends Incident {
  readonly receiver: string
  /** `passed` means that the incident resolved before the receiver was notified. */
  readonly event: 'raised' | 'over' | 'passed'
  readonly atMs: number
  /** The summaries of the alerts for `subjects`. */
  readonly summaries: readonly string[]
  /** The first few changes that the alerts concern. */
  readonly changes: readonly { readonly job: string; readonly by: string; readonly message: string | null }[]
  /** Why the incident resolved, if still known. */
  readonly reason: string | null
}

export interface ReceiverContext {
  readonly name: string
  /** Alerts that cleared before this time are not reported. */
  readonly sinceMs: number
  /** By alert kind, the last record whose alerts the receiver has accepted. */
  readonly toldSeq: Readonly<Record<string, number>>
  readonly open: readonly Incident[]
  /** The notification that awaits delivery. */
  readonly owed: AlertNotification | null
}

type ReceiverEvent =
  /** Queues the notification in `bulletin`. */
  | { readonly type: 'TELL'; readonly bulletin: AlertNotification }
  | { readonly type: 'DELIVERED' }
  | { readonly type: 'UNDELIVERED'; readonly reason: string }

declare module '../domain/instruction.ts' {
  interface Events {
    readonly receiver: ReceiverEvent
  }
  interface Inputs {
    readonly receiver: null
  }
}

/** Tracks the notifications sent to one receiver. Only one is in flight at a time, so they arrive in order. */
export const receiverStatechart = defineStatechart<ReceiverContext>()({
  kind: 'receiver',
  name: 'receiver@1',
  sinceFold: SINCE.alertReceivers,
  initialContext: (_, at, self) => ({
    name: pathAfterKind(self),
    sinceMs: at.wallMs,
    toldSeq: {},
    open: [],
    owed: null,
  }),
  config: {
    initial: 'told',
    states: {
      told: { on: { TELL: { target: 'owed', actions: ['setPendingNotification', 'queueNotification'] } } },
      owed: {
        on: {
          DELIVERED: { target: 'told', actions: 'recordDelivery' },
          UNDELIVERED: { target: 'told', actions: ['announceUndelivered', 'clearPendingNotification'] },
        },
      },
    },
  },
  guards: {},
  updates: {
    setPendingNotification: (_, { bulletin }: On<ReceiverEvent, 'TELL'>) => ({ owed: bulletin }),
    recordDelivery: context => ({ ...(context.owed && afterDelivery(context, context.owed)), owed: null }),
    clearPendingNotification: () => ({ owed: null }),
  },
  instructions: {
    queueNotification: ({ name }, { bulletin, at }: On<ReceiverEvent, 'TELL'>) => ({
      do: 'effect',
      key: `bulletin/${name}/${at.seq}`,
      kind: 'bulletin',
      data: bulletin as unknown as CborValue,
    }),
    announceUndelivered: ({ name, owed }, { reason }: On<ReceiverEvent, 'UNDELIVERED'>) =>
      emit('alert.undelivered', {
        kind: owed?.kind ?? '',
        subject: owed?.subjects[0] ?? '',
        reason,
        target: name,
      }),
  },
})

function afterDelivery(
  { toldSeq, open }: ReceiverContext,
  bulletin: AlertNotification,
): Partial<ReceiverContext> {
  const { event, kind, fromSeq, toSeq, raisedAtMs, severity, count, subjects } = bulletin
  if (event === 'over') return { open: open.filter(one => one.kind !== kind || one.fromSeq !== fromSeq) }
  const opened = event === 'raised' ? [{ kind, fromSeq, toSeq, raisedAtMs, severity, count, subjects }] : []
  return { toldSeq: { ...toldSeq, [kind]: toSeq }, open: [...open, ...opened].slice(-INCIDENTS_OPEN_MAX) }
}
