import { JetStreamApiError } from '@nats-io/jetstream'
import { errors } from '@nats-io/transport-node'
import { violationIn } from './nats-permissions.ts'

/** What a publication came to that was not acknowledged. */
export type PublishFailure =
  | { readonly kind: 'wrong-last'; readonly lastSeq: number }
  | { readonly kind: 'in-flight' }
  | { readonly kind: 'nobody' }
  | { readonly kind: 'full' }
  | { readonly kind: 'unknown' }

const WRONG_LAST = 10_071
/** Another one with the same expectation, or the same id, is on its way in; or the server does not know yet. */
const IN_FLIGHT: ReadonlySet<number> = new Set([10_164, 10_158, 10_163])
/** Limits of the account, the storage and the memory. */
const NO_ROOM: ReadonlySet<number> = new Set([10_002, 10_023, 10_028, 10_047])
const STORE_FAILED = 10_077

/** Sorts an error of the client. What is not known to have stored nothing is `unknown`. */
export function publishFailure(thrown: unknown): PublishFailure {
  // Refused answers are another matter: the message itself may be stored.
  if (isUnheard(thrown) || violationIn(thrown)?.operation === 'publish') return { kind: 'nobody' }
  if (!(thrown instanceof JetStreamApiError)) return { kind: 'unknown' }
  const { code, message } = thrown
  if (code === WRONG_LAST) {
    const [, seq] = /(\d+)\s*$/.exec(message) ?? []
    return seq === undefined ? { kind: 'in-flight' } : { kind: 'wrong-last', lastSeq: Number(seq) }
  }
  if (IN_FLIGHT.has(code)) return { kind: 'in-flight' }
  if (NO_ROOM.has(code) || (code === STORE_FAILED && /maximum|no space/.test(message)))
    return { kind: 'full' }
  return { kind: 'unknown' }
}

/** Nobody listens where the stream should: it has no leader now. */
function isUnheard(thrown: unknown): boolean {
  const cause = thrown instanceof Error ? thrown.cause : undefined
  return cause instanceof errors.RequestError && cause.isNoResponders()
}
