// Orders the runs that follow CI's gate. The order depends only on the commit and the uncommitted changes.
import { execFileSync } from 'node:child_process'
import { posix } from 'node:path'

const DAY_SECONDS = 24 * 60 * 60
/** Steps of this share spread the starts of any consecutive days evenly, whatever share a machine reaches. */
const DAILY_STEP = (3 - Math.sqrt(5)) / 2

/** Returns the day of `HEAD`, and the paths that changed in the day before it or are uncommitted. */
export function recentChanges() {
  const git = (...args) => execFileSync('git', args, { encoding: 'utf8', maxBuffer: 2 ** 26 })
  const seconds = Number(git('log', '-1', '--format=%ct'))
  const paths = [
    git('log', `--max-age=${seconds - DAY_SECONDS}`, '--name-only', '--format='),
    git('diff', '--name-only', 'HEAD'),
    git('ls-files', '--others', '--exclude-standard'),
  ].flatMap(text => text.split('\n').filter(Boolean))
  return { day: Math.floor(seconds / DAY_SECONDS), paths }
}

/**
 * Puts the changed tests first, and then each ring. A ring begins with its tests beside changed code, and continues
 * at its start for that day. A start by commit hash would let the next commit avoid a failed test.
 *
 * @template {{ source: string }} Run
 * @param {readonly (readonly Run[])[]} rings
 * @param {{ day: number, paths: readonly string[] }} changes
 * @returns {Run[]}
 */
export function orderChecks(rings, { day, paths }) {
  const changed = new Set(paths)
  const folders = new Set(paths.filter(path => !/\.(test\.ts|md)$/.test(path)).map(posix.dirname))
  const ordered = rings.flatMap(ring => {
    const start = Math.floor(((day * DAILY_STEP) % 1) * ring.length)
    const turned = [...ring.slice(start), ...ring.slice(0, start)]
    return putFirst(turned, ({ source }) => folders.has(posix.dirname(source)))
  })
  return putFirst(ordered, ({ source }) => changed.has(source))
}

function putFirst(runs, isFirst) {
  return [...runs.filter(isFirst), ...runs.filter(run => !isFirst(run))]
}
