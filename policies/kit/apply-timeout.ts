import type { CborValue } from '../../actors/domain/canonical/cbor-value.ts'
import { durationMs, parseDuration } from '../../actors/domain/duration.ts'
import { PROCESS_TIMEOUTS } from './option-schemas.ts'

/** The options that limit a policy's wait for a node. The first that is set and not zero applies. */
const WAIT_OPTIONS = ['silenceTimeout', 'progressTimeout', 'settleTimeout']
/** The node's deadline comes before the policy's, because only the node's rejection has the process's reason. */
const SHARE_OF_WAIT = 0.9

/**
 * Returns how long a node's processes may take to apply a revision. A slow process, such as one that waits for a
 * rolling update, gets nearly all the time that the policy waits, unless the policy has changed `applyTimeout`.
 */
export function applyTimeoutMsOf(options: Readonly<Record<string, CborValue>>, isSlow: boolean): number {
  const { applyTimeout } = options
  const own = typeof applyTimeout === 'string' ? applyTimeout : PROCESS_TIMEOUTS.applyTimeout
  if (!isSlow || own !== PROCESS_TIMEOUTS.applyTimeout) return durationMs(own)
  const waitMs = WAIT_OPTIONS.map(name => options[name])
    .map(wait => (typeof wait === 'string' ? parseDuration(wait) : undefined))
    .find(Boolean)
  return waitMs === undefined ? durationMs(own) : Math.ceil(SHARE_OF_WAIT * waitMs)
}
