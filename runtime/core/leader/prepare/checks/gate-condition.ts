// What the conditions of `gate.ts` receive and return.

import type { Layered } from '../../../../../actors/domain/layering.ts'
import type { Caller } from '../../../contract/caller.ts'
import type { Entries, ManifestDocument } from '../../../manifest/manifest-document.ts'
import type { Preparation } from '../../preparation.ts'
import type { Delivery } from '../delivery/partial-pins.ts'

/** A group's layers, with the stored entries of each path. */
export interface LayerValues extends Layered {
  readonly entries: ReadonlyMap<string, Entries>
}

export interface GroupValues {
  readonly group: string
  /** Undefined if the group has no revision yet, or runs an adopted bundle. */
  readonly committed: LayerValues | undefined
  readonly planned: LayerValues
}

/** The job whose plan is checked. */
export interface GatedJob {
  readonly delivery: Delivery
  /** The documents that are declared together with the plan, and the paths that are deleted with it. */
  readonly documents: readonly ManifestDocument[]
  readonly removed: readonly string[]
  /** The groups that the job declares, or whose layers it changes. */
  readonly declaredGroups: ReadonlySet<string>
  /** The author of a new job, who alone receives the cause. Otherwise the cause is stored, and other teams read it. */
  readonly caller: Caller | undefined
}

/** Whether the job's plan commits at once, so that the gate can only warn. */
export function isExempt({ delivery: { job } }: GatedJob): boolean {
  return job.immediate === 'undo' || job.isGoingBack === true
}

/** The result for a group past a condition's work limit. The job checks it again in a plan for that group alone. */
export const NOT_CHECKED = 'its values have not been checked yet'

/** Returns why a group must not receive its planned values, as a clause that contains no value. */
export type GroupCheck = (values: GroupValues) => string | undefined

/** Returns the check for the groups of one plan, or undefined if no group can fail it. */
export type GateCondition = (preparation: Preparation, job: GatedJob) => GroupCheck | undefined
