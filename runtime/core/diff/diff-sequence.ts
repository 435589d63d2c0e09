/** A changed range: `old[oldStart..oldEnd)` became `updated[newStart..newEnd)`. One of the two may be empty. */
export interface Edit {
  readonly oldStart: number
  readonly oldEnd: number
  readonly newStart: number
  readonly newEnd: number
}

/** Maximum number of items to compare, excluding the common prefix and suffix. A larger range counts as replaced. */
const COMPARED_MAX = 2_000_000
/** Step budget of one Myers search. A range that needs more counts as replaced. */
const STEPS_MAX = 30_000_000
/** Maximum edit distance of one Myers search. Memory grows with its square. */
const CHANGES_MAX = 600

/**
 * Returns the edits between two sequences, in order. Patience diff: anchors on items that are unique in both inputs,
 * then runs Myers between the anchors. The run time is roughly linear in the input size, however much differs.
 */
export function diffSequence(old: readonly string[], updated: readonly string[]): readonly Edit[] {
  const whole = { oldStart: 0, oldEnd: old.length, newStart: 0, newEnd: updated.length }
  const { oldStart, oldEnd, newStart, newEnd } = withoutEqualEnds(old, updated, whole)
  if (oldEnd - oldStart + newEnd - newStart > COMPARED_MAX) return [{ oldStart, oldEnd, newStart, newEnd }]
  const [a, b] = intern(old.slice(oldStart, oldEnd), updated.slice(newStart, newEnd))
  return diffNumbers(a, b).map(edit => ({
    oldStart: edit.oldStart + oldStart,
    oldEnd: edit.oldEnd + oldStart,
    newStart: edit.newStart + newStart,
    newEnd: edit.newEnd + newStart,
  }))
}

/** Interns the strings as integers, because they are compared many times. */
function intern(old: readonly string[], updated: readonly string[]): readonly [Int32Array, Int32Array] {
  const numbers = new Map<string, number>()
  const numberOf = (text: string): number => {
    const known = numbers.get(text)
    if (known !== undefined) return known
    numbers.set(text, numbers.size)
    return numbers.size - 1
  }
  return [Int32Array.from(old, numberOf), Int32Array.from(updated, numberOf)]
}

function diffNumbers(a: Int32Array, b: Int32Array): readonly Edit[] {
  const edits: Edit[] = []
  const waiting: Edit[] = [{ oldStart: 0, oldEnd: a.length, newStart: 0, newEnd: b.length }]
  for (let next = waiting.pop(); next !== undefined; next = waiting.pop()) {
    const range = withoutEqualEnds(a, b, next)
    if (range.oldStart === range.oldEnd || range.newStart === range.newEnd) {
      if (range.oldStart < range.oldEnd || range.newStart < range.newEnd) edits.push(range)
      continue
    }
    const anchors = uniqueAnchors(a, b, range)
    // Push in reverse, so that the first range is processed first and the edits are in order.
    if (anchors.length > 0) for (const one of between(range, anchors).toReversed()) waiting.push(one)
    else for (const edit of myersDiff(a, b, range)) edits.push(edit)
  }
  return edits
}

function withoutEqualEnds(a: ArrayLike<unknown>, b: ArrayLike<unknown>, range: Edit): Edit {
  let { oldStart, oldEnd, newStart, newEnd } = range
  while (oldStart < oldEnd && newStart < newEnd && a[oldStart] === b[newStart]) {
    oldStart++
    newStart++
  }
  while (oldStart < oldEnd && newStart < newEnd && a[oldEnd - 1] === b[newEnd - 1]) {
    oldEnd--
    newEnd--
  }
  return { oldStart, oldEnd, newStart, newEnd }
}

/** The positions of an equal item in both sequences. */
type Match = readonly [old: number, young: number]

/** Returns the longest ordered sequence of matches among items that occur exactly once on each side of a range. */
function uniqueAnchors(a: Int32Array, b: Int32Array, range: Edit): readonly Match[] {
  const inOld = uniquePositions(a, range.oldStart, range.oldEnd)
  const inNew = uniquePositions(b, range.newStart, range.newEnd)
  const matches: Match[] = []
  for (const [id, old] of inOld) {
    const updated = inNew.get(id)
    if (old >= 0 && updated !== undefined && updated >= 0) matches.push([old, updated])
  }
  return longestIncreasingSubsequence(matches)
}

