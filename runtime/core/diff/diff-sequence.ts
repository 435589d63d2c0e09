/** A stretch that differs: `old[oldStart..oldEnd)` became `young[youngStart..youngEnd)`. One of the two may be none. */
export interface Edit {
  readonly oldStart: number
  readonly oldEnd: number
  readonly youngStart: number
  readonly youngEnd: number
}

/** Texts that are compared, besides those that both rows begin and end with; more are taken as replaced. */
const COMPARED_MAX = 2_000_000
/** Steps of one search for the fewest changes; a stretch that needs more is taken as replaced. */
const STEPS_MAX = 30_000_000
/** Changes that one such search may find: what it remembers grows with their square. */
const CHANGES_MAX = 600

/**
 * What differs between two rows of texts, in order. Texts that both rows have exactly once hold them together, as
 * readers do it; between those, the fewest changes are looked for. So it takes about as long as reading both, however
 * much differs.
 */
export function diffSequence(old: readonly string[], young: readonly string[]): readonly Edit[] {
  const whole = { oldStart: 0, oldEnd: old.length, youngStart: 0, youngEnd: young.length }
  const { oldStart, oldEnd, youngStart, youngEnd } = withoutEqualEnds(old, young, whole)
  if (oldEnd - oldStart + youngEnd - youngStart > COMPARED_MAX)
    return [{ oldStart, oldEnd, youngStart, youngEnd }]
  const [a, b] = numbered(old.slice(oldStart, oldEnd), young.slice(youngStart, youngEnd))
  return diffNumbers(a, b).map(edit => ({
    oldStart: edit.oldStart + oldStart,
    oldEnd: edit.oldEnd + oldStart,
    youngStart: edit.youngStart + youngStart,
    youngEnd: edit.youngEnd + youngStart,
  }))
}

/** Numbers in place of texts, the same for the same text: they are compared many times. */
function numbered(old: readonly string[], young: readonly string[]): readonly [Int32Array, Int32Array] {
  const numbers = new Map<string, number>()
  const numberOf = (text: string): number => {
    const known = numbers.get(text)
    if (known !== undefined) return known
    numbers.set(text, numbers.size)
    return numbers.size - 1
  }
  return [Int32Array.from(old, numberOf), Int32Array.from(young, numberOf)]
}

function diffNumbers(a: Int32Array, b: Int32Array): readonly Edit[] {
  const edits: Edit[] = []
  const waiting: Edit[] = [{ oldStart: 0, oldEnd: a.length, youngStart: 0, youngEnd: b.length }]
  for (let next = waiting.pop(); next !== undefined; next = waiting.pop()) {
    const stretch = withoutEqualEnds(a, b, next)
    if (stretch.oldStart === stretch.oldEnd || stretch.youngStart === stretch.youngEnd) {
      if (stretch.oldStart < stretch.oldEnd || stretch.youngStart < stretch.youngEnd) edits.push(stretch)
      continue
    }
    const anchors = commonOnce(a, b, stretch)
    // The first stretch is looked at first, so that the edits come in order.
    if (anchors.length > 0) for (const one of between(stretch, anchors).toReversed()) waiting.push(one)
    else for (const edit of fewestChanges(a, b, stretch)) edits.push(edit)
  }
  return edits
}

function withoutEqualEnds(a: ArrayLike<unknown>, b: ArrayLike<unknown>, stretch: Edit): Edit {
  let { oldStart, oldEnd, youngStart, youngEnd } = stretch
  while (oldStart < oldEnd && youngStart < youngEnd && a[oldStart] === b[youngStart]) {
    oldStart++
    youngStart++
  }
  while (oldStart < oldEnd && youngStart < youngEnd && a[oldEnd - 1] === b[youngEnd - 1]) {
    oldEnd--
    youngEnd--
  }
  return { oldStart, oldEnd, youngStart, youngEnd }
}

/** A place in both rows that holds the same text. */
type Match = readonly [old: number, young: number]

/** The longest row of matches in order, among the texts that stand exactly once on each side of a stretch. */
function commonOnce(a: Int32Array, b: Int32Array, stretch: Edit): readonly Match[] {
  const inOld = placesOnce(a, stretch.oldStart, stretch.oldEnd)
  const inYoung = placesOnce(b, stretch.youngStart, stretch.youngEnd)
  const matches: Match[] = []
  for (const [id, old] of inOld) {
    const young = inYoung.get(id)
    if (old >= 0 && young !== undefined && young >= 0) matches.push([old, young])
  }
  return longestInOrder(matches)
}

