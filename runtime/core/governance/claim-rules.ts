import { contextOf, isIn } from '../kernel/actor-record.ts'
import type { StateView } from '../kernel/kernel-state.ts'
import type { ClaimRule, TeamSpec } from './vocabulary.ts'

/** What a token says, as its issuer signed it. */
export type Claims = Readonly<Record<string, unknown>>

/** A rule as the state notes that somebody fitted it: equal rules have one text. */
export function ruleText(rule: ClaimRule): string {
  return JSON.stringify(Object.fromEntries(Object.entries(rule).sort(([a], [b]) => (a < b ? -1 : 1))))
}

/**
 * How long somebody keeps the teams of their last whole sign-in while the provider does not tell the claims that they
 * follow from: time to mend that there, and not for ever, since nobody hears of what is taken from them meanwhile.
 */
export const UNTOLD_MS = 7 * 24 * 60 * 60 * 1_000

/** Rules that a person fitted so far, and which claims may be missing since; left out: any of them. */
interface Before {
  readonly fits: readonly string[]
  readonly untold?: readonly string[]
}

/**
 * The rules of all teams that these claims fit. One that the person fitted `before` still counts when the claims that
 * it asks for are missing, and none of the others contradicts it.
 */
export function fittingRules(
  view: StateView,
  claims: Claims,
  before: Before = { fits: [] },
): readonly string[] {
  const rules = view
    .list('team')
    .filter(record => !isIn(record, 'deleted'))
    .flatMap(record => (contextOf(record).spec as unknown as TeamSpec).claims ?? [])
  return [...new Set(rules.filter(rule => isFittedBy(rule, claims, before)).map(ruleText))].sort()
}

/** Every claim that the rule names has its value, or holds it in a list. */
function isFittedBy(rule: ClaimRule, claims: Claims, { fits, untold }: Before): boolean {
  const isFitted = fits.includes(ruleText(rule))
  return Object.entries(rule).every(([name, wanted]) => {
    const told = claimNamed(claims, name)
    if (told === undefined) return isFitted && (untold?.includes(name.split('.')[0] ?? '') ?? true)
    return (
      [told]
        .flat()
        // What is a number in a manifest may be a text in a token.
        .some(value => typeof value !== 'object' && value !== undefined && String(value) === String(wanted))
    )
  })
}

/** A claim by its name, or with dots by its way through objects: `realm_access.roles`. */
function claimNamed(claims: Claims, name: string): unknown {
  if (Object.hasOwn(claims, name)) return claims[name]
  let found: unknown = claims
  for (const step of name.split('.')) {
    if (typeof found !== 'object' || found === null || !Object.hasOwn(found, step)) return undefined
    found = (found as Claims)[step]
  }
  return found
}
