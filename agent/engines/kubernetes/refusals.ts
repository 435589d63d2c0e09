// What the API server means by an error, from the words in which kubectl and helm print it.

const IMMUTABLE = /immutable|may not change once set|updates to .* are forbidden|cannot change/i

/** Fields that another manager has set to something else. */
export interface Conflict {
  readonly manager: string
  readonly fields: readonly string[]
}

export function conflictsIn(words: string): readonly Conflict[] {
  if (!/Apply failed with \d+ conflict/.test(words)) return []
  const parts = words.replace(/^Please review[^]*/m, '').split(/conflicts? with (?=")/)
  return parts.slice(1).map(part => ({
    manager: /^"([^"]*)"/.exec(part)?.[1] ?? '',
    fields: [...part.matchAll(/(?:^- |: )(\..*)/gm)].map(([, field = '']) => field),
  }))
}

export function conflictsText(conflicts: readonly Conflict[]): string {
  return conflicts.map(({ manager, fields }) => `${manager} has set ${fields.join(', ')}`).join('; ')
}

/** None unless that is all that is wrong: an object must not be deleted for a successor that would be refused. */
export function immutableFieldsIn(words: string): readonly string[] {
  const causes = (/ is invalid: ([^]*)/.exec(words)?.[1] ?? '').trim().split(/^\* /m).filter(Boolean)
  if (!causes.every(cause => IMMUTABLE.test(cause))) return []
  return [...new Set(causes.map(cause => cause.slice(0, cause.indexOf(':'))))]
}

/** An error about a Secret may quote its data, also data that nobody has seen before. */
export function withoutSecretData(words: string): string {
  if (!/\bSecret\b/.test(words)) return words
  return words
    .replaceAll(
      /(Invalid value: |with patch |got )(?:"(?:[^"\\]|\\.)*"|[&{[].*|map\[.*|\S+)/g,
      '$1(sensitive)',
    )
    .replaceAll(/\{\\?".*/g, '(sensitive)')
}
