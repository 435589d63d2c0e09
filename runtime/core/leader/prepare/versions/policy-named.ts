import { policyAddress } from '../../../../../actors/domain/addresses.ts'
import type { ResolvedPolicy } from '../../../../../actors/domain/group-plan.ts'
import { type DeclaredPolicy, resolvePolicy } from '../../../../../policies/resolve-policy.ts'
import { contextOf } from '../../../kernel/actor-record.ts'
import type { StateView } from '../../../kernel/kernel-state.ts'

/** Resolves a declared policy, or a built-in one with its defaults. */
export function policyNamed(
  view: StateView,
  name: string,
  upcoming: readonly DeclaredPolicy[] = [],
): ResolvedPolicy | undefined {
  const declared = (wanted: string): DeclaredPolicy | undefined => {
    const record = view.get(policyAddress(wanted))
    const known = record === undefined ? undefined : contextOf(record)
    return upcoming.find(one => one.name === wanted) ?? known
  }
  return resolvePolicy(declared(name) ?? { name, uses: name, with: {} }, declared)
}
