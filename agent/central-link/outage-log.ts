import { isKonorError } from '../../actors/domain/errors/konor-error.ts'
import type { Clock } from '../../runtime/lib/ports/clock.ts'
import { countRepeats } from '../../runtime/lib/ports/counting-logger.ts'
import { isoTime } from '../../runtime/lib/text/iso-time.ts'
import type { Logger } from '../../runtime/lib/ports/logger.ts'

/** The failure of a link or of a connection attempt. See `createReconnectingLink`. */
export interface LinkDown {
  readonly reason: Error | undefined
  readonly retryInMs: number
  readonly wasUp: boolean
}

const REFUSALS: Readonly<Record<string, string>> = {
  KONOR_ENGINE_UNKNOWN_IDENTITY: 'central does not know this node; rejoin with a new token',
  KONOR_ENGINE_NAME_TAKEN: 'another node has this name; waiting until central removes that node',
}

interface Outage {
  readonly sinceMs: number
  /** Each outage has its own repeat counts, so the next outage is logged in full and no count follows the welcome. */
  readonly logger: Logger
  attempts: number
}

/**
 * Logs that central is unreachable. An agent may retry every few seconds for days, so each reason is logged once as a
 * warning and then only counted. Every attempt is logged at debug level with the full error.
 */
export class OutageLog {
  readonly #logger: Logger
  readonly #clock: Clock
  #outage: Outage | undefined

  constructor(logger: Logger, clock: Clock) {
    this.#logger = logger
    this.#clock = clock
  }

  down({ reason, retryInMs, wasUp }: LinkDown): void {
    const outage = (this.#outage ??= {
      sinceMs: this.#clock.monotonicMs(),
      logger: countRepeats(this.#logger.child({ since: isoTime(this.#clock.wallMs()) }), this.#clock),
      attempts: 0,
    })
    outage.attempts += 1
    const code = isKonorError(reason) ? reason.code : (reason?.name ?? 'closed')
    const fields = { code, reason: reason?.message ?? 'the link was closed' }
    const what = wasUp ? 'link to central is down' : 'cannot reach central'
    outage.logger.warn(fields, REFUSALS[code] ?? `${what}; serving stored revisions and retrying`)
    this.#logger.debug({ err: reason, retryInMs: Math.round(retryInMs) }, 'reconnect to central scheduled')
  }

  welcomed(central: string): void {
    const outage = this.#outage
    this.#outage = undefined
    const fields = outage === undefined ? { central } : { central, ...this.#outageFields(outage) }
    this.#logger.info(fields, 'central welcomed this node')
  }

  #outageFields({ sinceMs, attempts }: Outage): { readonly awayMs: number; readonly attempts: number } {
    return { awayMs: Math.round(this.#clock.monotonicMs() - sinceMs), attempts }
  }
}
