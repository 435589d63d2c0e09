import test from 'ava'
import { runCompany } from './run-company.ts'

/** One rollback holds up both merges. `docs/reference/simulator.md` has the causes. */
const ROLLED_BACK = ['1: banner="good" needed a person', '1: search="good" needed a person']
const KNOWN_MISSES: Readonly<Record<number, readonly string[]>> = {
  7: ROLLED_BACK,
  9: ROLLED_BACK,
  10: ROLLED_BACK,
  20: ROLLED_BACK,
}

/** In this seed, an undo drops a stopped value, which only a request can deliver again. */
const REDELIVERY_SEED = 5030

for (const seed of [...Array.from({ length: 23 }, (_, index) => index + 1), REDELIVERY_SEED])
  test.serial(`seed ${seed}: the company meets each promise, except for a known miss`, async t => {
    const { trials } = await runCompany(seed)
    const failures = trials.flatMap(({ promise, failure }) => (failure ? `${promise}: ${failure}` : []))
    t.deepEqual(
      failures.map(text => text.split(':', 2).join(':')).sort(),
      KNOWN_MISSES[seed] ?? [],
      failures.join('\n'),
    )
    t.is(new Set(trials.map(({ promise }) => promise)).size, 5)
  })
