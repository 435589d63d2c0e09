// `konor run` writes all its files at each revision, so a change of one key also ends the local edits of other files.

import { groupAddress } from '../../../../actors/domain/addresses.ts'
import { DRIFTED_FILES_MAX } from '../../../../actors/domain/report.ts'
import { readerOf } from '../../../core/governance/reader.ts'
import { contextOf, isDone } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { formatNames } from '../../../lib/text/format-names.ts'

const WARNINGS_MAX = 20
const FILES_NAMED_MAX = 10
const NODES_NAMED_MAX = 3

/** Names the drifted files of the groups that get a new revision. `view` is the state before the change. */
export function driftWarnings(
  view: StateView,
  principal: string,
  targets: readonly { readonly group: string }[],
): readonly string[] {
  const reader = readerOf(view, principal)
  const warnings = targets.flatMap(({ group }) => {
    const { nodesByPath, mayHaveMore } = driftIn(view, group)
    if (nodesByPath.size === 0 || !reader.mayList(groupAddress(group))) return []
    const start = `this change overwrites drifted files in group ${group}`
    if (!reader.mayReadText(groupAddress(group))) return `${start}, whose paths you cannot view`
    const files = [...nodesByPath].map(
      ([path, nodes]) => `${path} (${formatNames([...nodes], NODES_NAMED_MAX)})`,
    )
    const more = mayHaveMore ? '. The log of konor run may name more' : ''
    return `${start}: ${formatNames(files, FILES_NAMED_MAX)}${more}. A local edit stays only if the change contains it`
  })
  if (warnings.length <= WARNINGS_MAX) return warnings
  return [...warnings.slice(0, WARNINGS_MAX), 'more groups have drifted files than these warnings name']
}

function driftIn(view: StateView, group: string) {
  const nodesByPath = new Map<string, Set<string>>()
  let mayHaveMore = false
  for (const record of view.listBelow(`sub/${group}/`)) {
    if (isDone(record)) continue
    const { node, known = [] } = contextOf(record)
    const lists = known.flatMap(({ drifted }) => (drifted === undefined ? [] : [drifted]))
    // The processes of a node share the limit of its report.
    mayHaveMore ||= lists.some(paths => paths.length * lists.length >= DRIFTED_FILES_MAX)
    for (const path of lists.flat())
      nodesByPath.set(path, (nodesByPath.get(path) ?? new Set<string>()).add(node))
  }
  return { nodesByPath, mayHaveMore }
}
