// `rollout undo` and `rollout abort` change no ConfigSet, so a comparison with the last manifest cannot find them.

import { jobAddress } from '../../../../actors/domain/addresses.ts'
import type { GroupContext, GroupRevision } from '../../../../actors/group/context.ts'
import { outcomeIn } from '../../../../actors/job/context.ts'
import { contextAt } from '../../kernel/actor-record.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import type { Entries } from '../../manifest/manifest-document.ts'
import { pinnedEntries } from '../committed-values.ts'
import { parseCause } from '../parse-cause.ts'
import type { Preparation } from '../preparation.ts'
import { groupsLayering } from '../state-queries.ts'
import { heldChange } from './baseline.ts'
import { declaredSet } from './documents-to-changes.ts'
import { agreeAt } from './patches.ts'

/** The declared values of one path that a user rolled back in one group. */
export interface UserRollback {
  readonly group: string
  /** The job that delivered the values. */
  readonly job: string
  readonly keys: readonly string[]
  readonly running: Entries
}

export function userRollbacks(preparation: Preparation, path: string): readonly UserRollback[] {
  const [head, agree] = [declaredSet(preparation, path), agreeAt(preparation, path)]
  return groupsLayering(preparation.view, path).flatMap(group => {
    const pin = group.committed?.pins[path]
    if (pin === undefined || pin.digest === head.digest) return []
    const discarded = discardedRevisions(preparation.view, group)
    const held = new Set(discarded.length === 0 ? [] : heldChange(preparation, group, path).keys)
    return discarded.flatMap(({ job, pins: { [path]: stopped } }) => {
      if (stopped === undefined || held.size === 0) return []
      const entries = pinnedEntries(preparation, stopped)
      const keys = [...held].filter(key => agree(key, entries, head.entries))
      for (const key of keys) held.delete(key)
      return keys.length === 0
        ? []
        : { group: group.name, job, keys, running: pinnedEntries(preparation, pin) }
    })
  })
}

function discardedRevisions(view: StateView, { name, revisions }: GroupContext): readonly GroupRevision[] {
  return revisions.flatMap((one, index) => {
    if (one.kind === 'rollback')
      return revisions.find(({ outcome }, at) => at > index && outcome === 'committed') ?? []
    if (one.outcome === 'committed' || one.isWithdrawn === true) return []
    const { reason } = outcomeIn(contextAt(view, jobAddress(one.job))?.outcomes ?? [], name) ?? {}
    return one.outcome === 'aborted' || parseCause(reason)?.code === 'rolled-back' ? one : []
  })
}
