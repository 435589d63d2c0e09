// Reads and prints `x-konta.leave`: the storage that an application stops using on purpose.

import { join, normalize, relative } from 'node:path'
import { appFailedError } from '../lib/git/commit-files.ts'
import type { ComposeModel } from './compose-model.ts'
import { isWithin } from './folder-files.ts'
import { releasePathOf } from './release-files.ts'

const ENTRIES_MAX = 1_000
const LENGTH_MAX = 4_096
/** A path, a volume with an optional subpath, or `SERVICE:TARGET`. */
const ENTRY = /^(\.?\/.*|\w[\w.-]*(:?\/.*)?)$/

/** Returns the entries in their normal form. Other content of `x-konta` may be a YAML anchor of the user. */
export function leaveListOf(model: ComposeModel): readonly string[] {
  const list = model['x-konta']?.leave ?? []
  if (!Array.isArray(list) || list.length > ENTRIES_MAX)
    throw appFailedError(
      `x-konta.leave must be a list of at most ${ENTRIES_MAX} entries, such as [shop_cache, ./log]`,
    )
  return list.map((entry: unknown, at) => {
    if (typeof entry !== 'string' || entry.length > LENGTH_MAX || !ENTRY.test(entry))
      throw appFailedError(
        `entry ${at + 1} of x-konta.leave must be a volume's name, a path that starts with ./ or /, or SERVICE:TARGET, as a string of at most ${LENGTH_MAX} characters`,
      )
    const path = normalize(entry).replace(/(?<=[^:])\/$/, '')
    return entry.startsWith('./') ? `./${path === '.' ? '' : path}` : path
  })
}

/** Returns the line for a Compose file. A full list loses its oldest entries that are not `needed`. */
export function leaveLine(existing: readonly string[], needed: readonly string[]): string {
  const entries = [...new Set([...existing.filter(one => !needed.includes(one)), ...needed])]
  const isPlain = (one: string) => /^(?!(true|false|null)$)([a-z]|\.?\/)[\w./@-]*$/i.test(one)
  const quoted = entries.slice(-ENTRIES_MAX).map(one => (isPlain(one) ? one : JSON.stringify(one)))
  return `x-konta: { leave: [${quoted.join(', ').replaceAll('$', () => '$$')}] }`
}

/** Returns a path of the application as its Compose file spells it, which is the same on every server. */
export async function portableName(dataDir: string, app: string, name: string): Promise<string> {
  const shared = join(dataDir, 'shared', app)
  if (isWithin(shared, name)) return `./${relative(shared, name)}`
  const place = isWithin(join(dataDir, 'releases', app), name) && (await releasePathOf(dataDir, name))
  return place ? `./${relative(place.folder, place.path)}` : name
}
