import type { Reader } from '../../../governance/vocabulary.ts'
import { didYouMean } from '../../../manifest/nearest-name.ts'
import type { GroupExplanation } from '../../../planner/planning.ts'
import type { Layer } from '../../../planner/resolve-bundle.ts'

/** Each new key is compared with every key of its group, so these limits bound the delay of an urgent change. */
const GROUPS_MAX = 3
const NEW_KEYS_MAX = 3

/**
 * Warns about each new key that resembles an existing one. A misspelled kill switch would otherwise succeed without an
 * effect. Ignores the layers that the reader may not view.
 */
export function misspelledKeyWarnings(
  explanations: readonly GroupExplanation[],
  reader: Reader,
): readonly string[] {
  const keysOf = (layers: readonly Layer[]): ReadonlySet<string> =>
    new Set(layers.flatMap(({ path, entries }) => (reader.may('viewer', path) ? Object.keys(entries) : [])))
  const warnings = new Map<string, string>()
  for (const { before, after } of explanations.slice(0, GROUPS_MAX)) {
    const known = keysOf(before)
    const added = [...keysOf(after)].filter(key => !known.has(key))
    for (const key of added.slice(0, NEW_KEYS_MAX)) {
      const hint = didYouMean(key, known)
      if (hint !== '') warnings.set(key, `${key} is a new key${hint}`)
    }
  }
  return [...warnings.values()]
}
