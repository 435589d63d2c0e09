// Finds the values and ConfigSets that become empty, halve or double.

import { valueIn } from '../../../core/leader/committed-values.ts'
import {
  SIZE_MIN,
  sizeChangeText,
  sizeOf,
  type ValueSize,
} from '../../../core/leader/prepare/checks/value-size.ts'
import { canonicalBytes } from '../../../core/manifest/canonical-entries.ts'
import { countKeys } from '../../../core/manifest/edit-entries.ts'
import type { Entries } from '../../../core/manifest/manifest-document.ts'

export interface ChangedSet {
  readonly path: string
  readonly before: Entries
  readonly after: Entries
  /** The keys that the change adds, removes or replaces. */
  readonly keys: readonly string[]
}

export interface SizeJump {
  readonly text: string
  /** The new size as a multiple of the old one. */
  readonly factor: number
}

export function sizeJumps({ path, before, after, keys }: ChangedSet): readonly SizeJump[] {
  const countIn = (entries: Entries): number => keys.filter(key => Object.hasOwn(entries, key)).length
  const count = countKeys(canonicalBytes(before))
  return [
    ...jumpOf(path, { count, unit: 'key' }, { count: count - countIn(before) + countIn(after), unit: 'key' }),
    ...keys.flatMap(key =>
      jumpOf(`${path}: ${key}`, sizeOf(valueIn(before, key)), sizeOf(valueIn(after, key))),
    ),
  ]
}

function jumpOf(name: string, before: ValueSize | undefined, after: ValueSize | undefined): SizeJump[] {
  if (before === undefined || after === undefined || before.count < SIZE_MIN) return []
  const factor = after.count / before.count
  return factor > 0.5 && factor < 2 ? [] : [{ text: `${name} ${sizeChangeText(before, after)}`, factor }]
}
