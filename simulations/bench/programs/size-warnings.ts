// Counts the commits of Git repositories that would get a warning about a jump in size.
// Usage: node build/simulations/bench/programs/size-warnings.js REPOSITORY…
// Each folder is a ConfigSet, and each of its files is a key. docs/reference/benchmarks.md has the results.

import { isUtf8 } from 'node:buffer'
import { execFileSync } from 'node:child_process'
import { posix } from 'node:path'
import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import { sizeJumps } from '../../../runtime/server/central/writes/size-jumps.ts'

const COMMITS_MAX = 3_000
const NO_FILE = /^0+$/

interface FileChange {
  readonly path: string
  /** Git's object IDs. */
  readonly before: string
  readonly after: string
}

function git(repository: string, args: readonly string[], input = ''): Buffer {
  return execFileSync('git', ['-C', repository, ...args], { input, maxBuffer: 2 ** 31 })
}

/** The newest commits of the main line, oldest first. A merge counts once, with all that it adds. */
function readCommits(repository: string): { readonly id: string; readonly files: FileChange[] }[] {
  const options = '--first-parent --diff-merges=first-parent --reverse --raw --no-abbrev --no-renames -z'
  const log = git(repository, ['log', ...options.split(' '), `-${COMMITS_MAX}`, '--format=%x01%H'])
  const commits = log.toString().split('\u0001').slice(1)
  return commits.map(text => ({
    id: text.slice(0, 40),
    files: [...text.matchAll(/:\d+ \d+ (\w+) (\w+) \w\0([^\0]+)/g)].map(
      ([, before = '', after = '', path = '']) => ({ path, before, after }),
    ),
  }))
}

/** A binary file, a submodule and an object that the clone lacks are bytes, which have no size. */
function readValues(repository: string, ids: readonly string[]): ReadonlyMap<string, CborValue> {
  const output = git(repository, ['cat-file', '--batch'], `${ids.join('\n')}\n`)
  const values = new Map<string, CborValue>()
  for (let at = 0; at < output.length;) {
    const start = output.indexOf('\n', at) + 1
    const [id = '', type, length = '-1'] = output.toString('latin1', at, start - 1).split(' ')
    const bytes = output.subarray(start, start + Number(length))
    values.set(id, type === 'blob' && isUtf8(bytes) ? bytes.toString() : new Uint8Array())
    at = start + Number(length) + 1
  }
  return values
}

function measure(repository: string): Record<string, string | number> {
  const commits = readCommits(repository)
  const ids = commits.flatMap(({ files }) => files.flatMap(({ before, after }) => [before, after]))
  const values = readValues(repository, [...new Set(ids)])
  const folders = new Map<string, Set<string>>()
  const namesIn = (folder: string): Set<string> =>
    folders.get(folder) ?? folders.set(folder, new Set()).get(folder) ?? new Set()
  const [first, ...rest] = commits
  const listing = git(repository, ['ls-tree', '-r', '-z', '--name-only', first?.id ?? 'HEAD']).toString()
  for (const path of listing.split('\0').slice(0, -1)) namesIn(posix.dirname(path)).add(posix.basename(path))
  const counts = { commits: 0, warned: 0, onlyByRemovals: 0 }
  for (const { files } of rest.filter(one => one.files.length > 0)) {
    let [isWarned, isEdited] = [false, false]
    for (const folder of new Set(files.map(({ path }) => posix.dirname(path)))) {
      const names = namesIn(folder)
      // Only the number of unchanged files matters.
      const before: Record<string, CborValue> = Object.fromEntries([...names].map(name => [name, true]))
      const after = { ...before }
      const keys: string[] = []
      for (const file of files.filter(({ path }) => posix.dirname(path) === folder)) {
        const key = posix.basename(file.path)
        keys.push(key)
        if (!NO_FILE.test(file.before)) before[key] = values.get(file.before) ?? true
        if (NO_FILE.test(file.after)) delete after[key]
        else after[key] = values.get(file.after) ?? true
      }
      folders.set(folder, new Set(Object.keys(after)))
      const set = { path: folder, before, after, keys }
      isWarned ||= sizeJumps(set).length > 0
      isEdited ||= sizeJumps({ ...set, keys: keys.filter(key => Object.hasOwn(after, key)) }).length > 0
    }
    counts.commits++
    if (isWarned) counts.warned++
    if (isWarned && !isEdited) counts.onlyByRemovals++
  }
  const percent = ((100 * counts.warned) / counts.commits).toFixed(2)
  return { repository, head: commits.at(-1)?.id.slice(0, 10) ?? '', ...counts, percent }
}

for (const repository of process.argv.slice(2))
  process.stdout.write(`${JSON.stringify(measure(repository))}\n`)
