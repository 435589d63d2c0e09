/**
 * An actor's address: `KIND/REST`, for example `job/01J…`, `group/payments-prod`, `sub/payments-prod/n7`,
 * `configset/teams/payments/stripe`. Addresses are the only ids on the wire, in logs and in the journal. The type
 * carries the kind where it is known, and with it the type of the actor's context: see `runtime/core/kernel/contexts.ts`.
 */
export type Address<Kind extends string = string> = string & { readonly __address: Kind }

/** The kind that the beginning of an address names: `sub` for `sub/web/`. */
export type KindIn<Prefix extends string> = Prefix extends `${infer Kind}/${string}` ? Kind : string

/** Builds an address from its kind and its parts; a part may itself hold slashes (a ConfigSet path does). */
export function addressOf<Kind extends string>(
  kind: Kind,
  ...parts: readonly (string | number)[]
): Address<Kind> {
  return [kind, ...parts].join('/') as Address<Kind>
}

/** The kind of an address: what stands before the first slash. */
export function kindOf(address: Address): string {
  const slash = address.indexOf('/')
  return slash < 0 ? address : address.slice(0, slash)
}

export function hasKind<Kind extends string>(address: Address, kind: Kind): address is Address<Kind> {
  return kindOf(address) === kind
}

/** What stands after the kind. */
export function restOf(address: Address): string {
  const slash = address.indexOf('/')
  return slash < 0 ? '' : address.slice(slash + 1)
}

/** The address of a thing by its kind and its name or path: a path brings its slash along. */
export function addressNamed<Kind extends string>(kind: Kind, name: string): Address<Kind> {
  return (name.startsWith('/') ? `${kind}${name}` : `${kind}/${name}`) as Address<Kind>
}

/** The address of a ConfigSet, from its path (`/teams/payments`). */
export function configSetAddress(path: string): Address<'configset'> {
  return addressNamed('configset', path)
}

/** Plain documents of all kinds (`team`, `check` …) share one chart, so in types they are one kind. */
export function documentKind(kind: string): 'document' {
  return kind as 'document'
}

export function documentAddress(kind: string, name: string): Address<'document'> {
  return addressNamed(documentKind(kind), name)
}

/** Two kinds are stored under other words than the glossary has for them. */
const GLOSSARY_WORDS = new Map([
  ['proposal', 'request'],
  ['request', 'receipt'],
])

/** A kind, or the name of its chart, for people: `group@1` as it is, but `proposal@1 (request)`. */
export function explainKind(name: string): string {
  const word = GLOSSARY_WORDS.get(name.replace(/@\d+$/, ''))
  return word === undefined ? name : `${name} (${word})`
}
