// Turns a verification log into a summary line, `N passed, N failed[, N skipped]`, and an exit code.
//
//   node .ci/closing-line.mjs LOG STATUS [UNREACHED]
//
// UNREACHED is the number of runs that the deadline left out. Each counts as one skipped test.
//
// This is plain JavaScript so that it works when compilation fails. AVA prints the number of passed tests only if none
// failed, so otherwise this script counts the check marks. A log without an AVA summary (formatting, lint or types
// failed first) counts as one failure. So does a nonzero exit after all tests passed.
import { readFileSync } from 'node:fs'
import { stripVTControlCharacters } from 'node:util'
import { describeFailures } from './describe-failures.mjs'

const [logFile, statusText, unreached = '0'] = process.argv.slice(2)
const status = Number(statusText)
const lines = stripVTControlCharacters(readFileSync(logFile, 'utf8')).split('\n')

/** Sums the counts of all matching summary lines, such as `12 tests passed` or `1 uncaught exception`. */
function count(pattern) {
  return lines.reduce((sum, line) => sum + Number(pattern.exec(line)?.[1] ?? 0), 0)
}

// A test file that exits early leaves tests "remaining", which AVA's summary does not count.
const abandoned = count(/^\s*✘ (\d+) tests? remaining in /)
const failed =
  abandoned +
  count(
    /^\s*(\d+) (?:tests? failed|hooks? failed|known failures?|unhandled rejections?|uncaught exceptions?|tests? timed out|tests? remained pending[^,]*)/,
  )
const summarized = count(/^\s*(\d+) tests? passed\b/)
const passed = summarized || lines.filter(line => /^\s*✔ /.test(line)).length
const skipped = count(/^\s*(\d+) tests? (?:skipped|todo)\b/)

const endedBadly = status !== 0 || passed === 0
const failures = failed === 0 && endedBadly ? 1 : failed
// CI can install every required program, so a skipped test there is a failure.
const skipForbidden = skipped > 0 && process.env.CI === 'true'
if (skipForbidden) console.log('Tests were skipped although CI=true: install what the log names as missing.')
// Many CI services show only the end of a log, and a failure of an early tier is thousands of lines above it.
const failedTests = describeFailures(lines)
if (failedTests.length > 0) console.log(['Failures:', ...failedTests.slice(0, 50)].join('\n'))
const notRun = skipped + Number(unreached)
console.log(`${passed} passed, ${failures} failed${notRun > 0 ? `, ${notRun} skipped` : ''}`)
process.exitCode = failures > 0 || skipForbidden ? status || 1 : 0
