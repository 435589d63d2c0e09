import test from 'ava'
import * as fc from 'fast-check'
import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import { digestOfBytes } from '../../../actors/domain/canonical/digest.ts'
import { encodeCanonical } from '../../../actors/domain/canonical/encode-canonical.ts'
import { DELTA_CHAIN_MAX, DELTAS_RETAINED_MAX, encodeSteps, ReceivedDeltas } from './bundle-delta.ts'

const RUNS = process.env['KONOR_TEST'] === 'full' ? 3_000 : 100
const BALLAST = 'x'.repeat(4_000)

const key = fc.oneof(fc.constantFrom('a', 'b', 'é', '__proto__'), fc.string({ maxLength: 30 }))
const value = fc.oneof(fc.boolean(), fc.integer(), fc.string(), fc.array(fc.nat(), { maxLength: 3 }))
/** An undefined value removes its key. */
const edits = fc.array(fc.tuple(key, fc.option(value, { nil: undefined })), { maxLength: 12 })

function deltaOf(base: Uint8Array, target: Uint8Array) {
  const steps = encodeSteps(base, target)
  if (steps === undefined) throw new Error('a small edit has no delta')
  return { base: digestOfBytes(base), target: digestOfBytes(target), steps }
}

test('any sequence of deltas gives the bytes of the full bundle, also if revisions are skipped', async t => {
  const revisions = fc.array(fc.record({ edits, isSkipped: fc.boolean() }), { maxLength: 20 })
  const law = fc.property(revisions, async all => {
    const entries = new Map<string, CborValue>([['the ballast that no edit can touch', BALLAST]])
    const received = new ReceivedDeltas()
    let full = encodeCanonical(Object.fromEntries(entries))
    let [held, behind] = [full, 0]
    for (const revision of all) {
      for (const [name, next] of revision.edits)
        if (next === undefined) entries.delete(name)
        else entries.set(name, next)
      const before = full
      full = encodeCanonical(Object.fromEntries(entries))
      if (Buffer.compare(before, full) === 0) continue
      received.add([deltaOf(before, full)])
      if (++behind < DELTA_CHAIN_MAX && revision.isSkipped) continue
      const base = held
      const readBase = async (digest: string) => (digest === digestOfBytes(base) ? base : undefined)
      // An agent that returns to the bundle that it holds needs no delta.
      const target = digestOfBytes(full)
      const built = (await readBase(target)) ?? (await received.rebuild(target, readBase))
      // A return to a skipped bundle replaces its delta, and the agent then fetches the bundle.
      if (built === undefined) t.true(behind > 2)
      else t.is(Buffer.compare(built, full), 0)
      ;[held, behind] = [built ?? full, 0]
    }
  })
  await t.notThrowsAsync(fc.assert(law, { numRuns: RUNS, seed: 1 }))
})

test('a cycle of deltas without a base ends, and old deltas are evicted', async t => {
  const bundle = (n: number) => encodeCanonical({ ballast: BALLAST, n })
  const received = new ReceivedDeltas()
  received.add([deltaOf(bundle(0), bundle(1)), deltaOf(bundle(1), bundle(0))])
  t.is(await received.rebuild(digestOfBytes(bundle(1)), async () => undefined), undefined)
  for (let n = 2; n < DELTAS_RETAINED_MAX + 2; n++) received.add([deltaOf(bundle(0), bundle(n))])
  t.is(await received.rebuild(digestOfBytes(bundle(1)), async () => bundle(0)), undefined)
  t.truthy(await received.rebuild(digestOfBytes(bundle(2)), async () => bundle(0)))
})

test('a delta is dropped if it exceeds the limit or half of its bundle', t => {
  const steps = (ballast: number, changed: number) =>
    encodeSteps(
      encodeCanonical({ ballast: 'x'.repeat(ballast) }),
      encodeCanonical({ ballast: 'x'.repeat(ballast), changed: 'y'.repeat(changed) }),
    )
  t.truthy(steps(100_000, 16_000))
  t.is(steps(100_000, 17_000), undefined)
  t.is(steps(1_000, 1_100), undefined)
})
