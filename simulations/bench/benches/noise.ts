import type { Bench } from '../bench.ts'
import type { Figure } from '../figure.ts'
import { CONTROLS } from '../noise/controls.ts'
import { NOISE_EVENTS, type NoiseEvent, SEPARATE_CLASSES } from '../noise/events.ts'
import { type EventResult, phasesOf, runControl, runEvent } from '../noise/run-noise.ts'
import type { Phase } from '../noise/scene.ts'

interface Run extends Omit<EventResult, 'traceLines'> {
  readonly event: NoiseEvent
  readonly phase: Phase
}

export const noiseBench: Bench = {
  name: 'noise',
  about: 'false pages and needless rollbacks under guarded-strict, with harmful controls (accepts --seed)',
  isOnlyByName: true,
  async run({ log, seeds = [1] }) {
    log('to trace one run: node build/simulations/bench/noise/repeat.js NAME PHASE SEED')
    const runs: Run[] = []
    const caught: boolean[] = []
    for (const seed of seeds) {
      for (const event of NOISE_EVENTS)
        for (const phase of phasesOf(event)) {
          const { page, isPageFalse, problem } = await runEvent(event, phase, seed)
          if (isPageFalse) log(`${event.name} ${phase} ${seed}: false page: ${page}`)
          if (problem !== undefined) log(`${event.name} ${phase} ${seed}: ${problem}`)
          runs.push({ event, phase, page, isPageFalse, problem })
        }
      for (const control of CONTROLS)
        for (const phase of phasesOf(control)) {
          const { miss } = await runControl(control, phase, seed)
          if (miss !== undefined) log(`${control.name} ${phase} ${seed}: missed: ${miss}`)
          caught.push(miss === undefined)
        }
    }
    const caughtCount = caught.filter(Boolean).length
    return [
      {
        name: 'pages while every user is served, or after a clean stop at rest',
        unit: '',
        ours: { value: runs.filter(({ isPageFalse }) => isPageFalse).length },
        note: `${runs.length} runs of ${NOISE_EVENTS.length} events`,
        goals: [{ of: 'value', atMost: 0 }],
      },
      {
        ...stoppedShare('harmless changes that roll back or need a person', runs, undefined),
        goals: [{ of: 'value', atMost: 3 }],
      },
      {
        name: 'harmful controls that stop the change, or page until they end',
        unit: '%',
        ours: { value: (100 * caughtCount) / caught.length },
        note: `${caughtCount} of ${caught.length}`,
        goals: [{ of: 'value', atLeast: 100 }],
      },
      ...SEPARATE_CLASSES.map(name => stoppedShare(`changes stopped by ${name}`, runs, name)),
    ]
  },
}

/** A change that had committed before its event would only dilute the share, so it counts only if it failed. */
function stoppedShare(name: string, runs: readonly Run[], separate: NoiseEvent['separate']): Figure {
  const changes = runs.filter(
    ({ event, phase, problem }) => event.separate === separate && (phase === 'bake' || problem !== undefined),
  )
  const stopped = changes.filter(({ problem }) => problem !== undefined).length
  const value = (100 * stopped) / changes.length
  return { name, unit: '%', ours: { value }, note: `${stopped} of ${changes.length}` }
}
