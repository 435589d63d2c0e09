import test from 'ava'
import { ReceivedDeltas } from '../../runtime/network/links/bundle-delta.ts'
import { digestOfBytes } from '../../actors/domain/canonical/digest.ts'
import { drawPlan } from './run-plan.ts'
import { simulate } from './simulate.ts'
import { optionsOfSeed } from './simulation-options.ts'

const SEEDS = process.env['KONOR_TEST'] === 'full' ? 60 : 2
/** Every change writes this filler. The bundle is then too large to be inlined, and its changes are small. */
const FILLER_BYTES = 12_000

test.serial('all guarantees hold while changes travel as deltas under crashes and partitions', async t => {
  // The fallback would hide a missing or wrong delta, so record each result.
  const results: boolean[] = []
  const rebuild = Reflect.get(ReceivedDeltas.prototype, 'rebuild')
  t.teardown(() => void (ReceivedDeltas.prototype.rebuild = rebuild))
  ReceivedDeltas.prototype.rebuild = async function (this: ReceivedDeltas, target, readBase) {
    const bytes = await rebuild.call(this, target, readBase)
    if (bytes !== undefined) results.push(digestOfBytes(bytes) === target)
    return bytes
  }
  for (let seed = 1; seed <= SEEDS; seed++) {
    const options = optionsOfSeed(seed, {
      nodes: 3,
      groups: 1,
      policies: ['eventual'],
      processes: 0,
      centrals: 1,
      lost: 0,
      stormMs: 20_000,
      faults: ['crash', 'crash-at', 'power', 'power-at', 'partition', 'cut-link', 'bit-rot'],
      faultCount: 5,
      deeds: ['change', 'rollback'],
      deedCount: 16,
      contentionCount: 0,
      correctionCount: 0,
      releaseCount: 0,
    })
    const plan = drawPlan(options)
    const operations = plan.operations.map(one =>
      one.kind === 'change' ? { ...one, sizeBytes: FILLER_BYTES } : one,
    )
    const { violations, struck } = await simulate(options, { ...plan, operations })
    t.deepEqual(violations, [], `seed ${seed}`)
    t.true(struck.size > 0)
  }
  t.log(`${results.length} bundles were built from deltas`)
  t.true(results.length >= 5 * SEEDS)
  t.false(results.includes(false))
})
