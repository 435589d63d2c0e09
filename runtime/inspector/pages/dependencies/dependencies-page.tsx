import { useMemo } from 'preact/hooks'
import type { DependenciesView, DependencyNode, Touched } from '../../../core/contract/platform-views.ts'
import { useResource } from '../../data/resource.ts'
import { Copyable } from '../../parts/action.tsx'
import { Heading, Loaded, Panel } from '../../parts/panel.tsx'
import { type Column, LongTable } from '../../parts/table.tsx'
import { deploymentHref, plural, groupHref } from '../../parts/format-text.ts'
import { DeploymentStatus, isUnderWay } from '../deployments/deployment-status.tsx'
import { dependenciesHref, Links } from '../deployments/references.tsx'
import { DependencyGraph } from './dependency-graph.tsx'

const NAMED_MAX = 20

/**
 * Shows the deployments that reference each other. With a path, shows that deployment's dependencies and the impact of
 * changing it.
 */
export function DependenciesPage({ path }: { readonly path?: string }) {
  const query = path === undefined ? '' : `?path=${encodeURIComponent(path)}`
  const graph = useResource<DependenciesView>(`/dependencies${query}`, {
    isOpen: ({ nodes }) => nodes.some(isUnderWay),
  })
  return (
    <>
      {path === undefined ? (
        <Heading title="Dependencies" />
      ) : (
        <Heading
          title={path}
          kind="dependencies"
          aside={<a href={deploymentHref(path)}>View deployment</a>}
        />
      )}
      <Loaded of={graph}>
        {view => (
          <>
            {view.touches !== undefined && <Touches touches={view.touches} />}
            {view.nodes.length === 0 ? <NoReferences /> : <Graph view={view} path={path} />}
            {path === undefined && view.unconnected > 0 && (
              <p class="quiet">
                Not shown: <a href="/deployments">{plural(view.unconnected, 'deployment')}</a> without
                dependencies or dependents.
              </p>
            )}
          </>
        )}
      </Loaded>
    </>
  )
}

function NoReferences() {
  return (
    <>
      <p>
        No deployments that you can see depend on each other. To use another deployment’s output as an input,
        run:
      </p>
      <Copyable text="konor deploy postgres /shop/db --from network=/platform/network#id" />
    </>
  )
}

function Touches({ touches: { deployments, groups, hasOthers } }: { readonly touches: Touched }) {
  return (
    <Panel title="Impact of an output change">
      {deployments.length > 0 && (
        <p>
          {plural(deployments.length, 'deployment')} may be planned again, in this order:{' '}
          <Links names={deployments} hrefOf={deploymentHref} countMax={NAMED_MAX / 4} />.
        </p>
      )}
      {groups.length > 0 && (
        <p>
          Processes in {plural(groups.length, 'group')} may receive new values:{' '}
          <Links names={groups} hrefOf={groupHref} countMax={NAMED_MAX} />.
        </p>
      )}
      {hasOthers && <p class="note warn">The change may also affect resources that you cannot see.</p>}
      {deployments.length + groups.length === 0 && !hasOthers && (
        <p>No other deployments or groups are affected.</p>
      )}
    </Panel>
  )
}

function Graph({ view, path }: { readonly view: DependenciesView; readonly path: string | undefined }) {
  const columns = useMemo(() => columnsOf(view), [view])
  return (
    <>
      <DependencyGraph view={view} selected={path} />
      <Panel title="Creation order">
        <LongTable
          caption="Deployments in creation order"
          empty=""
          keyOf={node => node.path}
          rows={view.nodes}
          isAll
          {...{ columns, wordsOf }}
        />
      </Panel>
    </>
  )
}

function columnsOf({ edges }: DependenciesView): readonly Column<DependencyNode>[] {
  const needs = new Map<string, readonly string[]>()
  for (const { from, to } of edges) needs.set(from, [...(needs.get(from) ?? []), to])
  return [
    { title: 'Step', cell: ({ step }) => step, isNumber: true },
    { title: 'Deployment', cell: ({ path }) => <a href={deploymentHref(path)}>{path}</a> },
    { title: 'State', cell: node => <DeploymentStatus of={node} /> },
    { title: 'Offer', cell: ({ uses }) => uses },
    {
      title: 'Depends on',
      cell: ({ path }) => <Links names={needs.get(path) ?? []} hrefOf={deploymentHref} countMax={3} />,
    },
    { title: 'Impact', cell: ({ path }) => <a href={dependenciesHref(path)}>View change impact</a> },
  ]
}

function wordsOf({ path, state, uses }: DependencyNode): string {
  return `${path} ${state} ${uses}`
}
