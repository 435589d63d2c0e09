import test, { type ExecutionContext } from 'ava'
import { TestFleet } from './lost-nodes.test.kit.ts'

const PRESET = { uses: 'guarded-strict', with: { bake: '1m' } }

async function fleetOf(t: ExecutionContext, size: number, zones: number): Promise<TestFleet> {
  const fleet = await TestFleet.start(PRESET, 0)
  t.teardown(() => fleet.core.stop())
  for (let index = 0; index < size; index++)
    await fleet.join(`n${index}`, {}, zones === 0 ? {} : { zone: `z${index % zones}` })
  return fleet
}

/** The number of nodes, the number of zones, and how many nodes have the change in each bake. */
const WAVES: readonly (readonly [number, number, readonly number[]])[] = [
  [1, 0, [1]],
  [1, 3, [1]],
  [2, 0, [1, 2]],
  [2, 3, [1, 2]],
  [3, 0, [1, 2, 3]],
  [3, 3, [1, 3]],
  [5, 0, [1, 2, 3, 4, 5]],
  [5, 3, [1, 3, 4, 5]],
  [40, 0, [1, 10, 20, 30, 40]],
  [40, 3, [1, 3, 10, 20, 30, 40]],
]

for (const [size, zones, expected] of WAVES)
  test(`guarded-strict commits on ${size} nodes in ${zones} zones after the waves ${expected.join(', ')}`, async t => {
    const fleet = await fleetOf(t, size, zones)
    await fleet.write()
    const reached: number[] = []
    while (fleet.outcome === 'pending' && reached.length < 8) {
      reached.push(fleet.offered.length)
      await fleet.bake()
    }
    t.deepEqual(reached, expected)
    t.is(fleet.outcome, 'committed')
  })
