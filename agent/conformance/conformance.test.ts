import test, { type ExecutionContext } from 'ava'
import { findProgram } from '../../simulations/kit/system-program.test.kit.ts'
import { testWithout } from '../../simulations/kit/test-with.test.kit.ts'
import { build } from './client-program.test.kit.ts'
import { followsKonorDev } from './dev-scenario.test.kit.ts'
import { timesSuccesses } from './duration-scenario.test.kit.ts'
import { LANGUAGES } from './languages.test.kit.ts'
import { runMixedGroup } from './mixed-group.test.kit.ts'
import { namesRestartKeys } from './restart-scenario.test.kit.ts'
import { CONFORMANCE_SCENARIOS, type ConformanceScenario } from './scenarios.test.kit.ts'

/** A client that fails to exit hangs. This timeout gives a clearer message than the suite's. */
const SCENARIO_TIMEOUT_MS = 60_000
const BUILD_TIMEOUT_MS = 300_000

for (const language of LANGUAGES) {
  const missing = language.needs.filter(program => findProgram(program) === undefined)
  const declare =
    missing.length === 0
      ? (title: string, play: ConformanceScenario) =>
          test(title, async (t: ExecutionContext) => {
            // Compiling can be slow on a busy machine, so it has its own timeout.
            t.timeout(BUILD_TIMEOUT_MS)
            await build(language)
            t.timeout(SCENARIO_TIMEOUT_MS)
            await play(t, language)
          })
      : testWithout(
          `The SDK for ${language.name} is not tested: there is no ${missing.join(' and no ')} here.`,
        )
  for (const [title, play] of Object.entries(CONFORMANCE_SCENARIOS))
    declare(`${language.name}: ${title}`, play)
  declare(`${language.name}: follows the manifests of konor dev`, followsKonorDev)
  declare(`${language.name}: names the keys that need a restart`, namesRestartKeys)
  declare(`${language.name}: times its successes only while the agent asks for that`, timesSuccesses)
}

if (process.env['KONOR_TEST'] === 'full')
  test(
    'in a mixed-language group, all processes converge on the same values whatever one of them does',
    runMixedGroup,
  )
