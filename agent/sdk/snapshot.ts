import { inspect, isDeepStrictEqual } from 'node:util'
import type { CborValue } from '../../actors/domain/canonical/cbor-value.ts'
import { digestOf } from '../../actors/domain/canonical/digest.ts'
import { LayeredValues } from './layered-values.ts'

/** The entries of a group, untyped or typed by `Config`. Any entry may be missing. */
export type ValuesOf<Config> = unknown extends Config
  ? Readonly<Record<string, CborValue>>
  : Readonly<Partial<Config>>

/** The state of a group at one moment. It is immutable: a change creates a new snapshot. */
export interface Snapshot<Config = unknown> {
  readonly group: string
  /** The group's revision, or 0 before the first. */
  readonly revision: number
  /** SHA-256 of the bundle, as 64 hexadecimal digits. */
  readonly digest: string
  /** Increases with every activation of the group on this node, including a rollback or a local fallback. */
  readonly activation: number
  /** True while the agent is unreachable or serves a revision other than the committed one. */
  readonly stale: boolean
  /** When it became stale, in milliseconds since the Unix epoch. Absent while fresh and before the first revision. */
  readonly staleSinceMs?: number
  /** The keys whose values were sealed, if there are any. */
  readonly sealed?: readonly string[]
  /** The entries by key, deeply frozen. The first access after a change takes time in proportion to their number. */
  readonly values: ValuesOf<Config>
}

/** Returns the snapshot of a process that has not reached its agent yet. */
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

/** Not enumerable, so a spread copy of a snapshot has only plain `values`. */
const LAYERS = Symbol('layers')

interface HasValues {
  readonly values: object
  readonly [LAYERS]?: LayeredValues
}

const LAZY_MEMBERS: PropertyDescriptorMap = {
  values: {
    enumerable: true,
    get(this: HasValues) {
      return this[LAYERS]?.merged()
    },
  },
  // Without this, `console.log` prints `[Getter]`.
  [inspect.custom]: {
    value(this: Snapshot) {
      return { ...this }
    },
  },
}

/** Returns a snapshot that builds `values` on first access. The layers must hold deeply frozen values. */
export function lazySnapshot(fields: Omit<Snapshot, 'values'>, layers: LayeredValues): Snapshot {
  const snapshot = Object.defineProperty({ ...fields }, LAYERS, { value: layers })
  return Object.freeze(Object.defineProperties(snapshot, LAZY_MEMBERS)) as Snapshot
}

/** Gives access to single entries of any snapshot without building its `values`. */
export function layersOf(snapshot: HasValues): LayeredValues {
  return snapshot[LAYERS] ?? new LayeredValues(snapshot.values as Snapshot['values'])
}

/** Returns a copy that is stale since `sinceMs`, or fresh if that is undefined. */
export function withStaleSince(snapshot: Snapshot, sinceMs: number | undefined): Snapshot {
  const { group, revision, digest, activation, sealed } = snapshot
  const age = sinceMs === undefined ? { stale: false } : { stale: true, staleSinceMs: sinceMs }
  const fields = { group, revision, digest, activation, ...age, ...(sealed && { sealed }) }
  return lazySnapshot(fields, layersOf(frozenSnapshot(snapshot)))
}

/** Deeply freezes a snapshot. */
export function frozenSnapshot(snapshot: Snapshot): Snapshot {
  if (!(LAYERS in snapshot)) deepFreeze(snapshot.values)
  return Object.freeze(snapshot)
}

export function deepFreeze(value: CborValue): void {
  if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value) || Object.isFrozen(value))
    return
  Object.freeze(value)
  for (const item of Object.values(value)) deepFreeze(item as CborValue)
}

/** The change to one key. `previous` is absent for an added key, and `next` for a removed one. */
export interface KeyChange {
  readonly key: string
  readonly kind: 'added' | 'changed' | 'removed'
  readonly previous?: CborValue
  readonly next?: CborValue
}

/** The argument of a listener. `changes` lists the keys that differ, sorted, and may be empty. */
export interface Change<Config = unknown> {
  readonly previous: Snapshot<Config>
  readonly next: Snapshot<Config>
  readonly changes: readonly KeyChange[]
}

/** The change that this SDK's clients pass to a listener. A fake client may pass a plain `Change`. */
export interface AppliedChange<Config = unknown> extends Change<Config> {
  /**
   * Names keys whose new values the process will use only after a restart. Call it before the listener finishes. It
   * ignores unchanged keys. A key stays listed until it has the value in use again.
   */
  readonly requireRestart: (keys: string | Iterable<string>) => void
}

export function changeBetween(previous: Snapshot, next: Snapshot): Change {
  return Object.freeze({
    previous,
    next,
    changes: Object.freeze(keyChanges(layersOf(previous), layersOf(next))),
  })
}

/** Returns an entry's value. Inherited properties such as `constructor` are not entries. */
export function ownValue(values: Snapshot['values'], key: string): CborValue | undefined {
  return Object.hasOwn(values, key) ? values[key] : undefined
}

/** Also compares key order, which matters for first-match tables such as routes. */
export function isSame(before: CborValue | undefined, value: CborValue | undefined): boolean {
  if (before === value) return true
  return isDeepStrictEqual(before, value) && JSON.stringify(before) === JSON.stringify(value)
}

function keyChanges(previous: LayeredValues, next: LayeredValues): KeyChange[] {
  const changes: KeyChange[] = []
  for (const key of next.keysToCompare(previous)) {
    const before = previous.get(key)
    const value = next.get(key)
    if (before === undefined) {
      if (value !== undefined) changes.push({ key, kind: 'added', next: value })
    } else if (value === undefined) changes.push({ key, kind: 'removed', previous: before })
    else if (!isSame(before, value)) changes.push({ key, kind: 'changed', previous: before, next: value })
  }
  return changes.sort((a, b) => (a.key < b.key ? -1 : 1))
}
