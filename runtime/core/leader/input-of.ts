import type { CborValue } from '../../../actors/vocabulary/canonical/cbor-value.ts'
import { digestOf } from '../../../actors/vocabulary/canonical/digest.ts'
import { traceIdOf } from '../../../actors/vocabulary/trace-id.ts'
import type { Input } from '../kernel/input.ts'
import type { Caller } from '../contract/caller.ts'
import type { Idempotency } from './commands/idempotency.ts'
import type { CommandName } from './commands/commands.ts'

/** Builds the input for a caller's command. */
export function inputOf<Name extends string = CommandName>(
  caller: Caller,
  route: NoInfer<Name>,
  body: object,
): Input {
  const trace = traceIdOf(caller.traceparent)
  return {
    route,
    by: caller.principal,
    scopes: caller.scopes,
    body: body as CborValue,
    ...(trace === undefined ? {} : { trace }),
    ...(caller.ip === undefined ? {} : { ip: caller.ip }),
    ...(caller.message === undefined ? {} : { message: caller.message }),
  }
}

/** Returns a call's idempotency data. It contains a digest instead of the key, which may be guessable. */
export function idempotencyOf({ principal, idempotencyKey, requestDigest }: Caller): Idempotency | null {
  if (idempotencyKey === undefined) return null
  return { key: digestOf([principal, idempotencyKey]), digest: requestDigest ?? '' }
}
