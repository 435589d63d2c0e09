import { restOf } from '../vocabulary/address.ts'
import type { CborValue } from '../vocabulary/canonical/cbor-value.ts'
import { defineChart, type On } from '../vocabulary/chart.ts'
import { SINCE } from '../vocabulary/fold-version.ts'
import { emit } from '../vocabulary/instruction.ts'

/** Incidents whose end one receiver is still to hear of. Past that the oldest is forgotten. */
export const INCIDENTS_OPEN_MAX = 1_000

/** Alerts of one kind that were told together. They are over together, when the last of them is. */
export interface Incident {
  readonly kind: string
  /** Its alerts are those of the kind that were raised by the records from `fromSeq` to `toSeq`, both included. */
  readonly fromSeq: number
  readonly toSeq: number
  readonly raisedAtMs: number
  readonly severity: 'warning' | 'critical'
  readonly count: number
  /** What the first few of its alerts are about. */
  readonly subjects: readonly string[]
}

/** One message to people, as it waits in the outbox: the same at each attempt. */
export interface Bulletin extends Incident {
  readonly receiver: string
  /** `passed`: it was over before the receiver could be told of it. */
  readonly event: 'raised' | 'over' | 'passed'
  readonly atMs: number
  /** What the alerts of `subjects` say. */
  readonly summaries: readonly string[]
  /** The first few of the changes that the alerts are about. */
  readonly changes: readonly { readonly job: string; readonly by: string; readonly message: string | null }[]
  /** Why it is over, where that is still known. */
  readonly reason: string | null
}

export interface ReceiverContext {
  readonly name: string
  /** Alerts that were over before this time are not told. */
  readonly sinceMs: number
  /** Kind → the last record whose alerts of that kind the receiver has taken. */
  readonly toldSeq: Readonly<Record<string, number>>
  readonly open: readonly Incident[]
  readonly owed: Bulletin | null
}

export type ReceiverEvent =
  | { readonly type: 'TELL'; readonly bulletin: Bulletin }
  | { readonly type: 'DELIVERED' }
  | { readonly type: 'UNDELIVERED'; readonly reason: string }

/** What one receiver of alerts for people has been told. It is owed one bulletin at a time, so they arrive in order. */
export const receiverChart = defineChart<ReceiverContext>({
  kind: 'receiver',
  name: 'receiver@1',
  sinceFold: SINCE.alertsForPeople,
  initialContext: (_, at, self) => ({
    name: restOf(self),
    sinceMs: at.wallMs,
    toldSeq: {},
    open: [],
    owed: null,
  }),
  config: {
    initial: 'told',
    states: {
      told: { on: { TELL: { target: 'owed', actions: ['noteOwed', 'owe'] } } },
      owed: {
        on: {
          DELIVERED: { target: 'told', actions: 'noteTold' },
          UNDELIVERED: { target: 'told', actions: ['announceUndelivered', 'dropOwed'] },
        },
      },
    },
  },
  guards: {},
  updates: {
    noteOwed: (_, { bulletin }: On<ReceiverEvent, 'TELL'>) => ({ owed: bulletin }),
    noteTold: context => ({ ...(context.owed && afterTelling(context, context.owed)), owed: null }),
    dropOwed: () => ({ owed: null }),
  },
  instructions: {
    owe: ({ name }, { bulletin, at }: On<ReceiverEvent, 'TELL'>) => ({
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

function afterTelling({ toldSeq, open }: ReceiverContext, bulletin: Bulletin): Partial<ReceiverContext> {
  const { event, kind, fromSeq, toSeq, raisedAtMs, severity, count, subjects } = bulletin
  if (event === 'over') return { open: open.filter(one => one.kind !== kind || one.fromSeq !== fromSeq) }
  const begun = event === 'raised' ? [{ kind, fromSeq, toSeq, raisedAtMs, severity, count, subjects }] : []
  return { toldSeq: { ...toldSeq, [kind]: toSeq }, open: [...open, ...begun].slice(-INCIDENTS_OPEN_MAX) }
}
