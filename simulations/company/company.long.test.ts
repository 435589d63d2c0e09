import test from 'ava'
import { runCompany } from './run-company.ts'

/** The promise that each seed misses. `docs/reference/simulator.md` lists the causes. */
const KNOWN_MISSES: Readonly<Record<number, number>> = { 10: 1, 15: 2, 20: 1 }

for (let seed = 1; seed <= 20; seed++)
  test.serial(`seed ${seed}: the company meets each promise, except for a known miss`, async t => {
    const { trials } = await runCompany(seed)
    t.deepEqual(
      trials.filter(({ failure, promise }) => failure !== undefined && promise !== KNOWN_MISSES[seed]),
      [],
    )
    t.is(new Set(trials.map(({ promise }) => promise)).size, 5)
  })
