import type { Revision } from '../../../actors/domain/revision.ts'
import { contextOf } from '../../core/kernel/actor-record.ts'
import type { StateView } from '../../core/kernel/kernel-state.ts'
import type { RequestVerdict } from './requests/judge-requests.ts'

/** A process that has judged a canary pod sends no counts. The job must not report that uptime decided for it. */
export function withCanaryVerdicts(
  verdict: RequestVerdict,
  view: StateView,
  { group, revision }: { readonly group: string; readonly revision: Revision },
): RequestVerdict {
  const { unjudged = [], findings, memory } = verdict
  if (unjudged.every(({ hasCounts }) => hasCounts)) return verdict
  const reports = view
    .listBelow(`sub/${group}/`)
    .map(record => contextOf(record))
    .flatMap(({ active, known = [] }) => (active === revision ? known : []))
  const rest = unjudged.filter(({ process }) => {
    const own = reports.filter(one => one.process === process && one.state === 'running')
    return own.length === 0 || own.some(({ canary }) => canary !== 'judged')
  })
  if (rest.length === unjudged.length) return verdict
  const isOnlyEvidence = verdict.isUnjudged && memory.wave.length === 0
  return {
    ...verdict,
    unjudged: rest,
    isUnjudged: false,
    findings: isOnlyEvidence
      ? ['the requests of a canary pod passed, and uptime decides the rest of the bake']
      : findings,
  }
}