/** Maps each item to its position, in order, or to −1 if it occurs more than once. */
function uniquePositions(ids: Int32Array, start: number, end: number): Map<number, number> {
  const places = new Map<number, number>()
  for (let at = start; at < end; at++) {
    const id = ids[at] ?? 0
    places.set(id, places.has(id) ? -1 : at)
  }
  return places
}

/** Returns the longest increasing subsequence by new position. `matches` must be sorted by old position. */
function longestIncreasingSubsequence(matches: readonly Match[]): readonly Match[] {
  /** `ends` holds the earliest-ending match for each subsequence length. `before` holds each match's predecessor. */
  const ends: number[] = []
  const before = new Int32Array(matches.length)
  for (const [at, [, updated]] of matches.entries()) {
    let [low, high] = [0, ends.length]
    while (low < high) {
      const middle = (low + high) >> 1
      if ((matches[ends[middle] ?? 0]?.[1] ?? 0) < updated) low = middle + 1
      else high = middle
    }
    before[at] = ends[low - 1] ?? -1
    ends[low] = at
  }
  const row: Match[] = []
  for (let at = ends.at(-1) ?? -1; at >= 0; at = before[at] ?? -1) row.push(matches[at] ?? [0, 0])
  return row.toReversed()
}

function between(range: Edit, anchors: readonly Match[]): Edit[] {
  const ranges: Edit[] = []
  let [oldStart, newStart] = [range.oldStart, range.newStart]
  for (const [old, updated] of [...anchors, [range.oldEnd, range.newEnd] as const]) {
    if (old > oldStart || updated > newStart)
      ranges.push({ oldStart, oldEnd: old, newStart, newEnd: updated })
    oldStart = old + 1
    newStart = updated + 1
  }
  return ranges
}

/** Myers diff: extends the furthest-reaching path on each diagonal, with one more edit per round. */
function myersDiff(a: Int32Array, b: Int32Array, range: Edit): readonly Edit[] {
  const { oldStart, newStart } = range
  const [length, width] = [range.oldEnd - oldStart, range.newEnd - newStart]
  const changesMax = Math.min(CHANGES_MAX, length + width, Math.ceil(STEPS_MAX / (length + width)))
  /** The furthest old position on each diagonal, for each edit distance. */
  const rounds: Int32Array[] = []
  let furthest = new Int32Array(2 * changesMax + 3)
  const middle = changesMax + 1
  for (let changes = 0; changes <= changesMax; changes++) {
    for (let diagonal = -changes; diagonal <= changes; diagonal += 2) {
      const [below, above] = [furthest[middle + diagonal - 1] ?? 0, furthest[middle + diagonal + 1] ?? 0]
      let x = diagonal === -changes || (diagonal !== changes && below < above) ? above : below + 1
      while (x < length && x - diagonal < width && a[oldStart + x] === b[newStart + x - diagonal]) x++
      furthest[middle + diagonal] = x
      if (x >= length && x - diagonal >= width) return backtrack(rounds, range, middle)
    }
    rounds.push(furthest)
    furthest = furthest.slice()
  }
  return [range]
}

/** Backtracks through the rounds of a Myers search and collects the edits. */
function backtrack(rounds: readonly Int32Array[], range: Edit, middle: number): readonly Edit[] {
  const { oldStart, newStart } = range
  const edits: Edit[] = []
  let [x, y] = [range.oldEnd - oldStart, range.newEnd - newStart]
  for (let changes = rounds.length; changes > 0; changes--) {
    const furthest = rounds[changes - 1] ?? new Int32Array()
    const diagonal = x - y
    const [below, above] = [furthest[middle + diagonal - 1] ?? 0, furthest[middle + diagonal + 1] ?? 0]
    const isAdded = diagonal === -changes || (diagonal !== changes && below < above)
    const fromX = isAdded ? above : below
    const fromY = fromX - (isAdded ? diagonal + 1 : diagonal - 1)
    const last = edits.at(-1)
    const edit = {
      oldStart: oldStart + fromX,
      oldEnd: oldStart + fromX + (isAdded ? 0 : 1),
      newStart: newStart + fromY,
      newEnd: newStart + fromY + (isAdded ? 1 : 0),
    }
    // Merge adjacent edits.
    if (last !== undefined && last.oldStart === edit.oldEnd && last.newStart === edit.newEnd)
      edits[edits.length - 1] = { ...last, oldStart: edit.oldStart, newStart: edit.newStart }
    else edits.push(edit)
    ;[x, y] = [fromX, fromY]
  }
  return edits.toReversed()
}
