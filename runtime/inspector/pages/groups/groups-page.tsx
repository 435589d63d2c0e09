import { labelsText } from '../../../../actors/domain/node-labels.ts'
import type { GroupView } from '../../../core/contract/views.ts'
import { revisionProgressOf } from '../../../core/kinds/group/revision-progress.ts'
import { useAll } from '../../app/list.ts'
import { useRoute } from '../../app/route.ts'
import { Heading } from '../../parts/panel.tsx'
import { Age } from '../../parts/time.tsx'
import { AT_RISK_HREF, GroupsAtRiskPage } from './groups-at-risk.tsx'
import { isRolling } from './is-rolling.ts'
import { GroupPhases } from './group-phases.tsx'
import { StepLink, GroupLink } from '../../parts/links.tsx'
import { ListTable } from '../../parts/table.tsx'
import { isInProgress, phasesOf } from '../../../core/contract/group-status.ts'

export function GroupsPage() {
  return useRoute().query.get('findings') === 'fail' ? <GroupsAtRiskPage /> : <AllGroups />
}

function AllGroups() {
  const groups = useAll<GroupView>('/groups', {
    changesContinuously: ({ items }) => items.some(isRolling),
  })
  return (
    <>
      <Heading
        title="Groups"
        aside={
          <>
            <a href={AT_RISK_HREF} data-now>
              Groups at risk
            </a>
            <StepLink href="/begin/group">New group</StepLink>
          </>
        }
      />
      <ListTable
        of={groups}
        caption="Groups"
        empty="No groups yet."
        keyOf={({ name }) => name}
        searchTextOf={searchTextOf}
        statesOf={statesOf}
        columns={[
          { title: 'Group', cell: ({ name }) => <GroupLink name={name} /> },
          { title: 'State', cell: group => <GroupPhases group={group} /> },
          {
            title: 'Committed',
            cell: ({ committed }) => committed?.revision ?? 'none',
            isNumber: true,
          },
          {
            title: 'Applied',
            cell: ({ counts }) => {
              if (counts.nodes === 0) return <span class="quiet">no nodes</span>
              const { done, of, words } = revisionProgressOf({ counts })
              return words === 'applied' ? `${done}/${of}` : `${done}/${of} delivered`
            },
            isNumber: true,
          },
          { title: 'Policy', cell: ({ policy }) => <a href={`/policies/${policy}`}>{policy}</a> },
          { title: 'Updated', cell: ({ committed }) => <Age at={committed?.at} /> },
        ]}
      />
    </>
  )
}

function statesOf(group: GroupView): readonly string[] {
  const { statuses = [], rolledBack } = group
  return [
    ...phasesOf(group),
    ...(statuses.some(isInProgress) ? ['in progress'] : []),
    ...(statuses.some(({ needsPerson }) => needsPerson) ? ['waits for a person'] : []),
    ...(rolledBack?.outcome === 'rolled-back' ? ['rolled-back'] : []),
  ]
}

function searchTextOf(group: GroupView): string {
  const { name, reason = '', policy, labels } = group
  return [name, ...phasesOf(group), policy, labelsText({ labels }), reason].join(' ')
}
