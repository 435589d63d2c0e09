import type { Engine, EnginePlan } from './engine.ts'

export interface RecordedPlans {
  readonly engine: Engine
  /** The last plan as the engine returned it. */
  readonly lastPlan: () => EnginePlan
  /** The addresses of the notes in that plan that need approval. */
  readonly held: () => readonly (string | undefined)[]
}

/** Wraps an engine, so that a test can read the parts of a plan that a report omits or masks. */
export function recordingPlans(inner: Engine): RecordedPlans {
  let last: EnginePlan | Error = new Error('no plan was made')
  const lastPlan = (): EnginePlan => {
    if (last instanceof Error) throw last
    return last
  }
  const plan: Engine['plan'] = async (engineContext, isDestroy) => {
    last = await inner.plan(engineContext, isDestroy).catch((thrown: Error) => thrown)
    return lastPlan()
  }
  return {
    engine: { ...inner, plan },
    lastPlan,
    held: () => (lastPlan().notes ?? []).filter(one => one.needsApproval).map(one => one.address),
  }
}
