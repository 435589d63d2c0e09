import { CLUSTER } from '../../../actors/domain/addresses.ts'
import { versionSkew } from '../../core/contract/version-skew.ts'
import { contextOf, isDone, nodeStateOf } from '../../core/kernel/actor-record.ts'
import type { StateView } from '../../core/kernel/kernel-state.ts'
import type { Clock } from '../../lib/ports/clock.ts'
import { ALERTS } from './alert-kinds.ts'
import type { Condition, Finding } from './watch-conditions.ts'

/** Maximum number of nodes that the alert lists. */
const NAMED_MAX = 5

interface SkewedNode {
  readonly name: string
  readonly version: string
  readonly skew: string
}

/**
 * Raises one alert for all live nodes whose version has differed from central's for longer than the upgrade grace
 * period.
 */
export function versionSkewCondition(central: string, clock: Pick<Clock, 'monotonicMs'>): Condition {
  let sinceMs: number | undefined
  return {
    kind: 'other-versions',
    evaluate(view) {
      const others = skewedNodesIn(view, central)
      if (others.length === 0) {
        sinceMs = undefined
        return []
      }
      sinceMs ??= clock.monotonicMs()
      // After a restart, central does not know how long the skew has lasted, so it retains an existing alert.
      if (clock.monotonicMs() - sinceMs < ALERTS['other-versions'].afterMs) return undefined
      return [findingOf(others, central)]
    },
  }
}

function skewedNodesIn(view: StateView, central: string): readonly SkewedNode[] {
  return view.list('node').flatMap(record => {
    const { name, version } = contextOf(record)
    const skew = versionSkew(version, central)
    if (skew === undefined || isDone(record)) return []
    const { liveness } = nodeStateOf(record)
    return liveness === 'offline' ? [] : [{ name, version, skew }]
  })
}

function findingOf(others: readonly SkewedNode[], central: string): Finding {
  const named = others.slice(0, NAMED_MAX).map(({ name, version, skew }) => `${name} ${version} (${skew})`)
  const more = others.length > NAMED_MAX ? ` and ${others.length - NAMED_MAX} more` : ''
  return {
    subject: CLUSTER,
    summary: `central runs ${central}, but some agents run a different version: ${named.join(', ')}${more}. Run \`konor get nodes\` for the current list`,
    evidence: { central, nodes: others.length },
  }
}
