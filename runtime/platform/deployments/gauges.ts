import type { Metrics } from '../../server/api/metrics/create-metrics.ts'
import type { StateView } from '../../core/kernel/kernel-state.ts'
import { conditionOf } from './reads/deployment-reads.ts'
import { DEPLOYMENT_STATES } from '../../core/contract/deployment-states.ts'
import { driftCheckFailure } from './drift-schedule.ts'
import { contextOf } from '../../core/kernel/actor-record.ts'
import { namespacePaths, namespacesOf } from '../../core/governance/namespaces.ts'
import { quotaAt, quotaUsageOf } from './quotas.ts'

/** These bound the number of series. */
const NAMESPACES_MAX = 200
const QUOTAS_MAX = 1_000

export function setDeploymentGauges(metrics: Metrics, view: StateView): void {
  const stacks = view.list('stack')
  const states = stacks.map(record => conditionOf(view, record).state)
  for (const state of DEPLOYMENT_STATES)
    metrics.set('konor_deployments', { state }, states.filter(one => one === state).length)
  const failing = stacks.filter(one => driftCheckFailure(view, contextOf(one))).length
  metrics.set('konor_deployments_drift_check_failing', {}, failing)
  const owned = stacks.flatMap((record, index) => {
    const namespace = nearestNamespace(view, contextOf(record).path)
    return namespace === undefined ? [] : { namespace, state: states[index] }
  })
  metrics.resetGauge('konor_namespace_deployments')
  const byNamespace = [...Map.groupBy(owned, one => one.namespace)].sort(([a], [b]) => (a < b ? -1 : 1))
  for (const [namespace, own] of byNamespace.slice(0, NAMESPACES_MAX))
    for (const state of DEPLOYMENT_STATES)
      metrics.set(
        'konor_namespace_deployments',
        { namespace, state },
        own.filter(one => one.state === state).length,
      )
  setQuotaGauges(metrics, view)
}

function nearestNamespace(view: StateView, path: string): string | undefined {
  return namespacesOf(view, path).toSorted((a, b) => b.path.length - a.path.length)[0]?.path
}

function setQuotaGauges(metrics: Metrics, view: StateView): void {
  const quotas = namespacePaths(view)
    .toSorted()
    .flatMap(namespace =>
      Object.entries(quotaAt(view, namespace) ?? {}).map(([of, max]) => ({ namespace, of, max })),
    )
  metrics.resetGauge('konor_namespace_quota_limit')
  metrics.resetGauge('konor_namespace_quota_used')
  for (const { max, ...labels } of quotas.slice(0, QUOTAS_MAX)) {
    metrics.set('konor_namespace_quota_limit', labels, max)
    metrics.set('konor_namespace_quota_used', labels, quotaUsageOf(view, labels.namespace, labels.of))
  }
}
