// node build/simulations/bench/noise/repeat.js NAME PHASE SEED
//
// Repeats one run of the benchmark `noise`, and prints its trace.

import { renderTrace } from '../../trace/render-trace.ts'
import { CONTROLS } from './controls.ts'
import { NOISE_EVENTS } from './events.ts'
import { phasesOf, runControl, runEvent } from './run-noise.ts'
import { PHASES } from './scene.ts'

const scripts = [...NOISE_EVENTS, ...CONTROLS]
const script = scripts.find(({ name }) => name === process.argv[2])
const phase = script && phasesOf(script).find(one => one === process.argv[3])
const seed = Number(process.argv[4])

if (script === undefined || phase === undefined || !Number.isSafeInteger(seed)) {
  const names = scripts.map(({ name }) => name).join(', ')
  console.error(`Usage: repeat.js NAME ${PHASES.join('|')} SEED\nNames: ${names}`)
  process.exitCode = 2
} else {
  const run = CONTROLS.includes(script) ? runControl : runEvent
  const { traceLines, ...result } = await run(script, phase, seed)
  console.log(`${renderTrace(traceLines(), { digits: 1 })}\n${JSON.stringify(result)}`)
}
