import { LINK_FAULT_TEXTS } from '../../../core/contract/node-status.ts'
import { labelsText } from '../../../../actors/domain/node-labels.ts'
import type { NodeHealthView } from '../../../core/contract/analytics-views.ts'
import type { NodeView } from '../../../core/contract/views.ts'
import { isUnhealthy } from '../../../core/kinds/group/revision-progress.ts'
import { send } from '../../data/api.ts'
import { usePermissionBlocker } from '../../data/session.ts'
import { useResource } from '../../data/resource.ts'
import { Action, LiveOnly } from '../../parts/action.tsx'
import { Heading, Loaded, Panel } from '../../parts/panel.tsx'
import { Status } from '../../parts/status.tsx'
import { Table } from '../../parts/table.tsx'
import { Age, Time } from '../../parts/time.tsx'
import { addressHref, plural, nodeHref } from '../../parts/format-text.ts'
import { HealthPlots } from './health-plots.tsx'
import { NodeStatus, NodeStatusTag } from './node-statuses.tsx'
import { GroupLink } from '../../parts/links.tsx'
import { useRoute } from '../../app/route.ts'
import { QuerySelect } from '../../parts/inputs.tsx'
import { RunningValues } from '../groups/running-values.tsx'

export function NodePage({ name }: { readonly name: string }) {
  const path = nodeHref(name)
  const node = useResource<NodeView>(path)
  return (
    <>
      <Heading title={name} kind="node" aside={<a href={addressHref(`node/${name}`)}>State and history</a>}>
        {node.data !== undefined && <NodeStatus of={node.data} />}
      </Heading>
      <Loaded of={node}>
        {found => (
          <>
            <p>
              The agent is {found.liveness === 'alive' ? found.lifecycle : found.liveness} since{' '}
              <Time at={found.since} />.{' '}
              {Object.entries({ ...found.labels, ...found.platform })
                .filter(([, value]) => value !== 'unknown')
                .map(([label, value]) => (
                  <span class="tag" key={label}>
                    {label}={value}
                  </span>
                ))}
            </p>
            {found.bound !== undefined && (
              <p>Token labels: {labelsText(found.bound)}. Group selectors match only these labels.</p>
            )}
            {found.linkFault !== undefined && <p>The node {LINK_FAULT_TEXTS[found.linkFault]}.</p>}
            {found.refusedName !== undefined && (
              <p>
                The agent runs with --name {found.refusedName}, but a node keeps the name that it joined with.
                To rename the node, remove it and join it again.
              </p>
            )}
            <NodeActions node={found} path={path} />
            <Panel title="Groups">
              <Table
                caption="Groups of this node"
                empty="This node is not in any group."
                keyOf={({ group }) => group}
                rows={found.groups}
                columns={[
                  { title: 'Group', cell: ({ group }) => <GroupLink name={group} /> },
                  { title: 'Joined by', cell: ({ via = 'token' }) => via },
                  { title: 'Active revision', cell: ({ active }) => active ?? 'none', isNumber: true },
                  { title: 'Staged revision', cell: ({ staged }) => staged ?? 'none', isNumber: true },
                  {
                    title: 'State',
                    cell: ({ status, stale }) => (
                      <span class="standings">
                        {status && <NodeStatusTag is={status} />}
                        {stale && <Status is="stale" />}
                      </span>
                    ),
                  },
                ]}
              />
            </Panel>
            <Programs node={found} />
            <NodeValues node={found} />
            <LiveOnly>
              <Health path={path} />
            </LiveOnly>
          </>
        )}
      </Loaded>
    </>
  )
}

/** Shows the values of one of the node's groups at a time. */
function NodeValues({ node: { name, groups } }: { readonly node: NodeView }) {
  const chosen = useRoute().query.get('in')
  const names = groups.map(({ group }) => group)
  const group = names.find(one => one === chosen) ?? names[0]
  if (group === undefined) return null
  return (
    <Panel
      title="Values"
      aside={names.length > 1 && <QuerySelect name="in" label="Group" value={group} choices={names} />}
    >
      <RunningValues group={group} node={name} caption="Values of this node" />
    </Panel>
  )
}

/** Lists the processes that read configuration on this node, with their revision and last message. */
function Programs({ node: { processes, liveness } }: { readonly node: NodeView }) {
  const isReporting = liveness === 'alive' || liveness === 'suspect'
  return (
    <Panel title="Processes">
      <Table
        caption="Processes that read configuration on this node"
        empty="No processes have connected to this node’s agent."
        keyOf={({ group, process, instance }) => `${group} ${process} ${instance}`}
        rows={processes}
        columns={[
          { title: 'Process', cell: ({ process }) => process },
          {
            title: 'State',
            cell: one => (
              <Status is={isReporting ? (isUnhealthy(one) ? 'unhealthy' : one.state) : 'unknown'} />
            ),
          },
          { title: 'Group', cell: ({ group }) => <GroupLink name={group} /> },
          { title: 'Applied revision', cell: ({ revision }) => revision ?? 'none', isNumber: true },
          { title: 'Since', cell: ({ since }) => <Age at={since} /> },
          ...(processes.some(({ drifted }) => drifted !== undefined)
            ? [{ title: 'Drifted files', cell: driftedFiles }]
            : []),
          ...(processes.some(({ restartRequired }) => restartRequired !== undefined)
            ? [{ title: 'Restart required', cell: restartKeys }]
            : []),
          { title: 'Last message', cell: ({ message: output = '' }) => output },
        ]}
      />
    </Panel>
  )
}

function restartKeys({ restartRequired = [] }: NodeView['processes'][number]) {
  return <span>{restartRequired.join(', ')}</span>
}

function driftedFiles({ drifted = [] }: NodeView['processes'][number]) {
  return <span>{drifted.join(', ')}</span>
}

function NodeActions({
  node: { name, lifecycle, groups },
  path,
}: {
  readonly node: NodeView
  readonly path: string
}) {
  const of = plural(groups.length, 'group')
  const disabledReason = usePermissionBlocker(`node/${name}`)
  const common = (verb: string) => ({
    verb,
    object: name,
    disabledReason,
    command: `konor node ${verb} ${name}`,
  })
  return (
    <div class="actions">
      {lifecycle === 'draining' ? (
        <Action
          {...common('undrain')}
          effect={`The node receives new revisions again and counts in the rollouts of its ${of}.`}
          act={() => send('POST', `${path}/undrain`)}
        />
      ) : (
        <Action
          {...common('drain')}
          effect={`The node keeps its current configuration and receives no new revisions from its ${of}.`}
          act={() => send('POST', `${path}/drain`)}
        />
      )}
      <Action
        {...common('remove')}
        isDestructive
        effect={`The node leaves its ${of} permanently, and its agent deletes the stored configuration. To join again, it needs a new token.`}
        act={() => send('DELETE', path)}
      />
    </div>
  )
}

/** The agent's measurements. They can report a problem, but are no evidence that its processes work. */
function Health({ path }: { readonly path: string }) {
  const health = useResource<NodeHealthView>(`${path}/health?resolution=10s`)
  return (
    <Panel title="Health">
      <Loaded of={health}>
        {found => (
          <>
            {found.reasons.length > 0 && (
              <p>
                <Status is={found.state} /> {found.reasons.join('; ')}
              </p>
            )}
            <HealthPlots buckets={found.history.buckets} />
          </>
        )}
      </Loaded>
    </Panel>
  )
}
