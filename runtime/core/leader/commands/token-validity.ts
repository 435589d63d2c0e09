// A token is a delegated right. It is valid only while its group exists and its creator still has that right.

import type { TokenContext } from '../../../../actors/token/chart.ts'
import { type Address, hasKind, restOf } from '../../../../actors/vocabulary/address.ts'
import { FOLD_VERSION, SINCE } from '../../../../actors/vocabulary/fold-version.ts'
import { isGoverned } from '../../governance/access.ts'
import { isFirstKey, isPerson, personOf } from '../../governance/person.ts'
import { contextAt } from '../../kernel/actor-record.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import { groupNamed } from '../lookups.ts'
import { whyNotCaller } from './caller-status.ts'
import { checkNewToken } from './steering-rights.ts'

/** Why a token has lost its basis. Undefined while it has one, and in a cluster without access control. */
export function whyTokenInvalid(
  view: StateView,
  token: TokenContext,
  wallMs: number,
  foldVersion: number = FOLD_VERSION,
): string | undefined {
  if (foldVersion < SINCE.groupIdentity || !isGoverned(view)) return undefined
  if (!hasItsGroup(view, token)) return `its group ${token.group} was deleted`
  const { by } = token
  if (!isPerson(by)) return undefined
  const why = hasItsKey(view, token) ? whyNotCaller(view, by, wallMs) : 'was revoked'
  if (why !== undefined) return `its creator ${by} ${why}`
  const refusal = checkNewToken(view, personOf(view, by), token, foldVersion)
  return refusal && `its creator ${by} no longer has the required role`
}

/** Whether the token's group still exists. A later group with the same name does not count. */
export function hasItsGroup(view: StateView, { group, createdSeq = 0 }: TokenContext): boolean {
  if (group === undefined) return true
  const found = groupNamed(view, group)
  return found !== undefined && (found.createdSeq ?? 0) <= createdSeq
}

/** False if the creator's key was revoked and then dropped from the state, or replaced by a key with its name. */
function hasItsKey(view: StateView, { by, keySerial, createdAtMs }: TokenContext): boolean {
  const address = by as Address
  if (!hasKind(address, 'key') || isFirstKey(view, restOf(address))) return true
  const key = contextAt(view, address)
  if (key === undefined) return false
  // Tokens of earlier releases have no serial.
  return keySerial === undefined ? key.createdAtMs <= createdAtMs : key.serial === keySerial
}
