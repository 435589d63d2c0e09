import { CLUSTER } from '../../../actors/vocabulary/addresses.ts'
import { versionSkew } from '../../core/contract/version-skew.ts'
import { contextOf, isDone, valueOf } from '../../core/kernel/actor-record.ts'
import type { StateView } from '../../core/kernel/kernel-state.ts'
import type { Clock } from '../../lib/ports/clock.ts'
import { SKEW } from './anomalies/skewed-versions.ts'
import type { Condition, Finding } from './watch-conditions.ts'

/** Nodes that the alert names. */
const NAMED_MAX = 5

interface Other {
  readonly name: string
  readonly version: string
  readonly skew: string
}

/** One alert for all living nodes that have run another version than central for longer than an upgrade takes. */
export function otherVersions(central: string, clock: Pick<Clock, 'monotonicMs'>): Condition {
  let sinceMs: number | undefined
  return {
    kind: 'other-versions',
    whyOver: 'all live nodes run the same version as central',
    look(view) {
      const others = othersIn(view, central)
      if (others.length === 0) {
        sinceMs = undefined
        return []
      }
      sinceMs ??= clock.monotonicMs()
      // A central that has just started does not know for how long: an alert from before stays.
      if (clock.monotonicMs() - sinceMs < SKEW.graceMs) return undefined
      return [findingOf(others, central)]
    },
  }
}

function othersIn(view: StateView, central: string): readonly Other[] {
  return view.list('node').flatMap(record => {
    const { name, version } = contextOf(record)
    const skew = versionSkew(version, central)
    if (skew === undefined || isDone(record)) return []
    const { liveness } = valueOf(record) as { readonly liveness?: string }
    return liveness === 'offline' ? [] : [{ name, version, skew }]
  })
}

function findingOf(others: readonly Other[], central: string): Finding {
  const named = others.slice(0, NAMED_MAX).map(({ name, version, skew }) => `${name} ${version} (${skew})`)
  const more = others.length > NAMED_MAX ? ` and ${others.length - NAMED_MAX} more` : ''
  return {
    subject: CLUSTER,
    summary: `central runs ${central}, but some agents run a different version: ${named.join(', ')}${more}. Run \`konor get nodes\` for the current list`,
    evidence: { central, nodes: others.length },
  }
}
