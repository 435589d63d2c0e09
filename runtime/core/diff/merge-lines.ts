import { diffSequence } from './diff-sequence.ts'

/** The lines that replace `base[start..end)`. */
interface Replacement {
  readonly start: number
  readonly end: number
  readonly lines: readonly string[]
}

/** A three-way merge of two edits of `base`. Returns undefined if they conflict. */
export function mergeLines(base: string, ours: string, theirs: string): string | undefined {
  const lines = base.split('\n')
  const all = [ours, theirs]
    .flatMap(text => replacementsOf(lines, text.split('\n')))
    .toSorted((a, b) => a.start - b.start || a.end - b.end)
  const merged: (readonly string[])[] = []
  let last: Replacement | undefined
  for (const next of all) {
    if (JSON.stringify(next) === JSON.stringify(last)) continue
    if (last !== undefined && conflicts(last, next)) return undefined
    merged.push(lines.slice(last?.end ?? 0, next.start), next.lines)
    last = next
  }
  return [...merged, lines.slice(last?.end ?? 0)].flat().join('\n')
}

function replacementsOf(base: readonly string[], edited: readonly string[]): readonly Replacement[] {
  return diffSequence(base, edited).map(({ oldStart, oldEnd, newStart, newEnd }) => ({
    start: oldStart,
    end: oldEnd,
    lines: edited.slice(newStart, newEnd),
  }))
}

/** Adjacent edits conflict if both add or remove lines, because the place of the new lines is then ambiguous. */
function conflicts(first: Replacement, second: Replacement): boolean {
  if (second.start !== first.end) return second.start < first.end
  return [first, second].every(({ start, end, lines }) => lines.length !== end - start)
}
