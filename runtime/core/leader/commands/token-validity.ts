// A token is a delegated permission. It is valid only while its group exists and its creator still has that
// permission.

import type { TokenContext } from '../../../../actors/token/statechart.ts'
import { type Address, hasKind, pathAfterKind } from '../../../../actors/domain/address.ts'
import { groupAddress } from '../../../../actors/domain/addresses.ts'
import { FOLD_VERSION, SINCE } from '../../../../actors/domain/fold-version.ts'
import { accessOf, isGoverned } from '../../governance/access.ts'
import { currentRecord, isLockedOut, isRootKey, isUser, needsRoles, userOf } from '../../governance/user.ts'
import { contextAt } from '../../kernel/actor-record.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import { groupNamed } from '../state-queries.ts'
import { whyCallerInvalid } from './caller-status.ts'
import { checkNewToken } from './control-rights.ts'

/**
 * Returns why a token is no longer valid, or undefined. An upgrade ends no token: in a cluster without access control,
 * only what has changed since then counts.
 */
export function whyTokenInvalid(
  view: StateView,
  token: TokenContext,
  wallMs: number,
  foldVersion: number = FOLD_VERSION,
): string | undefined {
  if (foldVersion < SINCE.groupIdentity) return undefined
  const sinceSeq = isGoverned(view) ? 0 : (accessOf(view)?.closedSeq ?? Infinity)
  const { by, group, createdSeq = 0 } = token
  const groupSeq = group === undefined ? 0 : lastCreationOrDeletion(view, group)
  if (!hasItsGroup(view, token) && groupSeq >= sinceSeq) return `its group ${group} was deleted`
  if (!isUser(by) || Math.max(createdSeq, lastChangeOfCreator(view, by)) < sinceSeq) return undefined
  const why = hasItsKey(view, token) ? whyCallerInvalid(view, by, wallMs) : 'was revoked'
  if (why !== undefined) return `its creator ${by} ${why}`
  const creator = userOf(view, by)
  const refusal = needsRoles(view, creator) ? checkNewToken(view, creator, token, foldVersion) : undefined
  return refusal && `its creator ${by} no longer has the required role`
}

function lastChangeOfCreator(view: StateView, by: string): number {
  const { identity } = userOf(view, by)
  const lockout = isLockedOut(view, identity) ? currentRecord(view, identity) : undefined
  return Math.max(view.get(by as Address)?.changedSeq ?? 0, lockout?.changedSeq ?? 0)
}

function lastCreationOrDeletion(view: StateView, name: string): number {
  const group = groupNamed(view, name)
  return (group === undefined ? view.get(groupAddress(name))?.changedSeq : group.createdSeq) ?? 0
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
