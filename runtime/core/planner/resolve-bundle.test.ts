import test from 'ava'
import * as fc from 'fast-check'
import { decodeCanonical } from '../../../actors/domain/canonical/decode-cbor.ts'
import { digestOf, digestOfBytes } from '../../../actors/domain/canonical/digest.ts'
import { isKonorError } from '../../../actors/domain/errors/konor-error.ts'
import { diffEntries, layerEntries, resolveBundle, valuesOf } from './resolve-bundle.ts'
import { renderDiff } from './render-diff.test.kit.ts'

const keyArb = fc.constantFrom('a', 'b', 'c', 'rate-limit', '__proto__', 'constructor')
const entriesArb = fc.dictionary(
  keyArb,
  fc.oneof(fc.integer(), fc.string({ unit: 'grapheme' }), fc.constant(null)),
)
const layersArb = fc
  .array(entriesArb, { maxLength: 5 })
  .map(all => all.map((entries, index) => ({ path: `/set-${index}`, entries })))

function sorted<T>(entries: Iterable<readonly [string, T]>): (readonly [string, T])[] {
  return [...entries].sort(([a], [b]) => (a < b ? -1 : 1))
}

test("a bundle is the canonical map of each key's value in the last layer that has it", async t => {
  await fc.assert(
    fc.property(layersArb, layers => {
      const bundle = resolveBundle('web', layers)
      const expected = new Map(layers.flatMap(({ entries }) => Object.entries(entries)))
      const decoded = decodeCanonical(bundle.bytes) as Record<string, unknown>
      t.deepEqual(sorted(Object.entries(decoded)), sorted(expected))
      t.is(bundle.digest, digestOfBytes(bundle.bytes))
      t.is(bundle.keys, expected.size)
      t.deepEqual(valuesOf(layerEntries(layers)), Object.fromEntries(expected))
    }),
  )
})

test('applying a diff yields the target, and the reverse diff has the same keys', async t => {
  await fc.assert(
    fc.property(layersArb, layersArb, (before, after) => {
      const from = layerEntries(before)
      const to = layerEntries(after)
      const patched = new Map([...from].map(([key, { value }]) => [key, value]))
      for (const { key, op, after: value } of diffEntries(from, to)) {
        t.is(op === 'removed', value === undefined)
        if (value === undefined) patched.delete(key)
        else patched.set(key, value)
      }
      t.deepEqual(sorted(patched), sorted([...to].map(([key, { value }]) => [key, value] as const)))
      t.deepEqual(
        diffEntries(to, from).map(({ key }) => key),
        diffEntries(from, to).map(({ key }) => key),
      )
    }),
  )
})

test('reordering the members of a map counts as a change', t => {
  const before = layerEntries([{ path: '/a', entries: { k: { x: [1, { y: 2 }], z: null } } }])
  const after = layerEntries([{ path: '/b', entries: { k: { z: null, x: [1, { y: 2 }] } } }])
  t.deepEqual(
    diffEntries(before, after).map(({ key, op }) => `${op} ${key}`),
    ['changed k'],
  )
  t.deepEqual(diffEntries(before, before), [])
})

test('a rendered diff shows secrets by reference and truncates long values', t => {
  const before = layerEntries([{ path: '/a', entries: { gone: 'x', token: 'plain' } }])
  const after = layerEntries([
    { path: '/b', entries: { text: 'y'.repeat(500), token: { $secret: 'vault://kv#a' } } },
  ])
  t.deepEqual(renderDiff(diffEntries(before, after)), [
    '- gone: "x"',
    `+ text: "${'y'.repeat(119)}… (502 characters)  (/b)`,
    '~ token: "plain" → secret vault://kv#a  (/b)',
  ])
})

test('accepts a bundle exactly at the key and size limits and rejects a larger one', t => {
  const keys = (count: number) => Object.fromEntries(Array.from({ length: count }, (_, n) => [`k${n}`, n]))
  t.is(resolveBundle('web', [{ path: '/a', entries: keys(10_000) }]).keys, 10_000)
  const tooMany = t.throws(() => resolveBundle('web', [{ path: '/a', entries: keys(10_001) }]))
  t.true(isKonorError(tooMany, 'KONOR_BUNDLE_KEYS'))
  // Overhead of a one-entry map: 1 byte for the map head, 2 for the key and 5 for the string head.
  const fits = 16 * 1024 * 1024 - 8
  t.is(resolveBundle('web', [{ path: '/a', entries: { k: 'x'.repeat(fits) } }]).sizeBytes, fits + 8)
  const tooLarge = t.throws(() =>
    resolveBundle('web', [{ path: '/a', entries: { k: 'x'.repeat(fits + 1) } }]),
  )
  t.true(isKonorError(tooLarge, 'KONOR_BUNDLE_BYTES'))
  // Overridden values do not count.
  const layers = Array.from({ length: 5 }, (_, n) => ({
    path: `/${n}`,
    entries: { k: 'x'.repeat(fits - n) },
  }))
  t.is(resolveBundle('web', layers).digest, digestOf({ k: 'x'.repeat(fits - 4) }))
})

test('a deep merge combines maps, and replaces lists and marker maps', t => {
  const flag = { $flag: { state: 'ENABLED', variants: { on: true } } }
  const below = { db: { host: 'a', pool: { min: 1, max: 2 }, tags: [1, 2] }, flag, secret: { plain: 1 } }
  const above = {
    db: { pool: { max: 9 }, tags: [3] },
    flag: { $flag: {} },
    secret: { $secret: 'vault://a/b#c' },
  }
  const layers = [below, above].map((entries, index) => ({ path: `/${index}`, entries, isDeep: true }))
  const merged = { ...above, db: { host: 'a', pool: { min: 1, max: 9 }, tags: [3] } }
  t.is(resolveBundle('g', layers).digest, resolveBundle('g', [{ path: '/all', entries: merged }]).digest)
})
