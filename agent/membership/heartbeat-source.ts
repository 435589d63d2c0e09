import { HEARTBEAT_BYTES_MAX } from '../../runtime/network/gossip/core/messages.ts'
import type { CancelTimer, Clock } from '../../runtime/lib/ports/clock.ts'
import type { Logger } from '../../runtime/lib/ports/logger.ts'

/** Interval at which a node samples its statistics. */
export const HEARTBEAT_POLL_MS = 5_000

export interface HeartbeatSourceOptions {
  readonly clock: Clock
  readonly logger: Logger
  /** Returns the current statistics, at most `HEARTBEAT_BYTES_MAX` bytes, or undefined if there are none. */
  readonly read: () => Uint8Array | undefined
  readonly onRead: (heartbeat: Uint8Array) => void
}

/** Samples the statistics that a node piggybacks on gossip packets and pings. A failure loses only the statistics. */
export class HeartbeatSource {
  readonly #options: HeartbeatSourceOptions
  #latest: Uint8Array | undefined
  #cancel: CancelTimer | undefined
  #hasFailed = false

  constructor(options: HeartbeatSourceOptions) {
    this.#options = options
  }

  get latest(): Uint8Array | undefined {
    return this.#latest
  }

  start(): void {
    const { clock, onRead } = this.#options
    this.#latest = this.#read()
    if (this.#latest !== undefined) onRead(this.#latest)
    this.#cancel = clock.startTimer(HEARTBEAT_POLL_MS, () => this.start())
  }

  stop(): void {
    this.#cancel?.()
  }

  #read(): Uint8Array | undefined {
    try {
      const heartbeat = this.#options.read()
      if (heartbeat === undefined || heartbeat.length <= HEARTBEAT_BYTES_MAX) return heartbeat
      this.#logFailure({ sizeBytes: heartbeat.length, maxBytes: HEARTBEAT_BYTES_MAX })
    } catch (error) {
      this.#logFailure({ err: error })
    }
    return undefined
  }

  /** Logs only once, because the error would repeat every few seconds. */
  #logFailure(fields: object): void {
    if (this.#hasFailed) return
    this.#hasFailed = true
    this.#options.logger.error(fields, 'cannot report node statistics')
  }
}
