import test, { type ExecutionContext } from 'ava'
import { findProgram } from '../../simulations/kit/system-program.test.kit.ts'
import { testWithout } from '../../simulations/kit/test-with.test.kit.ts'
import { build } from './client-program.test.kit.ts'
import { LANGUAGES } from './languages.test.kit.ts'
import { playMixedGroup } from './mixed-group.test.kit.ts'
import { PLAYS, type Play } from './plays.test.kit.ts'

/** A client that forgets to end hangs: the message should be this file's, not the suite's. */
const PLAY_TIMEOUT_MS = 60_000
const BUILD_TIMEOUT_MS = 300_000

for (const language of LANGUAGES) {
  const missing = language.needs.filter(program => findProgram(program) === undefined)
  const declare =
    missing.length === 0
      ? (title: string, play: Play) =>
          test(title, async (t: ExecutionContext) => {
            // A compiler on a busy machine takes its time; that is none of the play's.
            t.timeout(BUILD_TIMEOUT_MS)
            await build(language)
            t.timeout(PLAY_TIMEOUT_MS)
            await play(t, language)
          })
      : testWithout(
          `The SDK for ${language.name} is not tested: there is no ${missing.join(' and no ')} here.`,
        )
  for (const [title, play] of Object.entries(PLAYS)) declare(`${language.name}: ${title}`, play)
}

if (process.env['KONOR_TEST'] === 'full')
  test(
    'in a group of all languages, whatever one process does, the others end up with the same values',
    playMixedGroup,
  )
