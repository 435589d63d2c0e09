import type { Msg, NatsConnection, Subscription } from '@nats-io/transport-node'

interface SubscriptionSpec {
  readonly subject: string
  readonly onMessage: (message: Msg) => void
}

/**
 * Subscriptions that can be renewed when a permission is restored. The client closes a subscription permanently when a
 * server denies it or later revokes the permission.
 */
export class RenewableSubscriptions {
  readonly #connection: NatsConnection
  /** The value is undefined for a denied subscription. */
  readonly #open = new Map<SubscriptionSpec, Subscription | undefined>()

  constructor(connection: NatsConnection) {
    this.#connection = connection
  }

  /** Returns a function that unsubscribes. */
  add(subject: string, onMessage: SubscriptionSpec['onMessage']): () => void {
    const wanted = { subject, onMessage }
    this.#subscribe(wanted)
    return () => {
      this.#open.get(wanted)?.unsubscribe()
      this.#open.delete(wanted)
    }
  }

  /** Resubscribes to the denied subjects. */
  renew(): void {
    for (const [wanted, subscription] of this.#open) if (subscription === undefined) this.#subscribe(wanted)
  }

  #subscribe(wanted: SubscriptionSpec): void {
    const subscription = this.#connection.subscribe(wanted.subject, {
      callback: (error, message) => {
        if (error === null) wanted.onMessage(message)
        // `PermissionWatch` receives the same error and reports it.
        else if (this.#open.has(wanted)) this.#open.set(wanted, undefined)
      },
    })
    this.#open.set(wanted, subscription)
  }
}
