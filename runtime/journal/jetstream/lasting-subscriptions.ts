import type { Msg, NatsConnection, Subscription } from '@nats-io/transport-node'

interface KeptSubscription {
  readonly subject: string
  readonly onMessage: (message: Msg) => void
}

/**
 * The client ends a subscription for good when a server refuses it, or takes the permission away later. These can be
 * made again when the permission is back.
 */
export class LastingSubscriptions {
  readonly #connection: NatsConnection
  /** Undefined for one that was refused. */
  readonly #open = new Map<KeptSubscription, Subscription | undefined>()

  constructor(connection: NatsConnection) {
    this.#connection = connection
  }

  /** Answers how to unsubscribe. */
  add(subject: string, onMessage: KeptSubscription['onMessage']): () => void {
    const wanted = { subject, onMessage }
    this.#subscribe(wanted)
    return () => {
      this.#open.get(wanted)?.unsubscribe()
      this.#open.delete(wanted)
    }
  }

  /** Makes those again that were refused. */
  renew(): void {
    for (const [wanted, subscription] of this.#open) if (subscription === undefined) this.#subscribe(wanted)
  }

  #subscribe(wanted: KeptSubscription): void {
    const subscription = this.#connection.subscribe(wanted.subject, {
      callback: (error, message) => {
        if (error === null) wanted.onMessage(message)
        // `PermissionWatch` hears of the same refusal, and names it.
        else if (this.#open.has(wanted)) this.#open.set(wanted, undefined)
      },
    })
    this.#open.set(wanted, subscription)
  }
}
