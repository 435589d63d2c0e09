import { hasHarmedRequests } from '../../../core/contract/evidence-basis.ts'
import { phasesOf } from '../../../core/contract/group-status.ts'
import type { GroupView } from '../../../core/contract/views.ts'
import { Status } from '../../parts/status.tsx'

export function GroupPhases({ group }: { readonly group: GroupView }) {
  return (
    <span>
      {phasesOf(group).map(phase => [<Status key={phase} is={phase} detail={group.reason} />, ' '])}
      {hasHarmedRequests(group.rollout?.evidence) && <Status is="harmed" />}
    </span>
  )
}
