/**
 * An actor's address, `KIND/REST`. Examples: `job/01J…`, `group/payments-prod`, `sub/payments-prod/n7`,
 * `configset/teams/payments/stripe`. Addresses are the only IDs on the wire, in logs and in the journal. The type
 * parameter carries the kind, if known, which determines the context type. See `runtime/core/kernel/contexts.ts`.
 */
export type Address<Kind extends string = string> = string & { readonly __address: Kind }

/** The kind in an address prefix: `sub` for `sub/web/`. */
export type KindIn<Prefix extends string> = Prefix extends `${infer Kind}/${string}` ? Kind : string

/** Builds an address from a kind and parts. A part may contain slashes, as a ConfigSet path does. */
export function addressOf<Kind extends string>(
  kind: Kind,
  ...parts: readonly (string | number)[]
): Address<Kind> {
  return [kind, ...parts].join('/') as Address<Kind>
}

/** Returns the part of an address before the first slash. */
export function kindOf(address: Address): string {
  const slash = address.indexOf('/')
  return slash < 0 ? address : address.slice(0, slash)
}

export function hasKind<Kind extends string>(address: Address, kind: Kind): address is Address<Kind> {
  return kindOf(address) === kind
}

/** Returns the part of an address after the kind. */
export function pathAfterKind(address: Address): string {
  const slash = address.indexOf('/')
  return slash < 0 ? '' : address.slice(slash + 1)
}

/** Builds an address from a kind and a name or path. A path supplies its own leading slash. */
export function addressNamed<Kind extends string>(kind: Kind, name: string): Address<Kind> {
  return (name.startsWith('/') ? `${kind}${name}` : `${kind}/${name}`) as Address<Kind>
}

/** Returns the address of the ConfigSet at a path such as `/teams/payments`. */
export function configSetAddress(path: string): Address<'configset'> {
  return addressNamed('configset', path)
}

/**
 * Plain documents of all kinds (`team`, `check` …) share one statechart, so the type system treats them as one kind.
 */
export function documentKind(kind: string): 'document' {
  return kind as 'document'
}

export function documentAddress(kind: string, name: string): Address<'document'> {
  return addressNamed(documentKind(kind), name)
}

/** Two stored kinds differ from their glossary terms. */
const GLOSSARY_TERMS = new Map([
  ['proposal', 'request'],
  ['request', 'receipt'],
])

/**
 * Formats a kind or statechart name for display. `group@1` is unchanged, and `proposal@1` becomes `proposal@1
 * (request)`.
 */
export function explainKind(name: string): string {
  const term = GLOSSARY_TERMS.get(name.replace(/@\d+$/, ''))
  return term === undefined ? name : `${name} (${term})`
}
