import { type Address, addressNamed } from '../../../actors/vocabulary/address.ts'

/** A place where the documents of a kind name another declared thing. Plain data, so it can cross threads. */
export interface ReferenceRule {
  /** The way from `spec` to a name. `*` stands for every item or member: `engines.*.runners`. */
  readonly at: string
  /** The kind that is named, as addresses have it. */
  readonly kind: string
  /**
   * What the author needs at the named thing to add the reference. `control` is the publisher role, and is for
   * operators where no Namespace governs the thing. `order` leaves the decision to the checks of a deployment's order.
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
