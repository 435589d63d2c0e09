import type { Span } from './operators.ts'

/** Returns the index of the first seed in a range that mutants change when they run together, or -1. */
export type FirstDifference<Mutant> = (
  pool: readonly Mutant[],
  fromIndex: number,
  toIndex?: number,
) => Promise<number>

/**
 * Runs alone each mutant that changes a seed. Many change none, and one run of all seeds shows that for all of them
 * together. A change that needs several mutants counts for none.
 */
export async function screenMutants<Mutant>(
  mutants: readonly Mutant[],
  fromIndex: number,
  firstDifference: FirstDifference<Mutant>,
): Promise<void> {
  const culpritsIn = async (pool: readonly Mutant[], index: number): Promise<readonly Mutant[]> => {
    if (pool.length === 1) return pool
    const [left, right] = [pool.slice(0, pool.length >> 1), pool.slice(pool.length >> 1)]
    const changes = async (some: readonly Mutant[]) => (await firstDifference(some, index, index + 1)) !== -1
    if (await changes(left)) return culpritsIn(left, index)
    return right.length > 1 || (await changes(right)) ? culpritsIn(right, index) : []
  }
  let [pool, index] = [mutants, fromIndex]
  while (pool.length > 0 && (index = await firstDifference(pool, index)) !== -1) {
    // One culprit is enough, because the rest of the pool runs this seed again.
    const culprits = await culpritsIn(pool, index)
    if (culprits.length === 0) {
      // Mutants that interact would do so in later seeds too, so separate them.
      await screenMutants(pool.slice(0, pool.length >> 1), index, firstDifference)
      return screenMutants(pool.slice(pool.length >> 1), index, firstDifference)
    }
    pool = pool.filter(one => !culprits.includes(one))
  }
}

type Place = Span & { readonly file: string }

/** Divides mutants into `count` pools, or more if they overlap. */
export function poolsOf<Mutant extends Place>(mutants: readonly Mutant[], count: number): Mutant[][] {
  const pools = Array.from({ length: count }, (): Mutant[] => [])
  for (const mutant of mutants) {
    const pool = pools.find(
      one => one.length < mutants.length / count && !one.some(other => overlaps(mutant, other)),
    )
    if (pool === undefined) pools.push([mutant])
    else pool.push(mutant)
  }
  return pools
}

/** Two changes of overlapping text cannot run together. */
function overlaps(one: Place, other: Place): boolean {
  return one.file === other.file && one.start < other.end && other.start < one.end
}
