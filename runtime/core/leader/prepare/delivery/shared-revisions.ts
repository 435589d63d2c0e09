// Finds the upstream revisions whose failed requests a soak may leave out, because they have nothing new for its group.

import { jobAddress } from '../../../../../actors/domain/addresses.ts'
import type { SoakEvidence } from '../../../../../actors/domain/group-order.ts'
import type { Revision } from '../../../../../actors/domain/revision.ts'
import type { GroupContext, GroupRevision } from '../../../../../actors/group/context.ts'
import { outcomeIn } from '../../../../../actors/job/context.ts'
import { contextAt } from '../../../kernel/actor-record.ts'
import type { StateView } from '../../../kernel/kernel-state.ts'
import { groupNamed } from '../../state-queries.ts'
import { isReverted, lastChange } from '../../suspected-change.ts'

/** @param planned the paths that the waiting group will use. */
export function sharedField(
  view: StateView,
  name: string,
  planned: readonly string[],
  upstream: readonly string[],
): Pick<SoakEvidence, 'shared'> {
  const waiting = groupNamed(view, name)
  const own = waiting?.committed?.pins
  if (waiting === undefined || own === undefined) return {}
  const paths = [...new Set([...Object.keys(own), ...planned])]
  const shared = upstream.flatMap(group => {
    const context = groupNamed(view, group)
    if (context?.requests === undefined) return []
    const limit = firstUndelivered(view, context, waiting)
    const found = context.revisions.find(
      ({ revision, outcome, pins }) =>
        outcome === 'committed' &&
        revision < limit &&
        paths.every(path => pins[path] === undefined || pins[path].digest === own[path]?.digest),
    )
    return found ? { group, revision: found.revision } : []
  })
  return shared.length > 0 ? { shared } : {}
}

/** A job can write one value to a different path for each group, so equal pins do not prove that it has arrived. */
function firstUndelivered(view: StateView, upstream: GroupContext, waiting: GroupContext): Revision {
  const committed = new Set(waiting.revisions.flatMap(committedJobs))
  const isDelivered = (first: string): boolean => {
    const chain = new Set([first])
    for (const id of chain) {
      const job = contextAt(view, jobAddress(id))
      if (job === undefined || committed.has(id)) return true
      if (!job.groups.includes(waiting.name)) return id === first
      const { outcome } = outcomeIn(job.outcomes, waiting.name) ?? {}
      if (outcome === 'committed' || outcome === 'unchanged') return true
      if (job.supersededBy !== null) chain.add(job.supersededBy)
    }
    return false
  }
  const found = upstream.revisions.findLast(
    one =>
      !committedJobs(one).every(isDelivered) &&
      !isReverted(view, upstream, lastChange(view, upstream, one.revision) ?? {}),
  )
  return found?.revision ?? Infinity
}

function committedJobs({ outcome, kind, job, carries = [] }: GroupRevision): readonly string[] {
  return outcome === 'committed' && kind !== 'restore' && job !== '' ? [job, ...carries] : []
}
