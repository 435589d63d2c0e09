import type { Metrics } from '../../server/api/metrics/create-metrics.ts'
import type { StateView } from '../../core/kernel/kernel-state.ts'
import { conditionOf } from './reads/deployment-reads.ts'
import { DEPLOYMENT_STATES } from '../../core/contract/deployment-states.ts'
import { driftCheckFailure } from './drift-schedule.ts'
import { contextOf } from '../../core/kernel/actor-record.ts'

export function setDeploymentGauges(metrics: Metrics, view: StateView): void {
  const stacks = view.list('stack')
  const states = stacks.map(record => conditionOf(view, record).state)
  for (const state of DEPLOYMENT_STATES)
    metrics.set('konor_deployments', { state }, states.filter(one => one === state).length)
  const failing = stacks.filter(one => driftCheckFailure(view, contextOf(one))).length
  metrics.set('konor_deployments_drift_check_failing', {}, failing)
  metrics.set('konor_deployments_unlooked', {}, failing)
}
