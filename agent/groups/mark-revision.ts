import type { RevisionMark } from '../../actors/domain/revision-mark.ts'
import { type HeldGeneration, sameGeneration } from '../store/group-record.ts'
import { candidateOf, type GroupState } from './group-state.ts'

/** Returns the mark of the active generation, or of the candidate. */
export function markOf(state: GroupState, generation: HeldGeneration): RevisionMark | undefined {
  const { desire, record } = state
  if (isImmediate(state, generation)) return { kind: 'immediate' }
  if (bakeMsOf(state, generation) > 0)
    return {
      kind: 'trial',
      ...(desire?.candidate?.ignoreRequests && { ignoreRequests: true }),
      ...(desire?.afterCommit?.refusals && { onRefusals: 'rollback' }),
    }
  const isFallback = record.fallback !== null && sameGeneration(record.active, generation)
  return isFallback ? { kind: 'immediate' } : undefined
}

/** Until a desired state arrives, the record identifies a pending mitigation. */
function isImmediate({ desire, record, mitigation }: GroupState, generation: HeldGeneration): boolean {
  if (desire !== null) return desire.immediate?.includes(generation.revision) === true
  return record.active?.outcome === 'pending' && sameGeneration(mitigation?.generation ?? null, generation)
}

/** After a restart of the agent, the stored rules apply until central sends them again. */
function bakeMsOf(state: GroupState, generation: HeldGeneration): number {
  const { desire, exposure, record } = state
  if (!sameGeneration(candidateOf(state), generation)) return 0
  if (desire !== null) return desire.candidate?.bake?.bakeMs ?? 0
  return (record.bake ?? exposure)?.rules.bakeMs ?? 0
}
