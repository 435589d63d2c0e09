import { type Address, hasKind, pathAfterKind } from '../../../../actors/domain/address.ts'
import { policyRunAddress } from '../../../../actors/domain/addresses.ts'
import { allProcessesOf } from '../../../../actors/subscription/idle-processes.ts'
import { contextOf, isDone } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { accepts, activeStates } from '../../../core/leader/awaits-user.ts'
import { inputOf } from '../../../core/leader/input-of.ts'
import type { Leader } from '../../../core/leader/leader.ts'
import { groupNamed } from '../../../core/leader/state-queries.ts'
import type { Logger } from '../../../lib/ports/logger.ts'

const SYSTEM = {
  principal: 'system',
  scopes: ['admin', 'system'],
  message: 'the processes already ran these values',
} as const

/**
 * Promotes a group's first revision if its processes ran those values before. A bake would test nothing, and the first
 * change would have no revision to roll back to. Only the nodes' reports count, so no API key can claim that.
 */
export function commitRunningData(leader: Leader, logger: Logger): () => void {
  const promoting = new Set<string>()
  const check = (group: string): void => {
    const seen = promoting.has(group) ? undefined : unchangedFirstRevision(leader.view, group)
    if (seen === undefined) return
    promoting.add(group)
    void leader
      .submit(() => ({ input: inputOf(SYSTEM, 'control', { group, action: 'promote', seen }) }))
      .then(
        () => {
          promoting.delete(group)
          check(group)
        },
        (err: unknown) => {
          promoting.delete(group)
          logger.warn({ err, group }, 'cannot promote the first revision')
        },
      )
  }
  for (const record of leader.view.list('group')) check(contextOf(record).name)
  return leader.onFolded(({ changed }) => new Set([...changed].flatMap(groupOf)).forEach(check))
}

function groupOf(address: Address): readonly string[] {
  const isRelevant = hasKind(address, 'sub') || hasKind(address, 'policy-run')
  return isRelevant ? pathAfterKind(address).split('/', 1) : []
}

function unchangedFirstRevision(view: StateView, group: string): number | undefined {
  const { committed, candidate } = groupNamed(view, group) ?? {}
  if (committed !== null || !candidate) return undefined
  const { revision } = candidate
  const run = view.get(policyRunAddress(group, revision))
  if (run === undefined || isDone(run) || !accepts(activeStates(run), 'PROMOTE')) return undefined
  const nodes = view.listBelow(`sub/${group}/`).filter(record => !isDone(record))
  const isUnchanged = nodes
    .map(record => allProcessesOf(contextOf(record)))
    .every(all => all.length > 0 && all.every(one => one.unchanged && one.revision === revision))
  return nodes.length > 0 && isUnchanged ? revision : undefined
}
