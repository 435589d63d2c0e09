import type { StateView } from '../kernel/kernel-state.ts'
import { declaredDocuments } from './access.ts'
import type { ClaimRule, TeamSpec } from './vocabulary.ts'

/** The claims of a token, as signed by its issuer. */
export type Claims = Readonly<Record<string, unknown>>

/** Returns the canonical text of a rule, which the state stores for each user who matched it. */
export function ruleText(rule: ClaimRule): string {
  return JSON.stringify(Object.fromEntries(Object.entries(rule).sort(([a], [b]) => (a < b ? -1 : 1))))
}

/**
 * How long a user retains the teams of their last complete sign-in while the provider omits the relevant claims. This
 * leaves time to fix the provider. It is bounded because central cannot see revocations in the meantime.
 */
export const MISSING_CLAIMS_GRACE_MS = 7 * 24 * 60 * 60 * 1_000

/**
 * The rules that a user matched before, and the claims that may be missing since. If `untold` is omitted, any claim
 * may be missing.
 */
interface PreviousMatches {
  readonly fits: readonly string[]
  /** Claims that the identity provider omitted from the token. */
  readonly untold?: readonly string[]
}

/**
 * Returns the team rules that these claims match. A rule that the user matched `before` still counts if its claims are
 * missing and no present claim contradicts it.
 */
export function matchingRules(
  view: StateView,
  claims: Claims,
  before: PreviousMatches = { fits: [] },
): readonly string[] {
  const rules = declaredDocuments(view, 'team').flatMap(({ spec }) => (spec as TeamSpec).claims ?? [])
  return [...new Set(rules.filter(rule => matchesRule(rule, claims, before)).map(ruleText))].sort()
}

/** A rule matches if each claim that it names equals the expected value or is a list that contains it. */
function matchesRule(rule: ClaimRule, claims: Claims, { fits, untold }: PreviousMatches): boolean {
  const matchedBefore = fits.includes(ruleText(rule))
  return Object.entries(rule).every(([name, wanted]) => {
    const claim = findClaim(claims, name)
    if (claim === undefined) return matchedBefore && (untold?.includes(name.split('.')[0] ?? '') ?? true)
    return [claim]
      .flat()
      // A number in a manifest may be a string in a token.
      .some(value => typeof value !== 'object' && value !== undefined && String(value) === String(wanted))
  })
}

/** Looks up a claim by name, or by a dotted path such as `realm_access.roles`. */
function findClaim(claims: Claims, name: string): unknown {
  if (Object.hasOwn(claims, name)) return claims[name]
  let found: unknown = claims
  for (const step of name.split('.')) {
    if (typeof found !== 'object' || found === null || !Object.hasOwn(found, step)) return undefined
    found = (found as Claims)[step]
  }
  return found
}
