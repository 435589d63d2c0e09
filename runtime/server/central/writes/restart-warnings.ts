// An undo has no waves, so a process that applies changes by restarting can lose all its replicas at once.

import { groupAddress, nodeAddress } from '../../../../actors/domain/addresses.ts'
import type { RevisionContent } from '../../../../actors/domain/group-plan.ts'
import { bundleFor } from '../../../../actors/domain/layering.ts'
import { readerOf } from '../../../core/governance/reader.ts'
import { contextAt, contextOf, isDone } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { groupNamed } from '../../../core/leader/state-queries.ts'
import { formatNames } from '../../../lib/text/format-names.ts'

const NAMED_MAX = 10

type Target = RevisionContent & { readonly group: string }

/** `targets` has the content that an undo gives each group. */
export function restartWarnings(
  view: StateView,
  principal: string,
  targets: readonly Target[],
): readonly string[] {
  const reader = readerOf(view, principal)
  const names = targets.flatMap(target =>
    restartedProcesses(view, target).map(([process, count]) =>
      reader.mayReadText(groupAddress(target.group))
        ? `${process} in ${target.group} (${count} replicas)`
        : 'a process that you cannot view',
    ),
  )
  if (names.length === 0) return []
  return [
    `this undo restarts all replicas without waves: ${formatNames([...new Set(names)], NAMED_MAX)}. If a start takes over 12 s, they can all be down together. To use the policy's waves instead, set the earlier values with konor config set or konor apply after the job has ended`,
  ]
}

/** Like `restartWarnings`, for the rollback of one group. Null means the default revision. */
export function rollbackRestartWarnings(
  view: StateView,
  principal: string,
  group: string,
  to: number | null,
): readonly string[] {
  const { candidate, committed, previous, revisions = [] } = groupNamed(view, group) ?? {}
  const byDefault = candidate ? committed : previous
  const target = to === null ? byDefault : revisions.find(({ revision }) => revision === to)
  return target ? restartWarnings(view, principal, [{ ...target, group }]) : []
}

/** Counts the running replicas of each process that has several, if every one of them will restart. */
function restartedProcesses(view: StateView, target: Target): readonly (readonly [string, number])[] {
  const counts = new Map<string, number>()
  const staying = new Set<string>()
  for (const record of view.listBelow(`sub/${target.group}/`)) {
    const { node, offline, digest, known = [] } = contextOf(record)
    if (isDone(record) || offline) continue
    const isChanged = digest !== bundleFor(target, contextAt(view, nodeAddress(node))?.bound).digest
    for (const { process, state, restartsOnChange } of known) {
      if (state === 'gone') continue
      // A process that rejected the change still runs its earlier values.
      if (isChanged && restartsOnChange && state === 'running')
        counts.set(process, (counts.get(process) ?? 0) + 1)
      else staying.add(process)
    }
  }
  return [...counts].filter(([process, count]) => count > 1 && !staying.has(process))
}
