import { deploymentStateAddress } from '../../../../actors/domain/addresses.ts'
import { contextAt } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { keysText } from '../../../core/leader/committed-values.ts'
import type { PreparedOrder } from '../../../core/leader/preparation.ts'
import { changedKeys } from '../../../core/manifest/edit-entries.ts'

const WARNINGS_MAX = 20

/**
 * Warns that an apply does not keep the inputs of deployments. Central has no record of their last manifest, so
 * an input counts as edited if another caller declared it, or if the manifest restores its previous value.
 */
export function deploymentEditWarnings(view: StateView, orders: readonly PreparedOrder[]): readonly string[] {
  return orders
    .flatMap(({ path, order }) => {
      const stack = contextAt(view, deploymentStateAddress(path))
      if (stack === undefined) return []
      const { declared, applied, previous } = stack
      const inputs = order.spec.with ?? {}
      const earlier = (applied?.digest === declared.digest ? previous : applied) ?? declared
      const fresh = new Set(changedKeys(earlier.spec.with ?? {}, inputs))
      const keys = [...changedKeys(declared.spec.with ?? {}, inputs)].filter(
        key => declared.by !== order.by || !fresh.has(key),
      )
      if (keys.length === 0) return []
      return `${path}: the manifest overwrites ${keysText(keys)} (job ${declared.jobs[0]} by ${declared.by}). An apply does not keep the inputs of a deployment, so copy an edit into the manifest`
    })
    .slice(0, WARNINGS_MAX)
}
