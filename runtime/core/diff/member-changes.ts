import { isSecretReference } from '../manifest/secret-reference.ts'
import { isSealed } from '../../lib/sealing/sealed-value.ts'
import { diffSequence } from './diff-sequence.ts'

/** Something inside a value that differs, by its path: `routes.orders.timeout`, `hosts[2]`. */
export interface MemberChange {
  readonly path: string
  /** Undefined where it was not there. */
  readonly before?: unknown
  readonly after?: unknown
  /** Where nothing but the order of its members differs. */
  readonly isReordered?: boolean
}

type Members = Readonly<Record<string, unknown>>

/** Lists of plain values that are shown as a whole: `["eu","us"] → ["eu"]` says more than places in it. */
const LIST_LENGTH_MAX = 60
/** What things in a list are known by, when some came or went. */
const NAMES = ['name', 'id', 'key'] as const

/** What differs between two values, as deep inside of them as it does. */
export function memberChanges(path: string, before: unknown, after: unknown): readonly MemberChange[] {
  if (before === after) return []
  if (isTree(before) && isTree(after)) {
    if (Array.isArray(before) && Array.isArray(after)) return listChanges(path, before, after)
    if (!Array.isArray(before) && !Array.isArray(after)) return mapChanges(path, before, after)
  }
  return JSON.stringify(before) === JSON.stringify(after) ? [] : [{ path, before, after }]
}

/** Whether a value has members that can be compared one by one. */
export function isTree(value: unknown): value is Members {
  return typeof value === 'object' && value !== null && !isSealed(value) && !isSecretReference(value)
}

function mapChanges(path: string, before: Members, after: Members): readonly MemberChange[] {
  const has = (members: Members, name: string): boolean => Object.hasOwn(members, name)
  const [old, young] = [Object.keys(before), Object.keys(after)]
  const changes = [...young, ...old.filter(name => !has(after, name))].flatMap(name => {
    const at = memberPath(path, name)
    if (!has(before, name)) return [{ path: at, after: after[name] }]
    return has(after, name)
      ? memberChanges(at, before[name], after[name])
      : [{ path: at, before: before[name] }]
  })
  const common = young.filter(name => has(before, name))
  const isReordered = old.filter(name => has(after, name)).some((name, at) => name !== common[at])
  return isReordered ? [...changes, { path, isReordered }] : changes
}

function listChanges(
  path: string,
  before: readonly unknown[],
  after: readonly unknown[],
): readonly MemberChange[] {
  const [old, young] = [before.map(textOf), after.map(textOf)]
  const edits = diffSequence(old, young)
  if (edits.length === 0) return []
  const isPlain = ![...before, ...after].some(isTree)
  if (isPlain && Math.max(old.join().length, young.join().length) <= LIST_LENGTH_MAX)
    return [{ path, before, after }]
  return edits.flatMap(({ oldStart, oldEnd, youngStart, youngEnd }) => {
    const partners = partnersOf(before.slice(oldStart, oldEnd), after.slice(youngStart, youngEnd))
    return partners.flatMap(([from, to]) => {
      const [was, is] = [oldStart + (from ?? 0), youngStart + (to ?? 0)]
      if (from === undefined) return [{ path: `${path}[${is}]`, after: after[is] }]
      if (to === undefined) return [{ path: `${path}[${was}]`, before: before[was] }]
      return memberChanges(`${path}[${is}]`, before[was], after[is])
    })
  })
}

function textOf(item: unknown): string {
  return JSON.stringify(item) ?? ''
}

type Partners = readonly (readonly [old: number | undefined, young: number | undefined])[]

/** Which of the items that went is which of those that came: as many by their places, others by their names. */
function partnersOf(old: readonly unknown[], young: readonly unknown[]): Partners {
  if (old.length === young.length) return old.map((_, at) => [at, at])
  const names = new Map(old.map((item, at) => [nameOf(item), at]))
  const come = young.map((item, at) => {
    const name = nameOf(item)
    const from = name === undefined ? undefined : names.get(name)
    if (name !== undefined) names.delete(name)
    return [from, at] as const
  })
  const found = new Set(come.map(([from]) => from))
  const gone = old.flatMap((_, at) => (found.has(at) ? [] : [[at, undefined] as const]))
  return [...gone, ...come]
}

function nameOf(item: unknown): string | undefined {
  const name = isTree(item) ? NAMES.map(one => item[one]).find(one => one !== undefined) : undefined
  return typeof name === 'string' ? name : undefined
}

/** A name with a dot in it would read as two. */
function memberPath(path: string, name: string): string {
  return /^[^\s.[\]"]+$/.test(name) ? `${path}.${name}` : `${path}[${JSON.stringify(name)}]`
}
