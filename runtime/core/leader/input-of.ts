import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import { digestOf } from '../../../actors/domain/canonical/digest.ts'
import { traceIdOf } from '../../../actors/domain/trace-id.ts'
import { accessOf } from '../governance/access.ts'
import type { Input } from '../kernel/input.ts'
import type { StateView } from '../kernel/kernel-state.ts'
import type { Caller } from '../contract/caller.ts'
import type { DeclareBody } from './commands/declare-body.ts'
import type { Idempotency } from './commands/idempotency.ts'
import type { CommandName, CommandBody } from './commands/commands.ts'
import type { JobRequest } from './preparation.ts'

/** Builds the input for a caller's command. */
export function inputOf<Name extends CommandName>(
  caller: Caller,
  route: Name,
  body: NoInfer<CommandBody<Name>>,
): Input {
  return uncheckedInput(caller, route, body)
}

/** Builds an input whose command is known only at run time, or whose handler will not read the whole body. */
export function uncheckedInput(caller: Caller, route: string, body: object): Input {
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

/** Builds the input of a command that central itself submits. */
export function systemInput<Name extends CommandName>(route: Name, body: NoInfer<CommandBody<Name>>): Input {
  return inputOf({ principal: 'system', scopes: ['system'] }, route, body)
}

/** Builds a further claim of the current leader. It repeats the access mode, because the fold resets an omitted one. */
export function repeatedClaimInput(view: StateView, body: CommandBody<'claim'>): Input {
  const access = accessOf(view)
  return systemInput('claim', { ...body, ...(access && { access }) })
}

/** Builds the `declare` input of a request. It changes only what `declared` lists. */
export function declareInput(
  { caller, action }: JobRequest,
  declared: Pick<DeclareBody, 'job'> & Partial<DeclareBody>,
): Input {
  const unchanged = { sets: [], groups: [], policies: [], retry: [] }
  const body: DeclareBody = { ...unchanged, idempotency: idempotencyOf(caller), action, ...declared }
  return inputOf(caller, 'declare', body)
}

/** Returns the body of a prepared `declare` input. */
export function declarationOf({ body }: Input): DeclareBody {
  return body as unknown as DeclareBody
}
