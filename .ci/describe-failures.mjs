// Extracts each failure's location and error from the output of AVA's default reporter.
import { sep } from 'node:path'
import { pathToFileURL } from 'node:url'

const MESSAGE_LINES_MAX = 3
const LINE_LENGTH_MAX = 200

const FAILED = /^\s*✘ /
/** AVA prints these errors at once. Those of failed tests follow at the end of the run, between two rules. */
const UNCAUGHT = /^ {2}(?:Uncaught exception|Unhandled rejection) in /
const RULE = '  ─'
const FRAME = /^\s+(?:at|›) .*:\d+:\d+\)?$/
const LOCATION = /([^\s(]+:\d+):\d+\)?$/
const EXCERPT = /^\s+(?:\d+:(?: |$)|\S+\.\w+:\d+$)/
const THROWN = /^ {2}(?:Rejected promise returned by test|Error thrown in test)/

/**
 * Returns one entry per failure: AVA's line, and a second line with the details if the log has them.
 *
 * @param {readonly string[]} lines the log, without colors
 * @returns {string[]}
 */
export function describeFailures(lines) {
  return lines.flatMap((line, at) => {
    if (!FAILED.test(line) && !UNCAUGHT.test(line)) return []
    const after = lines.slice(at + 1)
    const report = UNCAUGHT.test(line) ? uncaughtReport(after) : reportOf(line, after)
    const details = [locationIn(report), messageIn(report)].filter(Boolean).join(': ')
    return details === '' ? line : `${line}\n      ${details}`
  })
}

function before(lines, isEnd) {
  const end = lines.findIndex(isEnd)
  return end < 0 ? lines : lines.slice(0, end)
}

function uncaughtReport(after) {
  return before(after, line => line === RULE || UNCAUGHT.test(line) || /^\s*[✔✘] /.test(line))
}

/** Returns a failed test's report. Reports start with their title, and three empty lines separate them. */
function reportOf(failed, after) {
  const [, summary] = /✘ \[fail\]: (.*)/.exec(failed) ?? []
  if (summary === undefined || !after.includes(RULE)) return []
  const reports = before(after.slice(after.indexOf(RULE) + 1), line => line === RULE)
    .join('\n')
    .split(/\n{4,}/)
    .map(report => report.trim().split('\n'))
  // The summary is the title and then the message, so the title of another test can be its prefix.
  const [found = []] = reports
    .filter(([title]) => `${summary} `.startsWith(`${title} `))
    .toSorted(([a], [b]) => b.length - a.length)
  return found.slice(1)
}

/** Returns the first file and line that belong to the project. */
function locationIn(report) {
  const frame = report.find(line => FRAME.test(line) && !/node_modules|node:/.test(line))
  return LOCATION.exec(frame ?? '')?.[1]
    .replace(`${pathToFileURL(process.cwd()).href}/`, '')
    .replace(`${process.cwd()}${sep}`, '')
    .replace('file://', '')
}

function messageIn(report) {
  const text = before(report, line => FRAME.test(line)).filter(line => line.trim() && !EXCERPT.test(line))
  return essentialLines(text)
    .slice(0, MESSAGE_LINES_MAX)
    .map(line => line.trim().replaceAll(/\s+/g, ' ').slice(0, LINE_LENGTH_MAX))
    .join(' | ')
}

/** Omits the properties that precede a thrown error's message, and the unchanged lines of a difference. */
function essentialLines(text) {
  if (THROWN.test(text[0] ?? '')) {
    const message = text.slice(text.indexOf('  }') + 1)
    return text.includes('  }') && message.length > 0 ? message : text.slice(1)
  }
  const difference = text.findIndex(line => line.startsWith('  Difference ('))
  return text.filter((line, at) => difference < 0 || at <= difference || /^ {2}[-+] /.test(line))
}
