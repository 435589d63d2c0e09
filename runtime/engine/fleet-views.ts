import type { Revision } from '../../actors/vocabulary/revision.ts'
import type { EntryDiff } from './views.ts'

/** What nodes run that restored or copied data lacks: what taking over changes on them. */
export interface FleetDiffView {
  readonly changed: boolean
  readonly groups: readonly FleetGroupDiff[]
  /** On a central that only looks: how much of the fleet it has seen. */
  readonly look?: {
    /** Nodes that have told what they run. */
    readonly told: number
    /** Nodes that have not come, and those whose agents cannot tell: nothing is known of what they run. */
    readonly unheard: readonly string[]
    readonly tooOld: readonly string[]
    /** What agents call themselves whose keys this data does not know. */
    readonly unknownNodes: readonly string[]
    /** Groups that a node serves, and is not in by this data. */
    readonly unknownGroups: readonly string[]
  }
}

export interface FleetGroupDiff {
  readonly group: string
  /** Decides how the nodes get this data. */
  readonly policy: string
  /** The newest revision that was committed to its nodes. */
  readonly running: Revision
  /** From that revision to this data; left out while no node has given its bundle. */
  readonly changes?: readonly EntryDiff[]
}
