import { type CborValue, isCborMap } from '../../actors/vocabulary/canonical/cbor-value.ts'
import { KonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import type { Snapshot } from './snapshot.ts'

/** Limits of one revision: distinct references, and the length of one. */
const REFERENCES_MAX = 256
const REFERENCE_LENGTH_MAX = 2_048

export function unresolved(key: string, why: string): KonorError {
  return new KonorError('KONOR_SECRET_UNRESOLVED', `cannot resolve the secret ${key}: ${why}`)
}

/** Returns each distinct reference with the path of its first use, such as `db.password`. */
export function referencesIn(values: Snapshot['values']): Map<string, string> {
  const found = new Map<string, string>()
  const visit = (value: CborValue, path: string): void => {
    if (Array.isArray(value)) return value.forEach((item: CborValue, at) => visit(item, `${path}[${at}]`))
    if (!isCborMap(value)) return
    if (!Object.hasOwn(value, '$secret'))
      return Object.entries(value).forEach(([key, member]) => visit(member, `${path}.${key}`))
    const reference = value['$secret']
    if (typeof reference !== 'string' || Object.keys(value).length > 1)
      throw unresolved(path, '$secret must be the only key of its map, and its value must be a string')
    if (reference.length > REFERENCE_LENGTH_MAX)
      throw unresolved(path, `the reference is longer than ${REFERENCE_LENGTH_MAX} characters`)
    if (!found.has(reference)) found.set(reference, path)
    if (found.size > REFERENCES_MAX)
      throw unresolved(path, `the group has more than ${REFERENCES_MAX} different references`)
  }
  for (const [key, value] of Object.entries(values)) visit(value, key)
  return found
}

/** Values without a reference keep their identity, and maps keep their order. */
export function replaced(value: CborValue, secrets: ReadonlyMap<string, string>): CborValue {
  if (Array.isArray(value)) {
    const items = value.map((item: CborValue) => replaced(item, secrets))
    return items.every((item, at) => item === value[at]) ? value : items
  }
  if (!isCborMap(value)) return value
  const reference = value['$secret']
  const secret = typeof reference === 'string' ? secrets.get(reference) : undefined
  if (secret !== undefined) return secret
  const members = Object.entries(value).map(([key, member]) => [key, replaced(member, secrets)] as const)
  return members.every(([key, member]) => member === value[key]) ? value : Object.fromEntries(members)
}
