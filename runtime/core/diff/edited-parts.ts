/*
 * Compares an edit of a value with a competing change of the same base, part by part:
 *
 *     base      edited    changed   result
 *     a=1 b=1   a=0 b=1   a=1 b=2   reverted
 *     a=1 b=1   a=0 b=1   a=0 b=2   copied
 *     a=1 b=1   a=0 b=1   a=2 b=1   replaced
 */
import { parseJsonTree } from './change-parts.ts'
import { diffSequence, type Edit } from './diff-sequence.ts'
import { scopesAmong, UNCERTAIN } from './line-scopes.ts'
import { isTree, memberPath } from './member-changes.ts'
import { successors } from './successors.ts'

/** A line of a text, an item of a list or a member of a map that an edit added, changed or removed. */
export interface EditedPart {
  /** Such as `line 4`, `hosts[2]` or `routes.orders`. Numbers refer to the edited value. */
  readonly place: string
  /** The change has this part as the base has it, as the edit has it, or in a third form. */
  readonly result: 'reverted' | 'copied' | 'replaced'
}

type Versions = readonly [base: readonly string[], edited: readonly string[], changed: readonly string[]]

/** Blank lines and plain comments configure nothing. A comment without a space may be a directive, as `#include` is. */
const INERT_LINE = /^\s*(?:(?:#|;|\/\/)(?:\s|$)|$)/

/**
 * Returns the parts in which `edited` differs from `base`. There are none if `changed` has another type than `base`,
 * or if the value has no parts. `edited` counts as empty if it has another type.
 */
export function editedParts(
  base: unknown,
  edited: unknown,
  changed: unknown,
  path = '',
): readonly EditedPart[] {
  if (typeof base === 'string' && typeof changed === 'string')
    return editedText(base, typeof edited === 'string' ? edited : '', changed, path)
  if (Array.isArray(base) && Array.isArray(changed))
    return editedList(base, Array.isArray(edited) ? edited : [], changed, path)
  if (!isMap(base) || !isMap(changed)) return []
  const members = isMap(edited) ? edited : {}
  return Object.keys({ ...base, ...members }).flatMap((name): readonly EditedPart[] => {
    const [was, is, next] = [base, members, changed].map(one =>
      Object.hasOwn(one, name) ? one[name] : undefined,
    )
    return editedMember(was, is, next, memberPath(path, name).replace(/^\./, ''))
  })
}

function editedMember(was: unknown, is: unknown, next: unknown, place: string): readonly EditedPart[] {
  if (textOf(was) === textOf(is)) return []
  if (textOf(was) === textOf(next)) return [{ place, result: 'reverted' }]
  if (textOf(is) === textOf(next)) return [{ place, result: 'copied' }]
  const inner = editedParts(was, is, next, place)
  return inner.length > 0 ? inner : [{ place, result: 'replaced' }]
}

function isMap(value: unknown): value is Readonly<Record<string, unknown>> {
  return isTree(value) && !Array.isArray(value) && !(value instanceof Uint8Array)
}

/** Ignores the order of a map's members. */
function textOf(value: unknown): string {
  const sorted = (_: string, one: unknown): unknown =>
    isMap(one) ? Object.fromEntries(Object.entries(one).sort(([a], [b]) => (a < b ? -1 : 1))) : one
  return JSON.stringify(value, sorted) ?? ''
}

/** An edit of a line's indentation can matter, as in YAML. Other layout counts only if it is the whole edit. */
function editedText(base: string, edited: string, changed: string, path: string): readonly EditedPart[] {
  const [was, is, next] = [base, edited, changed].map(parseJsonTree)
  const members = is === undefined ? [] : editedParts(was, is, next, path)
  if (members.length > 0 || ![base, edited, changed].some(text => text.includes('\n'))) return members
  const partsBy = editedLines(base, edited, changed, path)
  const settings = partsBy(settingOf)
  const places = new Set(settings.map(({ place }) => place))
  const indented = partsBy(line => line.slice(0, line.search(/\S/)) + withoutLayout(line))
  const parts = [...settings, ...indented.filter(({ place }) => !places.has(place))]
  return parts.length > 0 ? parts : partsBy(line => line)
}

/** Drops spacing, a final comment and a final comma. A merge often changes them in lines whose settings it keeps. */
function withoutLayout(line: string): string {
  return line.replace(/\s(?:#|\/\/)\s.*|\s/g, '').replace(/,$/, '')
}

function settingOf(line: string): string {
  return withoutLayout(line).replaceAll("'", '"')
}

/** Compares which items the lists have and in which order, and then the members of the items that the edit rewrote. */
function editedList(
  base: readonly unknown[],
  edited: readonly unknown[],
  changed: readonly unknown[],
  path: string,
): readonly EditedPart[] {
  const inEdited = successors(base, edited, textOf)
  const inChanged = successors(base, changed, textOf, from => edited[inEdited.get(from) ?? -1])
  const texts = base.map(textOf)
  /** A rewritten item keeps the text that it has in `base`. */
  const identities = (list: readonly unknown[], moves: typeof inEdited): readonly string[] => {
    const origins = new Map([...moves].map(([from, to]) => [to, texts[from]]))
    return list.map((item, at) => origins.get(at) ?? textOf(item))
  }
  const placeOf = (at: number): string => `${path}[${at}]`
  const items = editedItems([texts, identities(edited, inEdited), identities(changed, inChanged)], placeOf)
  const members = [...inEdited].flatMap(([from, at]) => {
    const to = inChanged.get(from)
    if (at === undefined && to === undefined) return []
    const next = inChanged.has(from) ? changed[to ?? -1] : base[from]
    return editedMember(base[from], edited[at ?? -1], next, placeOf(at ?? from))
  })
  return [...items, ...members]
}

/** Returns a function that finds the edited lines, given the part of each line that counts. */
function editedLines(
  base: string,
  edited: string,
  changed: string,
  path: string,
): (compared: (line: string) => string) => readonly EditedPart[] {
  const linesOf = (whole: string) =>
    whole
      .split('\n')
      .flatMap((text, at) =>
        INERT_LINE.test(text) ? [] : { text, setting: settingOf(text), number: at + 1 },
      )
  const [was, is, next] = [linesOf(base), linesOf(edited), linesOf(changed)]
  const scopesOf = scopesAmong(is, next)
  const scopes = [was, is, next].map(scopesOf)
  const placeOf = (at: number): string =>
    `${path} line ${is[at]?.number ?? (is.at(-1)?.number ?? 0) + 1}`.trimStart()
  return compared => {
    const each = (item: (text: string, scope?: string) => string): Versions => {
      const items = (lines: typeof was, side: number) =>
        lines.map(({ text }, at) => item(text, scopes[side]?.[at]))
      return [items(was, 0), items(is, 1), items(next, 2)]
    }
    return editedItems(
      each(compared),
      placeOf,
      each((text, scope) => `${scope} ${compared(text)}`),
    )
  }
}

/**
 * `scoped` has the same items, each with its block. A copy counts only in the edit's block. An old item counts in any
 * block, because the change may have moved it, unless the edit's block certainly has the item's replacement.
 */
function editedItems(
  items: Versions,
  placeOf: (index: number) => string,
  scoped = items,
): readonly EditedPart[] {
  const anywhere = searchIn(items)
  const inBlock = scoped === items ? anywhere : searchIn(scoped)
  return diffSequence(items[0], items[1]).flatMap(edit => {
    const { oldStart, oldEnd, newStart, newEnd } = edit
    const replacement = scoped[1].slice(newStart, newEnd)
    const isCertain = replacement.length > 0 && !replacement.some(item => item.startsWith(UNCERTAIN))
    const isMissing = replacement.map(
      (_, at) => inBlock.lacks(newStart + at) || (!isCertain && anywhere.lacks(newStart + at)),
    )
    const isCopied = isMissing.length > 0 && !isMissing.includes(true)
    const searches = isCopied && isCertain ? [inBlock] : [inBlock, anywhere]
    const removed = items[0].slice(oldStart, oldEnd).map((_, at): EditedPart => {
      const isKept = searches.some(search => search.keeps(oldStart + at, edit, isCopied))
      const isSame = newStart === newEnd ? anywhere.deletes(oldStart + at) : isCopied
      return {
        place: placeOf(newStart + Math.min(at, Math.max(0, isMissing.length - 1))),
        result: isKept ? 'reverted' : isSame ? 'copied' : 'replaced',
      }
    })
    // The removed items answer for their replacements, unless the change copies only some of a longer replacement.
    if (removed.length >= isMissing.length || (removed.length > 0 && !isMissing.includes(false)))
      return removed
    const added = isMissing.map((isLost, at): EditedPart => ({
      place: placeOf(newStart + at),
      result: isLost ? 'reverted' : 'copied',
    }))
    return [...removed, ...added]
  })
}

/** Reports whether the change lacks an item of `edited`, and whether it keeps or deletes an item of `base`. */
function searchIn([base, edited, changed]: Versions) {
  const [inBase, inEdited, inChanged] = [new Set(base), new Set(edited), new Set(changed)]
  const changes = diffSequence(base, changed)
  const isRewritten = replacedIn(base, changes)
  const isDeleted = replacedIn(
    base,
    changes.filter(({ newStart, newEnd }) => newStart === newEnd),
  )
  const isDropped = replacedIn(edited, diffSequence(edited, changed))
  return {
    lacks(at: number): boolean {
      const item = edited[at] ?? ''
      return isDropped[at] === 1 && (inBase.has(item) || !inChanged.has(item))
    },
    keeps(at: number, { oldStart, oldEnd, newStart, newEnd }: Edit, isCopied: boolean): boolean {
      const item = base[at] ?? ''
      // A diff shows a moved item as rewritten, and so every item of a range that exceeds its limits.
      const isMoved = !isCopied && !inEdited.has(item) && inChanged.has(item)
      // Two diffs may place the removal of a block differently, if it begins or ends like its neighbor.
      const shifts = newStart === newEnd ? [0, oldEnd - oldStart, oldStart - oldEnd] : [0]
      return isMoved || !shifts.some(by => base[at + by] === item && isRewritten[at + by] === 1)
    },
    deletes: (at: number): boolean => isDeleted[at] === 1,
  }
}

/** Returns 1 for each item that the edits replace or remove. */
function replacedIn(items: readonly string[], edits: readonly Edit[]): Uint8Array {
  const replaced = new Uint8Array(items.length)
  for (const { oldStart, oldEnd } of edits) replaced.fill(1, oldStart, oldEnd)
  return replaced
}
