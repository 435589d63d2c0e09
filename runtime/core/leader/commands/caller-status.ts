import { type Address, kindOf, restOf } from '../../../../actors/vocabulary/address.ts'
import { isLockedOut, personOf } from '../../governance/person.ts'
import { contextOf, isDone } from '../../kernel/actor-record.ts'
import type { StateView } from '../../kernel/kernel-state.ts'

/** Why a principal may change nothing, whatever its roles are. The text follows the principal's name. */
export function whyNotCaller(view: StateView, by: string, wallMs: number): string | undefined {
  return whyNotKey(view, by, wallMs) ?? whyNotPerson(view, by)
}

/** Why a person who signed in may change nothing: the team that took them in may have changed since. */
function whyNotPerson(view: StateView, by: string): string | undefined {
  if (kindOf(by as Address) !== 'person' || personOf(view, by).teams.size > 0) return undefined
  return isLockedOut(view, restOf(by as Address)) ? 'was locked out' : 'is in no team'
}

/**
 * Why an API key may change nothing, whatever its request claims: it may have been revoked while that was on its way.
 * Undefined for the root key, and for callers that are not keys.
 */
function whyNotKey(view: StateView, by: string, wallMs: number): string | undefined {
  const record = kindOf(by as Address) === 'key' ? view.get(by as Address<'key'>) : undefined
  if (record === undefined) return undefined
  if (isDone(record)) return 'was revoked'
  const { name, person = name, readOnly, expiresAtMs } = contextOf(record)
  if (isLockedOut(view, person)) return `belongs to ${person}, who was locked out`
  if (expiresAtMs !== null && wallMs >= expiresAtMs) return 'has expired'
  return readOnly ? 'is read-only' : undefined
}
