import { isLikelySecret } from '../../core/manifest/detect-secrets.ts'
import type { Values } from './read-values.ts'

/** A shorter secret appears in other values by chance. */
const COPY_LENGTH_MIN = 6

/** Returns the keys that look like secrets. After `--expand`, a value that contains one of them is a secret too. */
export function importedSecrets(values: Values, isExpanded: boolean): readonly string[] {
  const keys = Object.keys(values)
  const secrets = new Set(keys.filter(key => isLikelySecret(key, values[key])))
  if (!isExpanded) return [...secrets]
  const texts = [...secrets].map(key => String(values[key])).filter(text => text.length >= COPY_LENGTH_MIN)
  return keys.filter(key => secrets.has(key) || texts.some(text => String(values[key]).includes(text)))
}
