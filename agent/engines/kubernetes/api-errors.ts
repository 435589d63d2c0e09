// Classifies API server errors from the text that kubectl and helm print.

const IMMUTABLE = /immutable|may not change once set|updates to .* are forbidden|cannot change/i

/** Fields that another field manager has set to a different value. */
export interface Conflict {
  readonly manager: string
  readonly fields: readonly string[]
}

export function conflictsIn(message: string): readonly Conflict[] {
  if (!/Apply failed with \d+ conflict/.test(message)) return []
  const parts = message.replace(/^Please review[^]*/m, '').split(/conflicts? with (?=")/)
  return parts.slice(1).map(part => ({
    manager: /^"([^"]*)"/.exec(part)?.[1] ?? '',
    fields: [...part.matchAll(/(?:^- |: )(\..*)/gm)].map(([, field = '']) => field),
  }))
}

export function conflictsText(conflicts: readonly Conflict[]): string {
  return conflicts.map(({ manager, fields }) => `${manager} has set ${fields.join(', ')}`).join('; ')
}

/**
 * Returns the immutable fields in an error, or none if the error also has another cause. An object must not be deleted
 * for a replacement that the server would reject.
 */
export function immutableFieldsIn(message: string): readonly string[] {
  const causes = (/ is invalid: ([^]*)/.exec(message)?.[1] ?? '').trim().split(/^\* /m).filter(Boolean)
  if (!causes.every(cause => IMMUTABLE.test(cause))) return []
  return [...new Set(causes.map(cause => cause.slice(0, cause.indexOf(':'))))]
}

/** kubectl validates a list against the published schemas, and the server reports the remaining fields. */
export function unknownFieldsIn(message: string): readonly string[] {
  const ofKubectl = [...message.matchAll(/ValidationError\(\w+([^)]*)\): unknown field "([^"]*)"/g)]
  const ofServer = message.match(/\S+(?=: field not declared in schema)/g) ?? []
  return [...ofKubectl.map(([, parent, name]) => `${parent}.${name}`), ...ofServer]
}

/** Redacts an error about a Secret, which may quote data that is not yet known to the redactor. */
export function withoutSecretData(message: string): string {
  return /\bSecret\b/.test(message) ? withoutValues(message) : message
}

/** Redacts the values that an error quotes. The fields and the reasons stay. */
export function withoutValues(message: string): string {
  return message
    .replaceAll(
      /(Invalid value: |with patch |got )(?:"(?:[^"\\]|\\.)*"|[&{[].*|map\[.*|\S+)/g,
      '$1(sensitive)',
    )
    .replaceAll(/\{\\?".*/g, '(sensitive)')
}
