// Builds after each change of a source file, and then runs tests.
//
//   node .ci/watch.mjs [AVA_ARGUMENT...]
//
// Without arguments, runs the `X.test.ts` of each changed `X.ts`. It polls, because the recursive `fs.watch`
// on Linux watches single files, which many editors replace.
import { execFileSync, spawnSync } from 'node:child_process'
import { existsSync, statSync } from 'node:fs'
import { setTimeout as delay } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'

const POLL_MS = 500
const LIST_SOURCES = [
  'ls-files',
  '-z',
  '--cached',
  '--others',
  '--exclude-standard',
  '*.ts',
  '*.tsx',
  '*.css',
]

process.chdir(fileURLToPath(new URL('..', import.meta.url)))
const avaArguments = process.argv.slice(2)

function modifiedTimes() {
  const files = execFileSync('git', LIST_SOURCES, { encoding: 'utf8' }).split('\0').filter(Boolean)
  return new Map(files.map(file => [file, statSync(file, { throwIfNoEntry: false })?.mtimeMs]))
}

function succeeds(script, ...args) {
  return spawnSync(process.execPath, [script, ...args], { stdio: 'inherit' }).status === 0
}

function testsOf(files) {
  const tests = [...files].map(file => `build/${file.replace(/(\.test)?\.\w+$/, '')}.test.js`)
  return [...new Set(tests)].filter(existsSync)
}

/** The changed files whose tests have not passed yet. */
const untested = new Set()
let known = modifiedTimes()
for (;;) {
  if (succeeds('.ci/build.mjs')) {
    const args = avaArguments.length > 0 ? avaArguments : testsOf(untested)
    if (args.length === 0 || succeeds('node_modules/ava/entrypoints/cli.mjs', ...args)) untested.clear()
  }
  console.log('Waiting for a change. Press Ctrl-C to stop.')
  let changed = []
  while (changed.length === 0) {
    await delay(POLL_MS)
    const now = modifiedTimes()
    changed = [...new Set([...known.keys(), ...now.keys()])].filter(file => known.get(file) !== now.get(file))
    known = now
  }
  for (const file of changed) untested.add(file)
}
