import { isDeepStrictEqual } from 'node:util'
import type { CborValue } from '../../actors/vocabulary/canonical/cbor-value.ts'
import { digestOf } from '../../actors/vocabulary/canonical/digest.ts'

/** The entries of a group: of any kind, or as the program's own type says. Each may be missing. */
export type ValuesOf<Config> = unknown extends Config
  ? Readonly<Record<string, CborValue>>
  : Readonly<Partial<Config>>

/** Everything a group holds at one moment. Never modified: a change makes a new one. */
export interface Snapshot<Config = unknown> {
  readonly group: string
  /** The group's revision; 0 before the first. */
  readonly revision: number
  /** SHA-256 of the bundle, 64 hexadecimal digits. */
  readonly digest: string
  /** Rises with everything this node serves for the group, a rollback or a local fallback too. */
  readonly activation: number
  /** True while the agent is away, or while it serves something else than what the group committed. */
  readonly stale: boolean
  /** Since when it is stale, in milliseconds since 1970 UTC; left out while it is fresh, and before the first. */
  readonly staleSinceMs?: number
  /** Key to value, frozen to its depths. */
  readonly values: ValuesOf<Config>
}

/** What a process holds that has not met its agent yet. */
export function emptySnapshot(group: string): Snapshot {
  return Object.freeze({
    group,
    revision: 0,
    digest: digestOf({}),
    activation: 0,
    stale: true,
    values: Object.freeze({}),
  })
}

/** The same values, stale since then; without a time they are fresh. */
export function agedSnapshot(snapshot: Snapshot, sinceMs: number | undefined): Snapshot {
  const { staleSinceMs: _before, ...same } = snapshot
  if (sinceMs === undefined) return Object.freeze({ ...same, stale: false })
  return Object.freeze({ ...same, stale: true, staleSinceMs: sinceMs })
}

/** A snapshot that nobody can modify, not even in the depths of a value. */
export function frozenSnapshot(snapshot: Snapshot): Snapshot {
  deepFreeze(snapshot.values)
  return Object.freeze(snapshot)
}

function deepFreeze(value: CborValue): void {
  if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value) || Object.isFrozen(value))
    return
  Object.freeze(value)
  for (const item of Object.values(value)) deepFreeze(item as CborValue)
}

/** What became of one key. `previous` is absent for an added key, `next` for a removed one. */
export interface KeyChange {
  readonly key: string
  readonly kind: 'added' | 'changed' | 'removed'
  readonly previous?: CborValue
  readonly next?: CborValue
}

/** What a listener is told. `changes` holds the keys that differ, sorted; it may be empty. */
export interface Change<Config = unknown> {
  readonly previous: Snapshot<Config>
  readonly next: Snapshot<Config>
  readonly changes: readonly KeyChange[]
}

/** The change from one snapshot to another. */
export function changeBetween(previous: Snapshot, next: Snapshot): Change {
  return Object.freeze({ previous, next, changes: Object.freeze(keyChanges(previous.values, next.values)) })
}

/** With the order of maps: of routes the first match wins. */
function isSame(before: CborValue, value: CborValue): boolean {
  return isDeepStrictEqual(before, value) && JSON.stringify(before) === JSON.stringify(value)
}

function keyChanges(previous: Snapshot['values'], next: Snapshot['values']): KeyChange[] {
  const changes: KeyChange[] = []
  for (const [key, value] of Object.entries(next)) {
    const before = previous[key]
    if (before === undefined) changes.push({ key, kind: 'added', next: value })
    else if (!isSame(before, value)) changes.push({ key, kind: 'changed', previous: before, next: value })
  }
  for (const [key, value] of Object.entries(previous)) {
    if (next[key] === undefined) changes.push({ key, kind: 'removed', previous: value })
  }
  return changes.sort((a, b) => (a.key < b.key ? -1 : 1))
}
