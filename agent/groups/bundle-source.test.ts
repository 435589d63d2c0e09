import test from 'ava'
import * as fc from 'fast-check'
import type { CborValue } from '../../actors/domain/canonical/cbor-value.ts'
import { decodeCbor } from '../../actors/domain/canonical/decode-cbor.ts'
import { digestOfBytes } from '../../actors/domain/canonical/digest.ts'
import { encodeCanonical } from '../../actors/domain/canonical/encode-canonical.ts'
import { withWrittenOrder } from '../../actors/domain/canonical/written-order.ts'
import { noFaults } from '../../runtime/lib/ports/fault-points.ts'
import { silentLogger } from '../../runtime/lib/ports/logger.ts'
import { nodeClock } from '../../runtime/lib/ports/node/node-clock.ts'
import { sealValue, type ValueKey, valueKeyOf } from '../../runtime/lib/sealing/value-key.ts'
import type { AgentStore } from '../store/agent-store.ts'
import { emptyRecord } from '../store/group-record.ts'
import { emptyNodeState, type NodeState, withRecord } from '../store/node-state.ts'
import { createBundleSource, withDecryption, decryptedForm } from './bundle-source.ts'

const KEY = valueKeyOf(new Uint8Array(32), '/shop')
const BUNDLE = encodeCanonical({ limit: 1, password: sealValue(KEY, 'password', 'of the shop') as CborValue })
const GENERATION = { revision: 1, digest: digestOfBytes(BUNDLE), sizeBytes: BUNDLE.length }

function setup(bundle = BUNDLE) {
  let state: NodeState = emptyNodeState
  const given: { keys: ValueKey[] | undefined; asked: number } = { keys: [KEY], asked: 0 }
  const store = {
    get state() {
      return state
    },
    update: async (change: (state: NodeState) => NodeState) => void (state = change(state)),
  } as unknown as AgentStore
  const source = { obtain: async () => bundle, collect: async () => {}, stop: async () => {} }
  const askValueKeys = async () => {
    given.asked++
    return given.keys
  }
  return {
    given,
    store,
    bundles: withDecryption(source, { store, requestValueKeys: askValueKeys, logger: silentLogger }),
  }
}

test('a bundle is decrypted with persisted keys and reports its new digest and size', async t => {
  const { given, bundles } = setup()
  const bytes = await bundles.obtain('shop', GENERATION, false)
  if (!(bytes instanceof Uint8Array)) return t.fail(bytes.reason)
  t.deepEqual(decodeCbor(bytes), { limit: 1, password: 'of the shop' })
  t.like(decryptedForm(bytes), { digest: digestOfBytes(bytes), sizeBytes: bytes.length })
  given.keys = []
  t.true((await bundles.obtain('shop', GENERATION, true)) instanceof Uint8Array, 'without central, too')
  t.is(given.asked, 1)
})

test('a decrypted bundle has the bytes of the same bundle without sealing', async t => {
  const value = fc.constantFrom<CborValue>(1, 'a $sealed text', { b: 1, a: 2 }, [{ z: 1, y: { d: 1, c: 2 } }])
  const key = fc.constantFrom('a', 'b', 'long key', 'not $sealed', '__proto__')
  const rows = fc.uniqueArray(fc.tuple(key, value, fc.boolean()), { selector: ([name]) => name })
  const law = fc.property(rows, async all => {
    const bundleOf = (seals: boolean) => {
      const entries = all.map(([name, one, isSecret]) => [
        name,
        seals && isSecret ? sealValue(KEY, name, one) : one,
      ])
      return encodeCanonical(withWrittenOrder(Object.fromEntries(entries)))
    }
    const bytes = await setup(bundleOf(true)).bundles.obtain('shop', GENERATION, false)
    return bytes instanceof Uint8Array && Buffer.compare(bytes, bundleOf(false)) === 0
  })
  await t.notThrowsAsync(fc.assert(law, { numRuns: 200, seed: 1 }))
})

test('without a key the bundle is unavailable, and ciphertext is never served as a value', async t => {
  const { given, bundles } = setup()
  given.keys = []
  t.like(await bundles.obtain('shop', GENERATION, false), { kind: 'passing' })
  t.like(await bundles.obtain('shop', GENERATION, true), { kind: 'offline' })
  given.keys = undefined
  t.like(
    await bundles.obtain('shop', GENERATION, false),
    { kind: 'offline' },
    'an unreachable central does not count as a rejection',
  )
})

test('two groups that share a ConfigSet each retain their keys when the node leaves the other', async t => {
  const { store, bundles } = setup()
  for (const group of ['one', 'other']) await bundles.obtain(group, GENERATION, false)
  await store.update(state => withRecord(state, { ...emptyRecord('one'), member: false }))
  t.true((await bundles.obtain('other', GENERATION, true)) instanceof Uint8Array)
  t.like(await bundles.obtain('one', GENERATION, true), { kind: 'offline' })
})

test('concurrent collect calls share one collection, and a call during it starts another', async t => {
  let collections = 0
  let during: Promise<void> | undefined
  const collect = async () => {
    if (++collections === 1) during = source.collect(() => true)
    return []
  }
  const source = createBundleSource({
    store: { collect } as unknown as AgentStore,
    fetchBundle: async () => BUNDLE,
    clock: nodeClock,
    faults: noFaults,
    logger: silentLogger,
  })
  await Promise.all(Array.from({ length: 100 }, () => source.collect(() => true)))
  await during
  t.is(collections, 2)
})
