import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import { findProjectRoot } from '../tidy/project-files.ts'
import { PLANTED_BUGS } from './planted-bugs.ts'
import { firstFailureOf } from './run-test-file.ts'

const ROOT = findProjectRoot()
const PLANT = new URL('plant.js', import.meta.url).href
/** Limits how long a hung test can run. A timeout is no detection. */
const TIMEOUT_MS = 15 * 60_000

/** One bug per detecting test file, or all bugs with `KONOR_TEST=full`. */
const PLANTED =
  process.env['KONOR_TEST'] === 'full'
    ? PLANTED_BUGS
    : [...new Map(PLANTED_BUGS.toReversed().map(bug => [bug.detectedBy, bug])).values()]

// Run serially, because each run saturates a core.
for (const { name, consequence, file, before, detectedBy, title = '*' } of PLANTED)
  test.serial(`${name}: ${consequence}`, async t => {
    const places = readFileSync(join(ROOT, 'build', `${file}.js`), 'utf8').split(before).length - 1
    t.is(places, 1, `${file} has changed: update the planted bug, or replace it`)
    const env = { KONOR_PLANTED_BUG: name, NODE_OPTIONS: `--import ${PLANT}` }
    const run = { title, env, timeoutMs: TIMEOUT_MS }
    const failure = await firstFailureOf(ROOT, `build/${detectedBy}.test.js`, run)
    t.log(failure ?? 'nothing failed')
    t.truthy(failure, `${detectedBy} does not detect the fault`)
  })
