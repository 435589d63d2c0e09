import type { AlertNotification } from '../../../../actors/receiver/statechart.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import type { DeliveryResult, PostDelivery } from '../../../lib/webhook/delivery.ts'
import type { NotificationText, Sender } from './notification-text.ts'
import type { ReceiverFields } from './receiver-fields.ts'

/** One type of alert receiver. `RECEIVER_ADAPTERS` lists all of them. */
export interface ReceiverAdapter {
  /** The fields that a receiver may have, besides `type` and `severity`. */
  readonly fields: readonly string[]
  /** Validates the fields of one receiver, and returns its channel. */
  parse(fields: ReceiverFields): Channel
}

/** The connection settings of one receiver stay inside its channel, because they contain secrets. */
export interface Channel {
  /** Makes one attempt. Reports a failure in the result, and never throws. */
  send(attempt: Attempt): Promise<DeliveryResult>
  /** The time limit of one attempt. Defaults to `DELIVERY_TIMEOUT_MS`. */
  timeoutMs?(notification: AlertNotification): number
  /** Set if a notification opens an incident, which `konor alert test` must then resolve. */
  readonly opensIncidents?: true
}

/** One attempt to deliver a notification. */
export interface Attempt {
  readonly notification: AlertNotification
  readonly text: NotificationText
  /** Identifies the incident. It is the same when the alert is raised and when it clears. */
  readonly incidentKey: string
  readonly sender: Sender
  readonly clock: Clock
  readonly post: PostDelivery
  /** Aborts on timeout or when central shuts down. */
  readonly signal: AbortSignal
}
