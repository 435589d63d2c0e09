// A token is a delegated permission. It is valid only while its group exists and its creator still has that
// permission.

import type { TokenContext } from '../../../../actors/token/statechart.ts'
import { type Address, hasKind, pathAfterKind } from '../../../../actors/domain/address.ts'
import { FOLD_VERSION, SINCE } from '../../../../actors/domain/fold-version.ts'
import { isGoverned } from '../../governance/access.ts'
import { isRootKey, isUser, userOf } from '../../governance/user.ts'
import { contextAt } from '../../kernel/actor-record.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import { groupNamed } from '../state-queries.ts'
import { whyCallerInvalid } from './caller-status.ts'
import { checkNewToken } from './control-rights.ts'

/**
 * Returns why a token is no longer valid. Returns undefined if it is valid, or if the cluster has no access control.
 */
export function whyTokenInvalid(
  view: StateView,
  token: TokenContext,
  wallMs: number,
  foldVersion: number = FOLD_VERSION,
): string | undefined {
  if (foldVersion < SINCE.groupIdentity || !isGoverned(view)) return undefined
  if (!hasItsGroup(view, token)) return `its group ${token.group} was deleted`
  const { by } = token
  if (!isUser(by)) return undefined
  const why = hasItsKey(view, token) ? whyCallerInvalid(view, by, wallMs) : 'was revoked'
  if (why !== undefined) return `its creator ${by} ${why}`
  const refusal = checkNewToken(view, userOf(view, by), token, foldVersion)
  return refusal && `its creator ${by} no longer has the required role`
}

/** Whether the token's group still exists. A later group with the same name does not count. */
export function hasItsGroup(view: StateView, { group, createdSeq = 0 }: TokenContext): boolean {
  if (group === undefined) return true
  const found = groupNamed(view, group)
  return found !== undefined && (found.createdSeq ?? 0) <= createdSeq
}

/**
 * Returns false if the creator's key was revoked and dropped from the state, or replaced by a key with the same name.
 */
function hasItsKey(view: StateView, { by, keySerial, createdAtMs }: TokenContext): boolean {
  const address = by as Address
  if (!hasKind(address, 'key') || isRootKey(view, pathAfterKind(address))) return true
  const key = contextAt(view, address)
  if (key === undefined) return false
  // Tokens of earlier releases have no serial.
  return keySerial === undefined ? key.createdAtMs <= createdAtMs : key.serial === keySerial
}
