import test from 'ava'
import { digestOf } from '../../../actors/domain/canonical/digest.ts'
import { encodeCanonical } from '../../../actors/domain/canonical/encode-canonical.ts'
import { canonicalForm, DECODED_BYTES_MAX, mapInBlob } from './canonical-entries.ts'

test('the canonical form matches the value and is computed once per object', t => {
  const entries = { 'rate-limit': 100, b: ['x'], a: true }
  const form = canonicalForm(entries)
  t.deepEqual(form, { digest: digestOf(entries), bytes: encodeCanonical(entries) })
  t.is(canonicalForm(entries), form)
  t.deepEqual(canonicalForm({ ...entries, a: false }).digest, digestOf({ ...entries, a: false }))
})

test('a blob is decoded once, and its map reuses the original bytes', t => {
  const bytes = encodeCanonical({ a: 1, b: { c: null } })
  const map = mapInBlob(bytes)
  t.deepEqual(map, { a: 1, b: { c: null } })
  t.is(mapInBlob(bytes), map)
  t.is(canonicalForm(map).bytes, bytes)
  t.is(canonicalForm(map).digest, digestOf(map))
  t.not(mapInBlob(Uint8Array.from(bytes)), map, "another blob's content is checked, regardless of its name")
})

test('evicts the least recently used blobs past the size limit', t => {
  const blob = (key: string) => encodeCanonical({ [key]: 'x'.repeat(DECODED_BYTES_MAX / 4) })
  const first = blob('first')
  const second = blob('second')
  const firstMap = mapInBlob(first)
  const secondMap = mapInBlob(second)
  mapInBlob(blob('third'))
  t.is(mapInBlob(first), firstMap)
  mapInBlob(blob('fourth'))
  t.is(mapInBlob(first), firstMap)
  t.not(mapInBlob(second), secondMap)
})
