import type { JetStreamClient, JetStreamManager } from '@nats-io/jetstream'
import type { LogNames } from './log-names.ts'

/** Earlier releases ignore this key, and leave its value too low. */
export const WITNESS_KEY = 'witness'

/**
 * Stores the sequence number of an acknowledged log message in the value stream. A server that recovers a truncated
 * log reports its new end as the last sequence number, so the log itself does not show the loss.
 */
export class LogWitness {
  /** The last message of this connection that NATS has acknowledged. */
  acknowledgedSeq = 0
  readonly #client: JetStreamClient
  readonly #manager: JetStreamManager
  readonly #names: LogNames
  #storedSeq = 0

  constructor(client: JetStreamClient, manager: JetStreamManager, names: LogNames) {
    this.#client = client
    this.#manager = manager
    this.#names = names
  }

  /** Never throws. */
  async record(): Promise<void> {
    const seq = this.acknowledgedSeq
    if (seq === this.#storedSeq) return
    const { values, valuesPrefix } = this.#names
    try {
      // A write to an emptied stream would hide that its values are lost.
      if ((await this.#manager.streams.info(values)).state.messages > 0)
        await this.#client.publish(`${valuesPrefix}.${WITNESS_KEY}`, String(seq))
      this.#storedSeq = seq
    } catch {
      // A witness may lag, and the next call tries again.
    }
  }
}

/** Returns 0 for a missing or unreadable witness. */
export function witnessedSeq(bytes: Uint8Array | undefined): number {
  return Number(new TextDecoder().decode(bytes)) || 0
}
