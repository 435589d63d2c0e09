import { type Address, kindOf, pathAfterKind } from '../../../../actors/domain/address.ts'
import { isLockedOut, userOf } from '../../governance/user.ts'
import { contextOf, isDone } from '../../kernel/actor-record.ts'
import type { StateView } from '../../kernel/kernel-state.ts'

/**
 * Returns why a principal may not write, regardless of its roles. The text reads as a suffix to the principal's name.
 */
export function whyCallerInvalid(view: StateView, by: string, wallMs: number): string | undefined {
  return whyKeyInvalid(view, by, wallMs) ?? whyUserInvalid(view, by)
}

/** Returns why a signed-in user may not write. Team membership may have changed since the sign-in. */
function whyUserInvalid(view: StateView, by: string): string | undefined {
  if (kindOf(by as Address) !== 'person' || userOf(view, by).teams.size > 0) return undefined
  return isLockedOut(view, pathAfterKind(by as Address)) ? 'was locked out' : 'is in no team'
}

/**
 * Returns why an API key may not write. The key may have been revoked while the request was in flight. Returns
 * undefined for the root key and for callers that are not keys.
 */
function whyKeyInvalid(view: StateView, by: string, wallMs: number): string | undefined {
  const record = kindOf(by as Address) === 'key' ? view.get(by as Address<'key'>) : undefined
  if (record === undefined) return undefined
  if (isDone(record)) return 'was revoked'
  const { name, person = name, readOnly, expiresAtMs } = contextOf(record)
  if (isLockedOut(view, person)) return `belongs to ${person}, who was locked out`
  if (expiresAtMs !== null && wallMs >= expiresAtMs) return 'has expired'
  return readOnly ? 'is read-only' : undefined
}
