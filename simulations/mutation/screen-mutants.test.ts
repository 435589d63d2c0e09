import test from 'ava'
import { poolsOf, screenMutants } from './screen-mutants.ts'

/** Each key of `changes` lists the mutants that together change those seeds. Returns what each did alone. */
async function foundAlone(changes: Readonly<Record<string, readonly number[]>>): Promise<object> {
  const found: Record<string, number> = {}
  await screenMutants('abcdef'.split(''), 0, async (pool, from, to = Infinity) => {
    const [first = -1] = Object.entries(changes)
      .flatMap(([names, seeds]) => (names.split('').every(name => pool.includes(name)) ? seeds : []))
      .filter(index => index >= from && index < to)
      .toSorted((one, other) => one - other)
    if (pool.length === 1 && first !== -1) found[pool.join()] = first
    return first
  })
  return found
}

test('screening finds the first changed seed of each mutant, also if two change the same seed', async t => {
  t.deepEqual(await foundAlone({ b: [7, 9], d: [3], e: [7] }), { b: 7, d: 3, e: 7 })
})

test('a change that needs two mutants counts for neither, and hides no other', async t => {
  t.deepEqual(await foundAlone({ ab: [2], cf: [3], e: [2], f: [8] }), { e: 2, f: 8 })
})

test('overlapping mutants get different pools', t => {
  const at = (start: number, end: number) => ({ file: 'a', start, end })
  t.deepEqual(poolsOf([at(0, 9), at(2, 3), at(9, 12)], 1), [[at(0, 9), at(9, 12)], [at(2, 3)]])
})
