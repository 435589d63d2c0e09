import { isSecretReference } from '../manifest/secret-reference.ts'
import { isSealed } from '../../lib/sealing/sealed-value.ts'
import { diffSequence } from './diff-sequence.ts'

/** A changed member of a value, identified by a path such as `routes.orders.timeout` or `hosts[2]`. */
export interface MemberChange {
  readonly path: string
  /** Undefined if the member does not exist on that side. */
  readonly before?: unknown
  readonly after?: unknown
  /** Set if only the order of its members changed. */
  readonly isReordered?: boolean
}

type Members = Readonly<Record<string, unknown>>

/** Lists of scalars up to this text length are shown whole: `["eu","us"] → ["eu"]` is clearer than indexes. */
const LIST_LENGTH_MAX = 60
/** Fields that identify list items when items were added or removed. */
export const IDENTITY_FIELDS = ['name', 'id', 'key'] as const

/** Returns the differences between two values, each at the deepest possible path. */
export function memberChanges(path: string, before: unknown, after: unknown): readonly MemberChange[] {
  if (before === after) return []
  if (isTree(before) && isTree(after)) {
    if (Array.isArray(before) && Array.isArray(after)) return listChanges(path, before, after)
    if (!Array.isArray(before) && !Array.isArray(after)) return mapChanges(path, before, after)
  }
  return JSON.stringify(before) === JSON.stringify(after) ? [] : [{ path, before, after }]
}

/** Returns whether a value has members that can be compared individually. */
export function isTree(value: unknown): value is Members {
  return typeof value === 'object' && value !== null && !isSealed(value) && !isSecretReference(value)
}

function mapChanges(path: string, before: Members, after: Members): readonly MemberChange[] {
  const has = (members: Members, name: string): boolean => Object.hasOwn(members, name)
  const [old, updated] = [Object.keys(before), Object.keys(after)]
  const changes = [...updated, ...old.filter(name => !has(after, name))].flatMap(name => {
    const at = memberPath(path, name)
    if (!has(before, name)) return [{ path: at, after: after[name] }]
    return has(after, name)
      ? memberChanges(at, before[name], after[name])
      : [{ path: at, before: before[name] }]
  })
  const common = updated.filter(name => has(before, name))
  const isReordered = old.filter(name => has(after, name)).some((name, at) => name !== common[at])
  return isReordered ? [...changes, { path, isReordered }] : changes
}

function listChanges(
  path: string,
  before: readonly unknown[],
  after: readonly unknown[],
): readonly MemberChange[] {
  const [old, updated] = [before.map(toJsonText), after.map(toJsonText)]
  const edits = diffSequence(old, updated)
  if (edits.length === 0) return []
  const isPlain = ![...before, ...after].some(isTree)
  if (isPlain && Math.max(old.join().length, updated.join().length) <= LIST_LENGTH_MAX)
    return [{ path, before, after }]
  return edits.flatMap(({ oldStart, oldEnd, newStart, newEnd }) => {
    const partners = matchItems(before.slice(oldStart, oldEnd), after.slice(newStart, newEnd))
    return partners.flatMap(([from, to]) => {
      const [was, is] = [oldStart + (from ?? 0), newStart + (to ?? 0)]
      if (from === undefined) return [{ path: `${path}[${is}]`, after: after[is] }]
      if (to === undefined) return [{ path: `${path}[${was}]`, before: before[was] }]
      return memberChanges(`${path}[${is}]`, before[was], after[is])
    })
  })
}

function toJsonText(item: unknown): string {
  return JSON.stringify(item) ?? ''
}

type IndexPairs = readonly (readonly [old: number | undefined, young: number | undefined])[]

/** Matches removed items with added items: by position if the counts are equal, and otherwise by name. */
function matchItems(old: readonly unknown[], updated: readonly unknown[]): IndexPairs {
  if (old.length === updated.length) return old.map((_, at) => [at, at])
  const names = new Map(old.map((item, at) => [nameOf(item), at]))
  const added = updated.map((item, at) => {
    const name = nameOf(item)
    const from = name === undefined ? undefined : names.get(name)
    if (name !== undefined) names.delete(name)
    return [from, at] as const
  })
  const found = new Set(added.map(([from]) => from))
  const removed = old.flatMap((_, at) => (found.has(at) ? [] : [[at, undefined] as const]))
  return [...removed, ...added]
}

function nameOf(item: unknown): string | undefined {
  const name = isTree(item) ? IDENTITY_FIELDS.map(one => item[one]).find(one => one !== undefined) : undefined
  return typeof name === 'string' ? name : undefined
}

/** Quotes a name that would be ambiguous in a path, such as one with a dot. */
export function memberPath(path: string, name: string): string {
  return /^[^\s.[\]"]+$/.test(name) ? `${path}.${name}` : `${path}[${JSON.stringify(name)}]`
}
