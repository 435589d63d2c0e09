import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import { playScenario, formatScenario } from './play-scenario.ts'
import { planOf } from './scenario.ts'
import { SCENARIOS } from './scenarios.ts'

/** Golden traces. After an intended change, run with `KONOR_ACCEPT=1` and review the diff. */
const FOLDER = join('simulations', 'scenarios', 'golden')

for (const scenario of SCENARIOS) {
  test.serial(`${scenario.name}: ${scenario.shows}`, async t => {
    const result = await playScenario(scenario)
    const { faults } = planOf(scenario)
    t.deepEqual(result.violations, [])
    t.true(result.commits > 0)
    t.is(
      [...result.struck.values()].reduce((sum, times) => sum + times, 0),
      faults.length,
      'a fault was never injected',
    )
    const text = formatScenario(scenario, result)
    const path = join(FOLDER, `${scenario.name}.txt`)
    if (process.env['KONOR_ACCEPT'] === '1') writeFileSync(path, text)
    t.true(existsSync(path), `${path} is missing`)
    t.is(text, readFileSync(path, 'utf8'))
  })
}

test.serial('golden files and scenarios match one to one, and scenario names are unique', t => {
  const names = SCENARIOS.map(({ name }) => `${name}.txt`)
  t.deepEqual(readdirSync(FOLDER).toSorted(), names.toSorted())
})
