import { groupAddress } from '../../../../actors/vocabulary/addresses.ts'
import type { Caller } from '../../../core/contract/caller.ts'
import type { JobView } from '../../../core/contract/views.ts'
import { readerOf } from '../../../core/governance/reader.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { keysText } from '../../../core/leader/committed-values.ts'

/** Maximum number of groups that get a warning. The job lists the keys of all groups. */
const WARNINGS_MAX = 5

/** Names the keys that a group will receive although no upstream process can run them. */
export function untestedWarnings(
  view: StateView,
  { groups }: JobView,
  { principal }: Caller,
): readonly string[] {
  return groups
    .flatMap(({ group, untested }) => (untested ? [{ group, untested }] : []))
    .slice(0, WARNINGS_MAX)
    .filter(({ group }) => readerOf(view, principal).reads(groupAddress(group)))
    .map(({ group, untested }) => `untested in ${group}: no upstream process can run ${keysText(untested)}`)
}
