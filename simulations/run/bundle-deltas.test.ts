import test from 'ava'
import { drawPlan } from './run-plan.ts'
import { simulate } from './simulate.ts'
import { optionsOfSeed } from './simulation-options.ts'

const SEEDS = process.env['KONOR_TEST'] === 'full' ? 60 : 2
/** Too large for an inlined bundle, so that every later small change travels as a delta. */
const BALLAST_BYTES = 12_000

for (let seed = 1; seed <= SEEDS; seed++)
  test(`all guarantees hold while changes travel as deltas under the faults of seed ${seed}`, async t => {
    const options = optionsOfSeed(seed)
    const plan = drawPlan(options)
    const paths = new Set(plan.topology.groups.flatMap(({ sets }) => sets.slice(-1)))
    const bulk = { kind: 'bulk', atMs: 0, retryMode: 'retries', sizeBytes: BALLAST_BYTES } as const
    const ballast = [...paths].map((path, at) => ({ ...bulk, id: `ballast${at}`, path }))
    const result = await simulate(options, { ...plan, operations: [...ballast, ...plan.operations] })
    t.deepEqual(result.violations, [])
    t.true(result.struck.size > 0)
    // The fallback would hide a wrong delta. A disk fault may still make a base unreadable.
    const failures = result.traceLines().filter(({ what }) => what.includes('cannot apply a delta'))
    t.deepEqual(
      failures.filter(({ what }) => /BAD_BUNDLE|CBOR_MALFORMED/.test(what)),
      [],
    )
  })
