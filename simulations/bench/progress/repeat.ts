// node build/simulations/bench/progress/repeat.js SITUATION NODES SEED [SPEED]
//
// Repeats one change of the benchmark `progress`, and prints its trace.

import { LivingFleet } from './living-fleet.ts'
import { SITUATION_NAMES } from './situations.ts'

const situation = SITUATION_NAMES.find(name => name === process.argv[2])
const [nodes, seed] = [Number(process.argv[3]), Number(process.argv[4])]
const speed = Number(process.argv[5] ?? 1)

if (
  situation === undefined ||
  !Number.isInteger(nodes) ||
  nodes < 1 ||
  !Number.isInteger(seed) ||
  ![1, 5].includes(speed)
) {
  console.error(
    `Usage: repeat.js SITUATION NODES SEED [SPEED: 1 or 5]\nSituations: ${SITUATION_NAMES.join(', ')}`,
  )
  process.exitCode = 2
} else {
  const fleet = new LivingFleet({ situation, nodes, seed, speed })
  const { elapsedMs, problem } = await fleet.run(() => fleet.change('v1'))
  const ratio = (elapsedMs / fleet.nominalMs).toFixed(2)
  console.log(`${fleet.trace()}\nAfter ${ratio} times the nominal time: ${problem ?? 'finished'}`)
  process.exitCode = problem === undefined ? 0 : 1
}
