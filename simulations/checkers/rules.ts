/** Statements about one subject, each with whether it holds. */
export type Rules = Readonly<Record<string, boolean>>

/** Describes each rule that does not hold. */
export function violatedRules(subject: string, rules: Rules): string[] {
  return Object.keys(rules)
    .filter(rule => rules[rule] === false)
    .map(rule => `expected that ${subject} ${rule}`)
}

/** Returns whether two lists have the same items, in any order. */
export function hasSameItems<Item extends string | number>(
  one: readonly Item[],
  other: readonly Item[],
): boolean {
  return one.map(String).sort().join() === other.map(String).sort().join()
}

/** Returns whether a list is sorted and has no duplicates. */
export function isAscending(texts: readonly string[]): boolean {
  return texts.every((text, index) => index === 0 || (texts[index - 1] ?? '') < text)
}
