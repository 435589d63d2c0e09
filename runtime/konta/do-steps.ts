import { doStep, type StepEnd, type StepTools } from './do-step.ts'
import { type Step, staysFor } from './plan-pass.ts'
import { NEW_APP } from './state.ts'

/** What came of the steps of a pass. */
export interface StepsDone {
  readonly steps: readonly Step[]
  /** False when konta was told to end before all of them were done. */
  readonly isWhole: boolean
  readonly failed: readonly string[]
  /** Those that were well before: hooks run for them. */
  readonly news: readonly string[]
  /** Those that were changed and are well. */
  readonly done: readonly string[]
}

/**
 * Until it is told to end; one broken application holds up no other. One that was hindered, as by a port that another
 * application gives up later in the same pass, is tried once more after that, and both tries count as one.
 * What is gone from the repository ends only when the new applications run: one of them may have taken its place.
 */
export async function doSteps(
  tools: Omit<StepTools, 'hindered'>,
  wanted: readonly Step[],
): Promise<StepsDone> {
  const { state, signal, say } = tools
  const ends = new Map<Step, StepEnd>()
  const missingFor = (step: Step): readonly string[] =>
    step.do === 'remove' ? (step.after ?? []).filter(name => state.of(name).good === null) : []
  let isWhole = true
  let round = wanted
  while (round.length > 0 && isWhole) {
    const before = new Map(round.map(({ app }) => [app, state.of(app)]))
    const hindered = new Set<string>()
    for (const planned of round) {
      if (signal?.aborted === true) isWhole = false
      if (!isWhole) break
      // One that was hindered may be so by the very application that is to go.
      const missing = missingFor(planned).find(name => !hindered.has(name))
      const step: Step =
        missing === undefined ? planned : { do: 'block', app: planned.app, reason: staysFor(missing) }
      ends.set(step, await doStep({ ...tools, hindered }, step))
      if (ends.get(step) === 'cut off') isWhole = false
    }
    const lastChange = round.findLastIndex(step => isMoving(step) && ends.get(step) === 'well')
    round = round.filter(({ app }, index) => index < lastChange && hindered.has(app))
    for (const { app } of round) {
      say(`${app}: retrying because other applications have changed`)
      const { applied } = state.of(app)
      await state.note(app, { ...(before.get(app) ?? NEW_APP), applied })
    }
  }
  for (const [step, end] of ends) {
    if (step.do !== 'remove' || end !== 'well') continue
    const { app } = step
    const { good } = state.of(app)
    const [missing] = missingFor(step)
    if (missing === undefined || good === null) await state.forget(app)
    else if (isWhole) {
      // It was not what stood in the way, and is better than nothing.
      ends.delete(step)
      const reason = staysFor(missing)
      const back = { do: 'heal', app, release: good, why: 'drift', isExact: true, reason } as const
      ends.set(back, await doStep({ ...tools, hindered: new Set() }, back))
    }
  }
  const steps = [...ends.keys()]
  const thoseThat = (...ended: readonly StepEnd[]): readonly Step[] =>
    steps.filter(step => ended.includes(ends.get(step) ?? 'cut off'))
  return {
    steps,
    isWhole,
    failed: thoseThat('failed', 'failed again').map(({ app }) => app),
    news: thoseThat('failed').map(({ app }) => app),
    done: thoseThat('well')
      .filter(isMoving)
      .map(({ app }) => app),
  }
}

export function isMoving(step: Step): boolean {
  return step.do === 'deploy' || step.do === 'heal' || step.do === 'remove'
}
