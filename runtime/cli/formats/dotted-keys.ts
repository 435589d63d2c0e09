// Implements `--nested dots`. Every format gets the same key names, so that a later layer replaces an earlier one.
import { VALUE_DEPTH_MAX } from '../../core/manifest/manifest-bounds.ts'
import { usageError } from '../arguments.ts'
import type { ImportedSet } from './imported-set.ts'
import type { Values } from './read-values.ts'
import { flattenToDottedKeys } from './round-trip.ts'

type Entry = readonly [key: string, value: unknown]

/** Splits `servers[0].host` into `servers`, `0` and `host`. */
export const INDEXED_KEY = /^(.*?)\[(0|[1-9]\d*)\](?:\.|(?=\[)|$)(.*)$/s

/** Returns the entries of one ConfigSet, with full key names and whole lists. */
export function dottedValues(sets: readonly ImportedSet[]): Values {
  const flat = new Map<string, unknown>()
  for (const { below, values } of sets)
    for (const [name, value] of Object.entries(flattenToDottedKeys(values))) {
      const key = [...below.split('/').slice(1), name].join('.').replaceAll('.[', '[')
      if (flat.has(key)) throw usageError(`--nested dots produces the key ${key} twice; use --nested json`)
      flat.set(key, value)
    }
  return Object.fromEntries(withWholeLists([...flat], VALUE_DEPTH_MAX))
}

function withWholeLists(entries: readonly Entry[], depth: number): readonly Entry[] {
  const byName = Map.groupBy(entries, ([key]) => INDEXED_KEY.exec(key)?.[1] ?? key)
  return [...byName].flatMap(([name, members]): readonly Entry[] => {
    const list = depth > 0 ? listOf(members, depth) : undefined
    return list === undefined ? members : [[name, list]]
  })
}

/** Returns undefined unless the indexes count from 0 without a gap. `pages[404]` is the key of a map. */
function listOf(members: readonly Entry[], depth: number): readonly unknown[] | undefined {
  const byIndex = Map.groupBy(members, ([key]) => INDEXED_KEY.exec(key)?.[2] ?? '')
  const list: unknown[] = []
  for (let index = 0; index < byIndex.size; index++) {
    const parts = byIndex
      .get(String(index))
      ?.map(([key, value]): Entry => [key.replace(INDEXED_KEY, '$3'), value])
    if (parts === undefined) return undefined
    const fields = withWholeLists(parts, depth - 1)
    const whole = fields.find(([key]) => key === '')
    if (whole !== undefined && fields.length > 1) return undefined
    list.push(whole === undefined ? Object.fromEntries(fields) : whole[1])
  }
  return list
}