/** Where each text stands that is there once, in order; −1 for one that is there more often. */
function placesOnce(ids: Int32Array, start: number, end: number): Map<number, number> {
  const places = new Map<number, number>()
  for (let at = start; at < end; at++) {
    const id = ids[at] ?? 0
    places.set(id, places.has(id) ? -1 : at)
  }
  return places
}

/** Of matches in the order of the old row, the most that are in the order of the young one, too. */
function longestInOrder(matches: readonly Match[]): readonly Match[] {
  /** For each length, the match that ends a row of it earliest; and for each match the one before it in its row. */
  const ends: number[] = []
  const before = new Int32Array(matches.length)
  for (const [at, [, young]] of matches.entries()) {
    let [low, high] = [0, ends.length]
    while (low < high) {
      const middle = (low + high) >> 1
      if ((matches[ends[middle] ?? 0]?.[1] ?? 0) < young) low = middle + 1
      else high = middle
    }
    before[at] = ends[low - 1] ?? -1
    ends[low] = at
  }
  const row: Match[] = []
  for (let at = ends.at(-1) ?? -1; at >= 0; at = before[at] ?? -1) row.push(matches[at] ?? [0, 0])
  return row.toReversed()
}

function between(stretch: Edit, anchors: readonly Match[]): Edit[] {
  const stretches: Edit[] = []
  let [oldStart, youngStart] = [stretch.oldStart, stretch.youngStart]
  for (const [old, young] of [...anchors, [stretch.oldEnd, stretch.youngEnd] as const]) {
    if (old > oldStart || young > youngStart)
      stretches.push({ oldStart, oldEnd: old, youngStart, youngEnd: young })
    oldStart = old + 1
    youngStart = young + 1
  }
  return stretches
}

/** The shortest way from one stretch to the other, as Myers found it: furthest first, one more change each round. */
function fewestChanges(a: Int32Array, b: Int32Array, stretch: Edit): readonly Edit[] {
  const { oldStart, youngStart } = stretch
  const [length, width] = [stretch.oldEnd - oldStart, stretch.youngEnd - youngStart]
  const changesMax = Math.min(CHANGES_MAX, length + width, Math.ceil(STEPS_MAX / (length + width)))
  /** How far into the old stretch one comes on each diagonal, after each number of changes. */
  const rounds: Int32Array[] = []
  let furthest = new Int32Array(2 * changesMax + 3)
  const middle = changesMax + 1
  for (let changes = 0; changes <= changesMax; changes++) {
    for (let diagonal = -changes; diagonal <= changes; diagonal += 2) {
      const [below, above] = [furthest[middle + diagonal - 1] ?? 0, furthest[middle + diagonal + 1] ?? 0]
      let x = diagonal === -changes || (diagonal !== changes && below < above) ? above : below + 1
      while (x < length && x - diagonal < width && a[oldStart + x] === b[youngStart + x - diagonal]) x++
      furthest[middle + diagonal] = x
      if (x >= length && x - diagonal >= width) return wayBack(rounds, stretch, middle)
    }
    rounds.push(furthest)
    furthest = furthest.slice()
  }
  return [stretch]
}

/** Walks the rounds of a search backwards, and notes what it removed and added on its way. */
function wayBack(rounds: readonly Int32Array[], stretch: Edit, middle: number): readonly Edit[] {
  const { oldStart, youngStart } = stretch
  const edits: Edit[] = []
  let [x, y] = [stretch.oldEnd - oldStart, stretch.youngEnd - youngStart]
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
      youngStart: youngStart + fromY,
      youngEnd: youngStart + fromY + (isAdded ? 1 : 0),
    }
    // Changes beside one another are one.
    if (last !== undefined && last.oldStart === edit.oldEnd && last.youngStart === edit.youngEnd)
      edits[edits.length - 1] = { ...last, oldStart: edit.oldStart, youngStart: edit.youngStart }
    else edits.push(edit)
    ;[x, y] = [fromX, fromY]
  }
  return edits.toReversed()
}
