import { receiverAddress } from '../../../../actors/domain/addresses.ts'
import { systemInput } from '../../../core/leader/input-of.ts'
import type { Leader } from '../../../core/leader/leader.ts'
import type { ReceiverChange } from '../../../core/leader/commands/alerts.ts'
import { contextAt, contextOf } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import type { CancelTimer, Clock } from '../../../lib/ports/clock.ts'
import type { Logger } from '../../../lib/ports/logger.ts'
import { nextNotification } from './next-notification.ts'
import type { Receiver } from './receivers.ts'

/** Minimum interval between notifications to one receiver. Slack accepts one message per second. */
const NOTIFICATION_INTERVAL_MS = 2_000
/**
 * Maximum number of receivers in the state. A receiver that is temporarily missing from the file resumes where it
 * stopped.
 */
const RECEIVERS_KEPT_MAX = 64

export interface NotifierOptions {
  readonly leader: Leader
  readonly receivers: () => readonly Receiver[]
  readonly clock: Clock
  readonly logger: Logger
}

/**
 * Periodically turns unreported alerts into each receiver's next notification. All progress is in the state, so a new
 * leader resumes where the previous one stopped. Returns a stop function.
 */
export function startNotifier({ leader, receivers, clock, logger }: NotifierOptions): () => void {
  let cancel: CancelTimer | undefined
  let isStopped = false
  const record = (change: ReceiverChange) => leader.submitFact(systemInput('receiver', change))
  let checked: readonly Receiver[] | undefined
  const poll = async (): Promise<void> => {
    try {
      if (checked !== receivers()) warnOfRemoved(leader.view, (checked = receivers()), logger)
      await Promise.all(changesFor(leader.view, receivers(), clock.wallMs()).map(record))
    } catch (err) {
      if (!isStopped) logger.warn({ err }, 'cannot record an alert notification; retrying')
    }
    if (!isStopped) cancel = clock.startTimer(NOTIFICATION_INTERVAL_MS, () => void poll())
  }
  void poll()
  return () => {
    isStopped = true
    cancel?.()
  }
}

/** Central no longer has the URL of a removed receiver, so it cannot resolve its incidents. */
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
  const changes = receivers.flatMap((settings): ReceiverChange[] => {
    const { name } = settings
    const receiver = contextAt(view, receiverAddress(name))
    if (receiver === undefined) return [{ change: 'add', name }]
    if (receiver.owed !== null) return []
    const notification = nextNotification(view, receiver, alerts, settings, nowMs)
    return notification === undefined ? [] : [{ change: 'tell', name, bulletin: notification }]
  })
  if (view.count('receiver') <= RECEIVERS_KEPT_MAX) return changes
  const unused = view
    .list('receiver')
    .map(record => contextOf(record))
    .filter(({ name, owed }) => owed === null && !receivers.some(one => one.name === name))
  return [...changes, ...unused.map(({ name }) => ({ change: 'forget' as const, name }))]
}
