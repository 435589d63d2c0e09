import test from 'ava'
import { screen } from './screen-mutants.ts'

test('screening finds the first changed seed of each mutant, also if two change the same seed', async t => {
  const changes: Readonly<Record<string, readonly number[]>> = {
    a: [],
    b: [7, 9],
    c: [],
    d: [3],
    e: [7],
    f: [],
  }
  const firstDifference = async (pool: readonly string[], from: number, to = Infinity): Promise<number> =>
    pool
      .flatMap(name => changes[name] ?? [])
      .filter(index => index >= from && index < to)
      .toSorted((one, other) => one - other)[0] ?? -1
  const found: Record<string, number> = {}
  const same = await screen(Object.keys(changes), 0, firstDifference, (name, index) => (found[name] = index))
  t.deepEqual(found, { b: 7, d: 3, e: 7 })
  t.deepEqual(same, ['a', 'c', 'f'])
})
