import { runStep, type StepOutcome, type StepContext } from './run-step.ts'
import { type Step, keptUntilReason } from './plan-pass.ts'
import { NEW_APP } from './state.ts'

/** The outcome of a sync's steps. */
export interface StepsResult {
  readonly steps: readonly Step[]
  /** False if konta was signaled to stop before all steps finished. */
  readonly isWhole: boolean
  readonly failed: readonly string[]
  /** Applications that failed for the first time. Hooks run for them. */
  readonly newlyFailed: readonly string[]
  /** Applications that were changed successfully. */
  readonly done: readonly string[]
}

/**
 * Runs the steps until konta is signaled to stop. A broken application does not block the others.
 *
 * A blocked application, for example by a port that another releases later in the same sync, is retried after that,
 * and both attempts count as one. An application that left the repository is removed only when the new applications
 * run, because one of them may replace it.
 */
export async function runSteps(
  tools: Omit<StepContext, 'blocked'>,
  wanted: readonly Step[],
): Promise<StepsResult> {
  const { state, signal, log } = tools
  const ends = new Map<Step, StepOutcome>()
  const missingFor = (step: Step): readonly string[] =>
    step.do === 'remove' ? (step.after ?? []).filter(name => state.appState(name).good === null) : []
  let isWhole = true
  let round = wanted
  while (round.length > 0 && isWhole) {
    const before = new Map(round.map(({ app }) => [app, state.appState(app)]))
    const blocked = new Set<string>()
    for (const planned of round) {
      if (signal?.aborted === true) isWhole = false
      if (!isWhole) break
      // A blocked application may be blocked by the very application that is being removed.
      const missing = missingFor(planned).find(name => !blocked.has(name))
      const step: Step =
        missing === undefined ? planned : { do: 'block', app: planned.app, reason: keptUntilReason(missing) }
      ends.set(step, await runStep({ ...tools, blocked }, step))
      if (ends.get(step) === 'cut off') isWhole = false
    }
    const lastChange = round.findLastIndex(step => changesContainers(step) && ends.get(step) === 'well')
    round = round.filter(({ app }, index) => index < lastChange && blocked.has(app))
    for (const { app } of round) {
      log(`${app}: retrying because other applications have changed`)
      const { applied } = state.appState(app)
      await state.saveApp(app, { ...(before.get(app) ?? NEW_APP), applied })
    }
  }
  for (const [step, end] of ends) {
    if (step.do !== 'remove' || end !== 'well') continue
    const { app } = step
    const { good } = state.appState(app)
    const [missing] = missingFor(step)
    if (missing === undefined || good === null) {
      const leftovers = await tools.compose.leftovers(app).catch((thrown: Error) => [thrown.message])
      for (const text of leftovers) log(`${app}: ${text}`, 'warn')
      await state.removeApp(app)
    } else if (isWhole) {
      // The removed application was not the blocker, so restore it.
      ends.delete(step)
      const reason = keptUntilReason(missing)
      const restore = { do: 'heal', app, release: good, why: 'drift', isExact: true, reason } as const
      ends.set(restore, await runStep({ ...tools, blocked: new Set() }, restore))
    }
  }
  const steps = [...ends.keys()]
  const stepsWith = (...ended: readonly StepOutcome[]): readonly Step[] =>
    steps.filter(step => ended.includes(ends.get(step) ?? 'cut off'))
  return {
    steps,
    isWhole,
    failed: stepsWith('failed', 'failed again').map(({ app }) => app),
    newlyFailed: stepsWith('failed').map(({ app }) => app),
    done: stepsWith('well')
      .filter(changesContainers)
      .map(({ app }) => app),
  }
}

export function changesContainers(step: Step): boolean {
  return step.do === 'deploy' || step.do === 'heal' || step.do === 'remove'
}
