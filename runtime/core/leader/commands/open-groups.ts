// A group is open if any API key may add a node to it. These records prevent changes made while a group was open from
// becoming trusted later.

import type { GroupContext } from '../../../../actors/group/context.ts'
import { groupAddress, nodeAddress } from '../../../../actors/domain/addresses.ts'
import type { CborValue } from '../../../../actors/domain/canonical/cbor-value.ts'
import { digestOf } from '../../../../actors/domain/canonical/digest.ts'
import { FOLD_VERSION, SINCE } from '../../../../actors/domain/fold-version.ts'
import { type Instruction, send } from '../../../../actors/domain/instruction.ts'
import { EVERYONE, memberOf, needsRoles, userOf } from '../../governance/user.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import { groupNamed } from '../state-queries.ts'
import type { DeclareBody } from './declare-body.ts'
import { checkNewMachines } from './group-rights.ts'
import { isSameLayering } from '../../../../actors/domain/layering.ts'
import { liveContextAt } from '../../kernel/actor-record.ts'

/** Whether a principal has the roles to add a node to a group. */
export function mayAddNodes(view: StateView, by: string, group: string, foldVersion = FOLD_VERSION): boolean {
  return checkNewMachines(view, userOf(view, by), group, foldVersion) === undefined
}

export function isOpenGroup(view: StateView, group: string, foldVersion = FOLD_VERSION): boolean {
  return mayAddNodes(view, memberOf(EVERYONE), group, foldVersion)
}

/** Any team can claim an open group by changing it. The group records when that may have happened. */
export function recordClaims(
  view: StateView,
  by: string,
  groups: DeclareBody['groups'],
  foldVersion: number,
): Instruction[] {
  if (groups.length === 0 || !isRestricted(view, by, foldVersion)) return []
  return groups
    .filter(
      group => isChanged(groupNamed(view, group.name), group) && isOpenGroup(view, group.name, foldVersion),
    )
    .map(({ name }) => send(groupAddress(name), { type: 'CLAIM' }))
}

/** Records who added a node to an open group. A later token from an operator or for a closed group clears that. */
export function recordOpenJoin(
  view: StateView,
  { node, group, by }: { readonly node: string; readonly group: string; readonly by: string },
  foldVersion: number,
): Instruction[] {
  const { openJoins = {} } = liveContextAt(view, nodeAddress(node)) ?? {}
  const isOpenJoin = isRestricted(view, by, foldVersion) && isOpenGroup(view, group, foldVersion)
  if (!isOpenJoin && !Object.hasOwn(openJoins, group)) return []
  const others = Object.entries(openJoins).filter(([name]) => name !== group && groupNamed(view, name))
  const next = { ...Object.fromEntries(others), ...(isOpenJoin && { [group]: by }) }
  return [send(nodeAddress(node), { type: 'OPEN_JOINS', openJoins: next })]
}

/** Whether roles limit what this principal may do. */
function isRestricted(view: StateView, by: string, foldVersion: number): boolean {
  return foldVersion >= SINCE.groupIdentity && needsRoles(view, userOf(view, by))
}

function isChanged(before: GroupContext | undefined, declared: DeclareBody['groups'][number]): boolean {
  if (before === undefined) return false
  if (!isSameLayering(before, declared)) return true
  const digestAt = (group: object, field: string) =>
    digestOf((group as Record<string, CborValue>)[field] ?? null)
  return Object.keys(declared).some(field => digestAt(declared, field) !== digestAt(before, field))
}
