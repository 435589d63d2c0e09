// The steps in the views of a policy and of a rollout.

import type { ResolvedPolicy } from '../../../../actors/domain/group-plan.ts'
import type { StateConfig } from '../../../../actors/domain/statechart.ts'
import type { RolloutContext } from '../../../../actors/rollout/context.ts'
import { machineNamed } from '../../../../policies/kit/policy-statechart.ts'
import { currentStep, type PolicyStep, policySteps } from '../../../../policies/kit/policy-steps.ts'
import { chainOf } from '../../../../policies/resolve-policy.ts'
import type { RolloutView } from '../../../core/contract/views.ts'
import { type ActorRecord, contextOf, isDone } from '../../../core/kernel/actor-record.ts'
import { CORE_STATECHARTS } from '../../../core/leader/statecharts.ts'
import { stateText } from './lookup.ts'

/** Clients poll a rollout, and its policy does not change. */
const known = new WeakMap<ResolvedPolicy, readonly PolicyStep[]>()

export function chartOf({ chart }: ResolvedPolicy): StateConfig {
  return machineNamed(chart) ?? CORE_STATECHARTS.find(({ name }) => name === chart)?.config ?? {}
}

function stepsOf(policy: ResolvedPolicy): readonly PolicyStep[] {
  const cached = known.get(policy)
  if (cached !== undefined) return cached
  const steps = policySteps(chartOf(policy), policy.options)
  known.set(policy, steps)
  return steps
}

/** Includes the policies that follow through `then`. A partial list would mislead, so all of them must have steps. */
export function stepsField(policy: ResolvedPolicy | null | undefined): Pick<RolloutView, 'steps'> {
  const lists = policy ? chainOf(policy).map(stepsOf) : [[]]
  return lists.some(({ length }) => length === 0) ? {} : { steps: lists.flat().map(({ text }) => text) }
}

export function rolloutStepFields(
  { policy, cohort }: RolloutContext,
  run: ActorRecord<'policy-run'> | undefined,
): Pick<RolloutView, 'steps' | 'step'> {
  const { steps } = stepsField(policy)
  if (policy === null || steps === undefined) return {}
  if (run === undefined || isDone(run)) return { steps }
  const own = contextOf(run).wave === undefined ? undefined : cohort
  const index = currentStep(run.machine.chart.config, stepsOf(policy), stateText(run), own)
  return index === undefined ? { steps } : { steps, step: index + 1 }
}
