import type { Verdict, VerdictBasis } from '../../../actors/domain/verdict.ts'

/** Each basis of a rollout's evidence, with its result and a sentence for users. */
export const EVIDENCE_BASES = {
  'failed-requests': ['harmed', 'Requests failed with the change'],
  'worse-requests': ['harmed', 'Requests look worse with the change'],
  warning: ['harmed', 'Refusals, slow answers, stopped work or a metric raised a warning'],
  rejections: ['harmed', 'Processes rejected the change'],
  'failed-check': ['harmed', 'A health check failed'],
  'failure-after-commit': ['harmed', 'Failures followed the commit'],
  'passed-requests': ['tested', 'Requests were no worse with the change'],
  'passed-checks': ['tested', 'The health checks passed'],
  pending: ['untested', 'No verdict yet'],
  unclear: ['untested', 'The requests allow no verdict'],
  'few-requests': ['untested', 'A process served too few requests to compare'],
  unloaded: ['untested', 'A service may not have loaded the change'],
  unwatched: ['untested', 'The rollout does not watch requests'],
  skipped: ['untested', 'The rollout did not wait for a verdict'],
  stopped: ['untested', 'The rollout ended early'],
  unrecorded: ['untested', 'The rollout ended without a stored verdict'],
} as const satisfies Record<VerdictBasis, readonly [Verdict['result'], string]>

export type EvidenceBasis = keyof typeof EVIDENCE_BASES

export function basisText(basis: EvidenceBasis): string {
  return EVIDENCE_BASES[basis][1]
}

/** Whether the nodes that applied a change are harmed by it. A rejection shows in the status of its own node. */
export function harmsAppliedNodes(evidence: { readonly basis: EvidenceBasis } | undefined): boolean {
  return (
    evidence !== undefined &&
    evidence.basis !== 'rejections' &&
    EVIDENCE_BASES[evidence.basis][0] === 'harmed'
  )
}

/** Whether the requests of an open rollout show harm, which may soon roll it back. */
export function hasHarmedRequests(evidence: { readonly basis: EvidenceBasis } | undefined): boolean {
  return evidence?.basis === 'failed-requests' || evidence?.basis === 'worse-requests'
}
