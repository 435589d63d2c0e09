import { contextAt } from '../../../core/kernel/actor-record.ts'
import { CLUSTER } from '../../../../actors/domain/addresses.ts'
import type { HealthView } from '../../../core/contract/fleet-views.ts'
import type { Leader } from '../../../core/leader/leader.ts'
import { recoveryModeMessage } from '../../../core/leader/own-history.ts'
import { indexText } from './record-index.ts'

export type HealthCheck = HealthView['checks'][number]

/**
 * Reports ready if all checks pass, both the state's and the runtime's. A runtime check overrides a state check of the
 * same name.
 */
export function healthView(
  { view, position }: Pick<Leader, 'view' | 'position'>,
  { clusterId, version }: { readonly clusterId: string; readonly version: string },
  hostChecks: readonly HealthCheck[],
): HealthView {
  const cluster = contextAt(view, CLUSTER)
  const recoveryReason = recoveryModeMessage(view)
  const ofState: readonly HealthCheck[] = [
    {
      name: 'cluster',
      ok: cluster?.id === clusterId,
      detail: cluster === undefined ? 'the cluster is not initialized yet' : `cluster ${cluster.id}`,
    },
    {
      name: 'leader',
      ok: position.epoch > 0,
      detail: position.epoch > 0 ? `epoch ${position.epoch}` : 'no leader has been elected yet',
    },
    { name: 'state', ok: position.seq > 0, detail: `journal applied up to ${indexText(position)}` },
    // Recovery mode still counts as ready, because its purpose is to serve reads.
    ...(recoveryReason === undefined ? [] : [{ name: 'role', ok: true, detail: recoveryReason }]),
  ]
  const checks = [
    ...ofState.map(check => hostChecks.find(({ name }) => name === check.name) ?? check),
    ...hostChecks.filter(check => !ofState.some(({ name }) => name === check.name)),
  ]
  const { timeline, epoch } = position
  const role = recoveryReason === undefined ? {} : { role: 'looking' as const }
  return {
    ready: checks.every(({ ok }) => ok),
    ...role,
    checks,
    cluster: clusterId,
    timeline,
    epoch,
    version,
  }
}
