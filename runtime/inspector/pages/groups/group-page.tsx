import { hasHarmedRequests } from '../../../core/contract/evidence-basis.ts'
import { laggingText } from '../../../core/contract/node-delivery.ts'
import type { GroupNodeView, GroupView } from '../../../core/contract/views.ts'
import { useAll } from '../../app/list.ts'
import { useRoute, withQuery } from '../../app/route.ts'
import { useResource } from '../../data/resource.ts'
import { describeUnhealthyProcess } from '../../../core/kinds/group/revision-progress.ts'
import { isAwaited, nodeStatusOf, urgencyOf } from '../../../core/contract/node-status.ts'
import { Heading, Loaded, Panel } from '../../parts/panel.tsx'
import { LongTable } from '../../parts/table.tsx'
import { Age } from '../../parts/time.tsx'
import { addressHref, pathHref, groupHref } from '../../parts/format-text.ts'
import { NodeMap } from '../nodes/node-map.tsx'
import { NodeButton, NodeDetailsPanel } from '../nodes/node-details-panel.tsx'
import { STATUS_STYLES, NodeStatusTag } from '../nodes/node-statuses.tsx'
import { RolloutTimeline } from './rollout-timeline.tsx'
import { isRolling } from './is-rolling.ts'
import { Revisions } from './revisions.tsx'
import { GroupPhases } from './group-phases.tsx'
import { CurrentRollout } from './current-rollout.tsx'
import { ConfigStatus } from './config-status.tsx'
import { labelsText } from '../../../../actors/domain/node-labels.ts'
import { StepLink } from '../../parts/links.tsx'
import { GroupValues } from './running-values.tsx'
import { FailsLink, GroupProtection } from './group-protection.tsx'

export function GroupPage({ name }: { readonly name: string }) {
  const path = groupHref(name)
  const group = useResource<GroupView>(path, { changesContinuously: isRolling })
  return (
    <>
      <Heading
        title={name}
        kind="group"
        aside={
          <>
            <a href={addressHref(`group/${name}`)}>State and history</a>
            <StepLink href={`${path}/edit`}>Edit group</StepLink>
          </>
        }
      >
        {group.data !== undefined && <GroupPhases group={group.data} />}
        {group.data !== undefined && <FailsLink group={group.data} />}
      </Heading>
      <Loaded of={group}>
        {found => (
          <>
            {found.failure === undefined && found.rollout === undefined && found.reason !== undefined && (
              <p class="note warn">{found.reason}</p>
            )}
            {found.rollout === undefined && found.frozen !== undefined && (
              <p class="note warn">{found.frozen}</p>
            )}
            {found.lagging && <p class="note warn">{laggingText(found.lagging)}</p>}
            <CurrentRollout group={found} />
            {found.rollout !== undefined &&
              found.reason !== undefined &&
              found.reason !== found.rollout.reason && <p class="note warn">{found.reason}</p>}
            <SelectedTimeline group={found} />
            <GroupNodes path={path} group={found} />
            <GroupProtection group={found} />
            <ConfigStatus group={found} />
            <p>
              ConfigSets:{' '}
              {found.sets.map((set, index) => (
                <>
                  {index > 0 && ', then '}
                  <a href={pathHref(set)}>{set}</a>
                </>
              ))}
              {found.overrides?.map(({ where, set }) => (
                <>
                  , then <a href={pathHref(set)}>{set}</a> where {labelsText({ labels: where })}
                </>
              ))}
              {found.merge === 'deep' && '. Maps merge key by key'}. Policy:{' '}
              <a href={`/policies/${found.policy}`}>{found.policy}</a>.
            </p>
            <Revisions path={path} group={found} />
            <Effective group={name} />
            <NodeDetailsPanel group={name} />
          </>
        )}
      </Loaded>
    </>
  )
}

/**
 * Shows the rollout that the URL names. Defaults to the running one, then the rolled-back one, then the last committed
 * one.
 */
function SelectedTimeline({
  group: { name, candidate, rolledBack, committed },
}: {
  readonly group: GroupView
}) {
  const route = useRoute()
  const newest = candidate?.revision ?? rolledBack?.revision ?? committed?.revision
  const revision = Number(route.query.get('rollout')) || newest
  if (revision === undefined) return null
  const back = revision !== newest && (
    <a href={withQuery(route, { rollout: null })}>Back to revision {newest}</a>
  )
  return <RolloutTimeline group={name} revision={revision} aside={back} />
}

function GroupNodes({ path, group }: { readonly path: string; readonly group: GroupView }) {
  const revision = group.rollout?.revision ?? group.committed?.revision
  const changesContinuously = isRolling(group) && group.rollout?.needsPerson !== true
  const nodes = useAll<GroupNodeView>(`${path}/nodes?awaited=true`, {
    changesContinuously: () => changesContinuously,
  })
  const emptyText = hasHarmedRequests(group.rollout?.evidence)
    ? 'The processes have applied the change, but their requests are worse with it.'
    : 'No nodes are in progress or have problems.'
  return (
    <Panel title="Nodes" aside={<StepLink href={`/begin/machine?group=${group.name}`}>Add a node</StepLink>}>
      <NodeMap group={group.name} isRolling={changesContinuously} />
      <Loaded of={nodes}>
        {({ items, next }) => (
          <LongTable
            caption="Nodes in progress or with problems"
            empty={next === null ? emptyText : 'None found so far.'}
            keyOf={({ node }) => node}
            rows={items
              .filter(one => isAwaited(one, revision))
              .toSorted(
                (a, b) => urgencyOf(nodeStatusOf(a, revision)) - urgencyOf(nodeStatusOf(b, revision)),
              )}
            searchTextOf={one =>
              `${one.node} ${STATUS_STYLES[nodeStatusOf(one, revision)].label} ${reasonOf(one)}`
            }
            isAll={next === null}
            prefix="node-"
            columns={[
              {
                title: 'Node',
                cell: ({ node }) => <NodeButton node={node}>{node}</NodeButton>,
              },
              { title: 'State', cell: one => <NodeStatusTag is={nodeStatusOf(one, revision)} /> },
              { title: 'Revision', cell: ({ active }) => active ?? 'none', isNumber: true },
              { title: 'Processes', cell: ({ processes }) => programNames(processes) },
              { title: 'Reason', cell: reasonOf },
              { title: 'Since', cell: ({ since }) => <Age at={since} /> },
            ]}
          />
        )}
      </Loaded>
    </Panel>
  )
}

function programNames(processes: GroupNodeView['processes']): string {
  return [...new Set(processes.map(({ process }) => process))].join(', ') || 'none'
}

function reasonOf({ progress, fallback, processes }: GroupNodeView): string {
  return progress?.reason ?? describeUnhealthyProcess(processes) ?? fallback?.reason ?? ''
}

function Effective({ group }: { readonly group: string }) {
  return (
    <Panel
      title="Effective values"
      aside={
        <a href={`/audit/ran?group=${encodeURIComponent(group)}`} data-now>
          Point-in-time lookup
        </a>
      }
    >
      <GroupValues group={group} caption="Effective values" />
    </Panel>
  )
}
