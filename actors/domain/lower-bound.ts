/** Returns the index of the first text in a sorted list that is not less than `text`, by binary search. */
export function lowerBound(sorted: readonly string[], text: string): number {
  let low = 0
  let high = sorted.length
  while (low < high) {
    const middle = (low + high) >>> 1
    if ((sorted[middle] ?? '') < text) low = middle + 1
    else high = middle
  }
  return low
}

export function includesSorted(sorted: readonly string[], text: string): boolean {
  return sorted[lowerBound(sorted, text)] === text
}
