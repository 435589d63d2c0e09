import type { JobInput } from '../../../../actors/job/context.ts'
import type { GroupContext } from '../../../../actors/group/context.ts'
import { configSetAddress } from '../../../../actors/domain/address.ts'
import { digestOf } from '../../../../actors/domain/canonical/digest.ts'
import { isSameSelector } from '../../../../actors/domain/node-labels.ts'
import { contextAt } from '../../kernel/actor-record.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import type { GroupChange } from './declare-body.ts'
import { isSameLayering } from '../../../../actors/domain/layering.ts'
import type { AfterSpec } from '../../../../actors/domain/group-order.ts'
import { comparedSettings } from '../../../../actors/group/settings.ts'

/** Every field except the labels affects what a group's nodes run, or how a change is checked on its way there. */
export function changesWhatRuns(before: GroupContext | undefined, after: GroupChange): boolean {
  return (
    before === undefined ||
    !hasSameLayers(before, after) ||
    !isSameSelector(before.selector, after.selector) ||
    before.namespace !== after.namespace ||
    digestOf(comparedSettings(before)) !== digestOf(comparedSettings(after))
  )
}

export function isSameAfter(one: AfterSpec | undefined, other: AfterSpec | undefined): boolean {
  return digestOf(one ?? null) === digestOf(other ?? null)
}

export function hasSameLayers(before: GroupContext, after: GroupChange): boolean {
  return before.policy === after.policy && isSameLayering(before, after)
}

/** Returns true if the path had this content before, or the job only removes changes. Both were already approved. */
export function wasPublished(view: StateView, job: JobInput, path: string, digest: string): boolean {
  if (job.undoneVersions !== undefined) return true
  const versions = contextAt(view, configSetAddress(path))?.versions ?? []
  return versions.some(one => !one.deleted && one.digest === digest)
}
