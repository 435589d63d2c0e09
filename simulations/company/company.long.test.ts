import test from 'ava'
import { runCompany } from './run-company.ts'

/** One rollback holds up both merges. `docs/reference/simulator.md` has the cause. */
const ROLLED_BACK = ['1: banner="good" needed a person', '1: search="good" needed a person']
const KNOWN_MISSES: Readonly<Record<number, readonly string[]>> = { 10: ROLLED_BACK, 20: ROLLED_BACK }

for (let seed = 1; seed <= 20; seed++)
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
