import { inspect, isDeepStrictEqual } from 'node:util'
import test from 'ava'
import * as fc from 'fast-check'
import type { CborValue } from '../../actors/domain/canonical/cbor-value.ts'
import { decodeCbor } from '../../actors/domain/canonical/decode-cbor.ts'
import { digestOfBytes } from '../../actors/domain/canonical/digest.ts'
import { encodeCanonical } from '../../actors/domain/canonical/encode-canonical.ts'
import { withWrittenOrder } from '../../actors/domain/canonical/written-order.ts'
import { StateContents } from '../socket/state-contents.ts'
import type { Fields } from './agent-connection.ts'
import { bundleInState, type HeldBundle, heldBundleOf } from './held-bundle.ts'
import { changeBetween, emptySnapshot, lazySnapshot, type Snapshot } from './snapshot.ts'

const RUNS = process.env['KONOR_TEST'] === 'full' ? 5_000 : 200
/** With these entries, edits cross the size at which the head of a map grows, and a delta is smaller than a bundle. */
const UNEDITED = Array.from({ length: 20 }, (_, at) => [`k${at}`, [at, 'x'.repeat(40)]] as const)

const key = fc.constantFrom('a', 'k1x', 'ü', '7', '10', '__proto__', 'constructor', 'a-much-longer-key')
const table = fc.shuffledSubarray(['x', 'y', '__proto__'], { minLength: 2 })
const value = fc.oneof(
  fc.constantFrom<CborValue | undefined>(undefined, null, 1, 'text'),
  table.map(keys => Object.fromEntries(keys.map(one => [one, 1]))),
  table.map(keys => [Object.fromEntries(keys.map(one => [one, { z: 1, a: 2 }]))]),
)
const revisions = fc.array(fc.array(fc.tuple(key, value), { maxLength: 4 }), { maxLength: 12 })

function snapshotOf({ values }: HeldBundle): Snapshot {
  return lazySnapshot(emptySnapshot('g'), values)
}

function changesBetween(previous: HeldBundle, next: HeldBundle): string {
  return JSON.stringify(changeBetween(snapshotOf(previous), snapshotOf(next)).changes)
}

test('any sequence of deltas gives the same bytes, values and changes as the full bundles', async t => {
  let deltas = 0
  await fc.assert(
    fc.property(revisions, fc.nat(12), (all, readAt) => {
      const contents = new StateContents()
      contents.useDeltas('g', undefined)
      const entries = new Map<string, CborValue>(UNEDITED)
      let last: { held: HeldBundle; full: HeldBundle } | undefined
      const history: { held: HeldBundle; full: HeldBundle }[] = []
      for (const edits of all) {
        for (const [name, next] of edits)
          if (next === undefined) entries.delete(name)
          else entries.set(name, next)
        const bundle = encodeCanonical(withWrittenOrder(Object.fromEntries(entries)))
        const digest = digestOfBytes(bundle)
        const state = { revision: 1, activation: 1, digest, sizeBytes: bundle.length, stale: false }
        const sent = decodeCbor(
          contents.append(encodeCanonical({ digest }), 'g', { state, bundle }),
        ) as Fields
        const held = bundleInState(sent, last?.held)
        if (held === undefined) return t.fail('the client had to fetch the bundle')
        const full = heldBundleOf(bundle, digest)
        t.is(Buffer.compare(held.bytes, bundle), 0)
        if (history.push({ held, full }) === readAt) held.values.merged()
        if (last !== undefined) t.is(changesBetween(last.held, held), changesBetween(last.full, full))
        if ('delta' in sent) {
          deltas++
          for (const name of entries.keys())
            if (!edits.some(([edited]) => edited === name))
              t.is(held.values.get(name), last?.held.values.get(name))
        }
        last = { held, full }
      }
      // Later deltas must not have changed an earlier snapshot.
      for (const { held, full } of history) {
        const [lazy, plain] = [snapshotOf(held), { ...snapshotOf(full) }]
        t.is(inspect(lazy), inspect(plain))
        t.is(JSON.stringify(lazy), JSON.stringify(plain))
        t.true(isDeepStrictEqual(lazy, plain))
        t.true([lazy, lazy.values, ...Object.values(lazy.values)].every(one => Object.isFrozen(one)))
      }
    }),
    { numRuns: RUNS, seed: 1 },
  )
  t.true(deltas > RUNS)
})
