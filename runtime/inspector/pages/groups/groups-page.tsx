import { labelsText } from '../../../../actors/domain/node-labels.ts'
import type { GroupView } from '../../../core/contract/views.ts'
import { revisionProgressOf } from '../../../core/kinds/group/revision-progress.ts'
import { useAll } from '../../app/list.ts'
import { Heading } from '../../parts/panel.tsx'
import { Status } from '../../parts/status.tsx'
import { Age } from '../../parts/time.tsx'
import { isOpen, isRolling } from './is-open.ts'
import { stateLabel } from './rollout-card.tsx'
import { StepLink, GroupLink } from '../../parts/links.tsx'
import { ListTable } from '../../parts/table.tsx'

export function GroupsPage() {
  const groups = useAll<GroupView>('/groups', {
    changesContinuously: ({ items }) => items.some(isRolling),
    isOpen: ({ items }) => items.some(isOpen),
  })
  return (
    <>
      <Heading title="Groups" aside={<StepLink href="/begin/group">New group</StepLink>} />
      <ListTable
        of={groups}
        caption="Groups"
        empty="No groups yet."
        keyOf={({ name }) => name}
        searchTextOf={searchTextOf}
        statesOf={statesOf}
        columns={[
          { title: 'Group', cell: ({ name }) => <GroupLink name={name} /> },
          {
            title: 'State',
            cell: group => (
              <span>
                <Status is={stateLabel(group)} detail={group.reason} />{' '}
                {group.held.length > 0 && <Status is="held" />}
              </span>
            ),
          },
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

function statesOf({ state, held, rollout, wentBack }: GroupView): readonly string[] {
  return [
    state,
    ...(rollout?.needsPerson || state === 'paused' ? ['waits for a person'] : []),
    ...(held.length > 0 ? ['held'] : []),
    ...(wentBack?.outcome === 'rolled-back' ? ['rolled-back'] : []),
  ]
}

function searchTextOf({ name, state, reason = '', policy, held, labels }: GroupView): string {
  return [name, state, policy, labelsText({ labels }), reason, held.length === 0 ? '' : 'held'].join(' ')
}
