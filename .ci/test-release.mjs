// Runs an earlier release's end-to-end and SDK tests, unchanged, against this checkout's programs and libraries.
// It also tests the upgrade of a running cluster of that release, and the downgrade to it.
// Arguments after the commit select runs, as in `.ci/test-full.mjs`.
//
//   source .ci/tools.sh && npm run build && node .ci/test-release.mjs COMMIT [--resume] [--failed] [PREFIX…]
import { execFileSync } from 'node:child_process'
import { cpSync, readdirSync, rmSync } from 'node:fs'
import { join, relative, resolve } from 'node:path'
import { buildRelease } from './build-release.mjs'
import { PACKAGES_FOLDER, runQueue } from './run-queue.mjs'
import { openRunRecord } from './run-record.mjs'
import { longCommand } from './test-commands.mjs'
import { testFiles } from './test-files.mjs'

/** The release's tests of public behavior, relative to `build`. Each pattern must match a file. */
const PUBLIC = [
  /^simulations\/end-to-end\//,
  /^agent\/(conformance|go|openfeature|python|sdk)\//,
  /^runtime\/(client|go)\//,
  /^runtime\/cli\/(end-to-end|.*\.long)\.test/,
]

/** This checkout provides these folders and files, except for the paths that match `OF_RELEASE`. */
const LIBRARIES = ['agent/go', 'agent/java', 'agent/python', 'runtime/go']
const PROGRAMS = [
  'build',
  '.ci',
  'docs/install',
  'docs/reference/openapi.json',
  'package.json',
  'package-lock.json',
]
/** Images, packages and the single file are bundled from these, and not from `build`. */
const SOURCES = ['actors', 'agent', 'policies', 'runtime', 'simulations']

/** Tests, their support files, and the programs that a user wrote. */
const OF_RELEASE = [
  /\.test\.|_test\.go$|\/(tests?|testdata|examples)(\/|$)/,
  /^agent\/(go\/internal\/conformance|python\/\w+_client\.py)/,
  /^build\/(docs|simulations\/(browser|crash|end-to-end|kit|tidy))(\/|$)/,
]

const isOfRelease = path => OF_RELEASE.some(pattern => pattern.test(path))

/** A JavaScript module that has moved stays, so that a test which imports it for its set-up still runs. */
function replaceProduct(folder) {
  for (const library of LIBRARIES)
    for (const name of readdirSync(join(folder, library), { recursive: true })) {
      const path = `${library}/${name}`
      if (/\.(go|java|py)$/.test(path) && !isOfRelease(path)) rmSync(join(folder, path))
    }
  const filter = source => {
    const path = relative('.', source)
    return !isOfRelease(path) && !/\/(target|node_modules)$/.test(path)
  }
  for (const path of [...SOURCES, ...PROGRAMS]) cpSync(path, join(folder, path), { recursive: true, filter })
  // The programs need this checkout's versions of the packages, so the tests get those too.
  rmSync(join(folder, 'node_modules'), { recursive: true })
  cpSync('node_modules', join(folder, 'node_modules'), { recursive: true, verbatimSymlinks: true })
}

const [release, ...selection] = process.argv.slice(2)
if (release === undefined) {
  console.error('Usage: npm run test:release -- COMMIT [--resume] [--failed] [PREFIX…]')
  process.exit(2)
}
const record = openRunRecord(resolve('test-release.log'), selection)
const folder = buildRelease(release, 'mixed')

const files = testFiles(join(folder, 'build'))
const unmatched = PUBLIC.filter(pattern => !files.some(file => pattern.test(file)))
if (unmatched.length > 0) {
  console.error(`Found no test of ${release} in ${join(folder, 'build')} for:\n${unmatched.join('\n')}`)
  process.exit(1)
}

const moves = record
  .select([
    { name: 'upgrade', file: 'simulations/end-to-end/running-upgrade', title: 'an upgrade*' },
    { name: 'downgrade', file: 'runtime/cli/second-central', title: 'a downgrade*' },
  ])
  .map(({ name, file, title }) => {
    const main = join(buildRelease(release), 'build/runtime/cli/main.js')
    return {
      name,
      command: longCommand(`${file}.long.test.js`, [`--match=${title}`, '--', main]),
    }
  })
await runQueue(moves, record.onResult)

replaceProduct(folder)
process.chdir(folder)
// The images get this checkout's version, so the release's examples must name that version too.
execFileSync(process.execPath, ['.ci/sync-version.mjs'], { stdio: 'inherit' })

const runs = files
  .filter(file => PUBLIC.some(pattern => pattern.test(file)))
  .map(file => ({ name: file, command: longCommand(file) }))
// The Spring starter ends an inspection after 20 s, so its tests run alone.
const java = { name: 'agent/java', command: ['mvn', '-B', '-q', '-fae', '-f', 'agent/java', 'clean', 'test'] }
// The tests of 0.10.0 find the images through this variable.
process.env.KONOR_TEST_IMAGES = PACKAGES_FOLDER
await runQueue(record.select([{ ...java, isAlone: true }, ...runs]), record.onResult)
const { text, hasPassed } = record.summary()
console.log(text)
process.exitCode = hasPassed ? 0 : 1
