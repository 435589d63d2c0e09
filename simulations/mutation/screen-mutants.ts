import type { Span } from './operators.ts'

/** Returns the index of the first seed in a range that mutants change when they run together, or -1. */
export type FirstDifference<Mutant> = (
  pool: readonly Mutant[],
  fromIndex: number,
  toIndex?: number,
) => Promise<number>

/**
 * Finds the first seed that each mutant changes. Many change none, and one run of all seeds shows that for all of them
 * together. Returns those, and calls `onChange` for each of the others.
 */
export async function screen<Mutant>(
  mutants: readonly Mutant[],
  fromIndex: number,
  firstDifference: FirstDifference<Mutant>,
  onChange: (mutant: Mutant, index: number) => void,
): Promise<readonly Mutant[]> {
  // One culprit is enough, because the rest of the pool runs this seed again.
  const culpritIn = async (pool: readonly Mutant[], index: number): Promise<Mutant> => {
    if (pool.length === 1) return pool[0] as Mutant
    const [left, right] = [pool.slice(0, pool.length >> 1), pool.slice(pool.length >> 1)]
    return culpritIn((await firstDifference(left, index, index + 1)) === -1 ? right : left, index)
  }
  let [pool, index] = [mutants, fromIndex]
  while (pool.length > 0 && (index = await firstDifference(pool, index)) !== -1) {
    const culprit = await culpritIn(pool, index)
    onChange(culprit, index)
    pool = pool.filter(one => one !== culprit)
  }
  return pool
}

/** Two changes of overlapping text cannot run together. */
export function overlaps(one: Span & { readonly file: string }, other: typeof one): boolean {
  return one !== other && one.file === other.file && one.start < other.end && other.start < one.end
}
