import type { AccessMode } from '../../../actors/cluster/statechart.ts'
import { CLUSTER } from '../../../actors/domain/addresses.ts'
import { accessOf, declaredDocuments, hadOperators } from '../../core/governance/access.ts'
import type { PositionedState } from '../../core/leader/leader.ts'
import type { ComposeOptions } from './compose-options.ts'

/**
 * Returns the access mode that a new leader records. A new cluster is strict, and a strict one stays strict. In any
 * other, the first such record exempts the existing keys and Teams.
 */
export function claimedAccess(
  { view, position }: PositionedState,
  { access, closesAccess = true }: Pick<ComposeOptions, 'access' | 'closesAccess'>,
): AccessMode | undefined {
  const before = accessOf(view)
  if (!closesAccess && before?.closedSeq === undefined) return access
  const strict = view.get(CLUSTER) === undefined || before?.strict === true || access?.strict === true
  const exemptTeams = before?.exemptTeams ?? declaredDocuments(view, 'team').map(({ name }) => name)
  return {
    strict,
    operators: access?.operators ?? null,
    closedSeq: before?.closedSeq ?? position.seq + 1,
    ...(!strict && { exemptTeams }),
    ...(!strict && hadOperators(before) && { hadOperators: true }),
  }
}
