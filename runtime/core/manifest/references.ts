import { type Address, addressNamed } from '../../../actors/domain/address.ts'

/** A location where documents of a kind reference another resource. Plain data, so it can cross threads. */
export interface ReferenceRule {
  /** The path from `spec` to a name. `*` matches every item or member: `engines.*.runners`. */
  readonly at: string
  /** The referenced kind, as it appears in addresses. */
  readonly kind: string
  /**
   * The access that an author needs on the target to add the reference. `control` means the publisher role, or an
   * operator if no Namespace governs the target. `order` defers to the checks of a deployment operation.
   */
  readonly needs: 'viewer' | 'publisher' | 'control' | 'order'
  /** Names that exist without a declaration. */
  readonly builtIn?: readonly string[]
}

export interface Reference extends Pick<ReferenceRule, 'needs'> {
  readonly to: Address
}

export function referencesOf(rules: readonly ReferenceRule[], spec: unknown): readonly Reference[] {
  return rules.flatMap(({ at, kind, needs, builtIn = [] }) =>
    namesAt(spec, at.split('.'))
      .filter(name => !builtIn.includes(name))
      .map(name => ({ to: addressNamed(kind, name), needs })),
  )
}

function namesAt(value: unknown, [step, ...rest]: readonly string[]): readonly string[] {
  if (step === undefined) return typeof value === 'string' ? [value] : []
  if (typeof value !== 'object' || value === null) return []
  return Object.entries(value).flatMap(([key, inner]) =>
    step === '*' || step === key ? namesAt(inner, rest) : [],
  )
}
