// What a declaration changes about a group.

import { ABSENT_AFTER_DEFAULT, type GroupContext } from '../../../../actors/group/context.ts'
import { configSetAddress } from '../../../../actors/vocabulary/address.ts'
import { digestOf } from '../../../../actors/vocabulary/canonical/digest.ts'
import { durationMs } from '../../../../actors/vocabulary/duration.ts'
import { isSameSelector } from '../../../../actors/vocabulary/node-labels.ts'
import { contextAt } from '../../kernel/actor-record.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import type { GroupChange } from './declare-body.ts'

/** Everything but the labels of a group decides what its nodes run, or how carefully a change reaches them. */
export function changesWhatRuns(before: GroupContext | undefined, after: GroupChange): boolean {
  return (
    before === undefined ||
    !hasSameLayers(before, after) ||
    !isSameSelector(before.selector, after.selector) ||
    before.namespace !== after.namespace ||
    absentAfterMs(before) !== absentAfterMs(after) ||
    digestOf(before.processes ?? []) !== digestOf(after.processes ?? [])
  )
}

export function hasSameLayers(before: GroupContext, after: GroupChange): boolean {
  return before.policy === after.policy && before.sets.join() === after.sets.join()
}

/** `konor get` prints the default, and applying that changes nothing. */
function absentAfterMs({ absentAfter = ABSENT_AFTER_DEFAULT }: Pick<GroupContext, 'absentAfter'>): number {
  return durationMs(absentAfter)
}

/** Whether a path had this content before: then others have agreed to it already. */
export function wasPublished(view: StateView, path: string, digest: string): boolean {
  const versions = contextAt(view, configSetAddress(path))?.versions ?? []
  return versions.some(one => !one.deleted && one.digest === digest)
}
