import { groupNamed, groupsLayering } from '../../engine/lookups.ts'
import type { GroupOutcome } from '../../control/views.ts'
import type { StateView } from '../../kernel/kernel-state.ts'

/**
 * What became of a version of a path, group by group. The job that declared it may have rolled out a later one, and
 * another job this one: the revisions of the groups tell, and what the job says of groups where none of them does.
 */
export function versionOutcomes(
  view: StateView,
  path: string,
  version: number,
  ofJob: readonly GroupOutcome[],
): readonly GroupOutcome[] {
  const groups = groupsLayering(view, path).filter(({ sets }) => sets.includes(path))
  const toldOf = new Map(ofJob.map(one => [one.group, one]))
  const names = new Set([...groups.map(({ name }) => name), ...ofJob.map(({ group }) => group)])
  return [...names].flatMap(group => {
    const told = toldOf.get(group)
    const revisions = groupNamed(view, group)?.revisions ?? []
    const having = revisions.filter(({ pins }) => pins[path]?.version === version)
    const one = having.find(({ outcome }) => outcome === 'committed') ?? having[0]
    if (one === undefined) {
      const other = revisions.find(({ revision }) => revision === told?.revision)?.pins[path]
      return told === undefined || other !== undefined ? [] : [told]
    }
    const { revision, outcome } = one
    const reason = told?.outcome === outcome ? told.reason : undefined
    return [{ group, revision, outcome, ...(reason === undefined ? {} : { reason }) }]
  })
}
