import { type Address, kindOf, restOf } from '../../../actors/vocabulary/address.ts'
import type { Caller } from '../../control/caller.ts'
import type { WhoView } from '../../control/request-views.ts'
import { EVERYONE, personOf } from '../../governance/person.ts'
import { rolesOf } from '../../governance/reader.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import { warningFor } from './key-reads.ts'

export function whoView(
  view: StateView,
  { principal, scopes }: Pick<Caller, 'principal' | 'scopes'>,
): WhoView {
  const { teams } = personOf(view, principal)
  const isReader = !scopes.includes('admin')
  const warning =
    kindOf(principal as Address) === 'person' ? warningFor(view, restOf(principal as Address)) : undefined
  return {
    name: restOf(principal as Address),
    kind: kindOf(principal as Address),
    teams: [...teams].filter(team => team !== EVERYONE).sort(),
    roles: rolesOf(view, principal, isReader),
    elsewhere: isReader ? 'viewer' : 'admin',
    ...(warning === undefined ? {} : { warning }),
  }
}
