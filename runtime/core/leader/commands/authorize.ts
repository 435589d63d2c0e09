import { type Address, kindOf } from '../../../../actors/domain/address.ts'
import { FOLD_VERSION } from '../../../../actors/domain/fold-version.ts'
import type { InputRefusal } from '../../../../actors/domain/instruction.ts'
import { isClosed, isGoverned, ownerOf } from '../../governance/access.ts'
import { isUser, userOf } from '../../governance/user.ts'
import type { Input } from '../../kernel/input.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import { operatorsOnly } from './role-checks.ts'
import type { Command } from './command.ts'

export interface RegisteredState {
  readonly view: StateView
  readonly registry: { readonly commands: ReadonlyMap<string, Command> }
}

/**
 * Applies a command's access rule to its caller. Returns undefined if allowed. In an upgraded cluster that never had
 * a Namespace, the earlier keys need no role.
 */
export function authorizeCommand(
  { view, registry }: RegisteredState,
  { route, by, body }: Input,
  foldVersion: number = FOLD_VERSION,
): InputRefusal | undefined {
  const isOwnedSource = kindOf(by as Address) === 'source' && ownerOf(view, by as Address) !== undefined
  if (!isUser(by) && !isOwnedSource) return undefined
  const person = userOf(view, by)
  const createsKey = route === 'create-key' && isClosed(view)
  if (!isGoverned(view) && !person.isStrict && !createsKey) return undefined
  const command = registry.commands.get(route)
  // A Source records its sync result with a command that is otherwise reserved for the leader.
  if (isOwnedSource && route === 'sync') return undefined
  const rule = command?.scope === 'admin' ? command.authorize : operatorsOnly
  return rule(view, person, body as never, foldVersion)
}
