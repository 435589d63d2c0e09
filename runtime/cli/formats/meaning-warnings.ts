import { INDEXED_KEY } from './dotted-keys.ts'
import { FileFindings } from './file-findings.ts'
import type { ImportedSet } from './imported-set.ts'

/** Names the imported keys that a group would serve with another meaning than their source does. */
export function meaningWarnings(sets: readonly ImportedSet[], isDotted: boolean): readonly string[] {
  const findings = new FileFindings('')
  const entries = sets.flatMap(({ values }) => Object.entries(values))
  const remedy = isDotted
    ? 'if they form a list, number them from 0 without a gap'
    : 'use --nested dots for whole lists'
  for (const [key, same] of Map.groupBy(entries, ([name]) => name)) {
    if (same.length > 1)
      findings.warn(
        key,
        'in several ConfigSets, and a group serves one value per key; use --nested dots for full key names',
      )
    if (INDEXED_KEY.test(key))
      findings.warn(
        key,
        `imported as separate keys, so a shorter list in a later layer keeps the other items; ${remedy}`,
      )
  }
  const visit = (name: string, value: unknown): void => {
    if (/^spring\.(config\.(activate\.|import)|profiles\.(active|include|default|group))/.test(name))
      findings.warn(
        name,
        "has no effect through the Spring Boot starter; select profiles with a group's sets",
      )
    else if (typeof value === 'string' && value.startsWith('{cipher}'))
      findings.warn(name, '{cipher} values stay encrypted; decrypt each one, and set it with --seal')
    else if (typeof value === 'object' && value !== null)
      for (const [key, member] of Object.entries(value)) visit(`${name}.${key}`, member)
  }
  for (const [key, value] of entries) visit(key, value)
  return findings.notes
}
