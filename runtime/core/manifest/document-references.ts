import { policyAddress, groupAddress } from '../../../actors/domain/addresses.ts'
import { builtInPolicies } from '../../../policies/built-in.ts'
import { checksNamedBy } from '../../../policies/kit/check-options.ts'
import { referencedPolicies } from '../../../policies/resolve-policy.ts'
import { pointerOf } from './json-pointer.ts'
import type { GroupDocument, ManifestDocument } from './manifest-document.ts'
import { referencesOf } from './references.ts'
import { type Address, addressNamed, configSetAddress } from '../../../actors/domain/address.ts'

/** A resource that a document needs, with the JSON pointer of the field that names it. */
export interface NeededResource {
  readonly to: Address
  readonly pointer: string
}

/** Returns the resources that must be declared for a document to apply. Built-in policies need no declaration. */
export function resourcesNeededBy(document: ManifestDocument): readonly NeededResource[] {
  switch (document.kind) {
    case 'ConfigSet':
      return []
    case 'Group':
      return [
        ...layers(document),
        ...policies([document.policy], '/spec/policy'),
        ...(document.after?.groups ?? []).map((name, index) => ({
          to: groupAddress(name),
          pointer: `/spec/after/groups/${index}`,
        })),
      ]
    case 'Policy':
      return [
        ...policies(referencedPolicies(document.with), '/spec/with/then'),
        ...checksNamedBy(document.with).map(name => ({
          to: addressNamed('check', name),
          pointer: '/spec/with/checks',
        })),
      ]
    case 'Plain':
      return document.references.flatMap(rule => {
        const pointer = pointerOf(['spec', ...rule.at.replace(/\.\*.*/, '').split('.')])
        return referencesOf([rule], document.spec).map(({ to }) => ({ to, pointer }))
      })
  }
}

function layers({ sets, layering }: GroupDocument): readonly NeededResource[] {
  return sets.map((path, index) => {
    const override = layering?.overrides?.findIndex(({ set }) => set === path) ?? -1
    const pointer = override < 0 ? `/spec/sets/${index}` : `/spec/overrides/${override}/set`
    return { to: configSetAddress(path), pointer }
  })
}

function policies(names: readonly string[], pointer: string): readonly NeededResource[] {
  return names.filter(name => !builtInPolicies.has(name)).map(name => ({ to: policyAddress(name), pointer }))
}
