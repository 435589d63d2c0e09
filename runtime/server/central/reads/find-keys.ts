import type { CborValue } from '../../../../actors/domain/canonical/cbor-value.ts'
import type { FoundKeys, FoundView } from '../../../core/contract/overview-views.ts'
import { contextOf } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { SCAN_LENGTH_MAX, isLikelySecret } from '../../../core/manifest/detect-secrets.ts'
import { SEALED_KEY } from '../../../lib/sealing/sealed-value.ts'
import { DECODED_BYTES_MAX, type DecodedBlobs } from './decoded-blobs.ts'

/** Limits of one search. The data fits in the blob cache, so the next keystroke reloads nothing. */
const SETS_MAX = 20_000
const SIZE_BYTES_MAX = DECODED_BYTES_MAX / 4
/** Length of the value excerpt around a match. */
const EXCERPT_LENGTH_MAX = 80

interface KeySearch {
  /** Lower case. Each word must match the path, key or value, and at least one must match the key or value. */
  readonly words: readonly string[]
  readonly limit: number
  readonly keep: (path: string) => boolean
}

/**
 * Searches the keys of declared ConfigSets, with name matches first. Sealed or secret-looking values are neither
 * searched nor returned, because a match would leak their content.
 */
export async function findKeys(
  view: StateView,
  blobs: Pick<DecodedBlobs, 'get'>,
  { words, limit, keep }: KeySearch,
): Promise<FoundKeys> {
  const sets = view
    .list('configset')
    .map(record => contextOf(record))
    .filter(({ head, path }) => !head.deleted && keep(path))
  const whole: FoundView[] = []
  const byName: FoundView[] = []
  const byValue: FoundView[] = []
  let count = 0
  let searched = 0
  let sizeBytes = 0
  for (const { path, head } of sets.slice(0, SETS_MAX)) {
    if (sizeBytes + head.sizeBytes > SIZE_BYTES_MAX) continue
    sizeBytes += head.sizeBytes
    searched++
    const beyondPath = words.filter(word => !path.toLowerCase().includes(word))
    for (const [key, value] of Object.entries(await blobs.get(head.digest))) {
      const name = key.toLowerCase()
      const inValue = beyondPath.filter(word => !name.includes(word))
      const isNamed = inValue.length === 0 && words.some(word => name.includes(word))
      if (!isNamed && !holds(key, value, inValue)) continue
      count++
      const found = words.includes(name) ? whole : isNamed ? byName : byValue
      if (found.length < limit)
        found.push({ kind: 'key', name: key, path, ...excerptOf(key, value, inValue[0]) })
    }
  }
  return {
    items: [...whole, ...byName, ...byValue].slice(0, limit),
    count,
    unsearched: sets.length - searched,
  }
}

function holds(key: string, value: CborValue, words: readonly string[]): boolean {
  if (words.length === 0) return false
  const text = searchableText(value).toLowerCase()
  return words.every(word => text.includes(word)) && !isSecret(key, value)
}

function excerptOf(key: string, value: CborValue, word = ''): Pick<FoundView, 'detail'> {
  if (isSecret(key, value)) return {}
  const text = searchableText(value)
  const found = text.length <= EXCERPT_LENGTH_MAX ? 0 : text.toLowerCase().indexOf(word)
  const from = Math.max(0, found - EXCERPT_LENGTH_MAX / 4)
  const to = from + EXCERPT_LENGTH_MAX
  return {
    detail: `${from > 0 ? '…' : ''}${text.slice(from, to).toWellFormed()}${to < text.length ? '…' : ''}`,
  }
}

/** A value that is too long to scan is treated as secret. */
function isSecret(key: string, value: CborValue): boolean {
  const text = searchableText(value)
  return text.length > SCAN_LENGTH_MAX || text.includes(SEALED_KEY) || isLikelySecret(key, value)
}

function searchableText(value: CborValue): string {
  return typeof value === 'string' ? value : JSON.stringify(value)
}
