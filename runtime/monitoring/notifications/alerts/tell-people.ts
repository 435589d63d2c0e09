import { receiverAddress } from '../../../../actors/vocabulary/addresses.ts'
import type { CborValue } from '../../../../actors/vocabulary/canonical/cbor-value.ts'
import type { Leader } from '../../../core/leader/leader.ts'
import type { ReceiverChange } from '../../../core/leader/commands/alerts.ts'
import { contextAt, contextOf } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import type { CancelTimer, Clock } from '../../../lib/ports/clock.ts'
import type { Logger } from '../../../lib/ports/logger.ts'
import { nextBulletin } from './next-bulletin.ts'
import type { Receiver } from './receivers.ts'

/** The time between two bulletins to one receiver, at least. Slack takes one message a second. */
export const BULLETIN_EVERY_MS = 2_000
/** Receivers that the state remembers. One that a central's file lacks for a while goes on where it was. */
const RECEIVERS_KEPT_MAX = 64

export interface TellPeopleOptions {
  readonly leader: Leader
  readonly receivers: () => readonly Receiver[]
  readonly clock: Clock
  readonly logger: Logger
}

/**
 * Keeps each receiver up to date: what the alerts say and it has not been told becomes its next bulletin. All of that
 * is read from the state, so a new leader goes on where the last one ended. Answers how to stop.
 */
export function tellPeople({ leader, receivers, clock, logger }: TellPeopleOptions): () => void {
  let cancel: CancelTimer | undefined
  let isStopped = false
  const record = (change: ReceiverChange) =>
    leader.submitFact({
      route: 'receiver',
      by: 'system',
      scopes: ['system'],
      body: change as unknown as CborValue,
    })
  let checked: readonly Receiver[] | undefined
  const look = async (): Promise<void> => {
    try {
      if (checked !== receivers()) warnOfRemoved(leader.view, (checked = receivers()), logger)
      await Promise.all(changesFor(leader.view, receivers(), clock.wallMs()).map(record))
    } catch (err) {
      if (!isStopped) logger.warn({ err }, 'cannot record an alert notification; retrying')
    }
    if (!isStopped) cancel = clock.startTimer(BULLETIN_EVERY_MS, () => void look())
  }
  void look()
  return () => {
    isStopped = true
    cancel?.()
  }
}

/** The address of a removed receiver is not known any more, so central cannot end its incidents. */
function warnOfRemoved(view: StateView, receivers: readonly Receiver[], logger: Logger): void {
  for (const { name, open } of view.list('receiver').map(record => contextOf(record)))
    if (open.length > 0 && !receivers.some(one => one.name === name))
      logger.warn(
        { receiver: name, open: open.length },
        `receiver ${name} was removed from the file and will not be notified when its alerts resolve: resolve them manually, or restore the receiver`,
      )
}

function changesFor(view: StateView, receivers: readonly Receiver[], nowMs: number): ReceiverChange[] {
  const alerts = view.list('alert').map(record => contextOf(record))
  const news = receivers.flatMap(({ name, severity }): ReceiverChange[] => {
    const told = contextAt(view, receiverAddress(name))
    if (told === undefined) return [{ change: 'add', name }]
    if (told.owed !== null) return []
    const bulletin = nextBulletin(view, told, alerts, severity, nowMs)
    return bulletin === undefined ? [] : [{ change: 'tell', name, bulletin }]
  })
  if (view.count('receiver') <= RECEIVERS_KEPT_MAX) return news
  const unused = view
    .list('receiver')
    .map(record => contextOf(record))
    .filter(({ name, owed }) => owed === null && !receivers.some(one => one.name === name))
  return [...news, ...unused.map(({ name }) => ({ change: 'forget' as const, name }))]
}
