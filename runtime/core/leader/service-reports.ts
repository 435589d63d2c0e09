// Reduces the instances on a node to one report for each service. Stored verdicts depend on it (`derive-verdict.ts`).

import { isKubeSync, type ProcessReport } from '../../../actors/domain/report.ts'
import type { SubscriptionContext } from '../../../actors/subscription/statechart.ts'
import { LOADS, type Loads } from '../contract/service-evidence.ts'

/** One process name on one node. */
export type ServiceReport = Omit<ProcessReport, 'loads'> & { readonly node: string; readonly loads: Loads }

export function serviceReportsOf({ node, known = [] }: SubscriptionContext): readonly ServiceReport[] {
  const running = Map.groupBy(
    known.filter(({ state }) => state !== 'gone'),
    ({ process }) => process,
  )
  return [...running.values()].flatMap(instances => {
    const all = instances.map(one => ({ ...one, node, loads: loadsOf(one) }))
    // `konor run` may only supervise a program that reads the group with its SDK.
    const hasSdk = all.some(({ loads }) => loads === 'sdk')
    return all
      .filter(({ loads }) => !hasSdk || loads !== 'never')
      .sort((one, other) => LOADS.indexOf(one.loads) - LOADS.indexOf(other.loads))
      .slice(0, 1)
  })
}

function loadsOf(report: ProcessReport): Loads {
  if (report.loads !== undefined) return report.loads
  if (report.restartsOnChange || isKubeSync(report)) return 'restart'
  return report.wrapper ? 'unknown' : 'sdk'
}
