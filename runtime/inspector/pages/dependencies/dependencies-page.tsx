import { useMemo } from 'preact/hooks'
import type { DependenciesView, DependencyNode, Touched } from '../../../control/platform-views.ts'
import { useResource } from '../../data/resource.ts'
import { Copyable } from '../../parts/action.tsx'
import { Heading, Loaded, Panel } from '../../parts/panel.tsx'
import { type Column, LongTable } from '../../parts/table.tsx'
import { deploymentHref, plural } from '../../parts/words.ts'
import { DeploymentStatus, isUnderWay } from '../deployments/deployment-status.tsx'
import { dependenciesHref, Links } from '../deployments/references.tsx'
import { DependencyGraph } from './dependency-graph.tsx'

const NAMED_MAX = 20

/** All deployments that refer to each other; with a path, what that one needs and what a change of it would touch. */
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
        <Heading title={path} kind="dependencies" aside={<a href={deploymentHref(path)}>its deployment</a>} />
      )}
      <Loaded of={graph}>
        {view => (
          <>
            {view.touches !== undefined && <Touches touches={view.touches} />}
            {view.nodes.length === 0 ? <NoReferences /> : <Graph view={view} path={path} />}
            {path === undefined && view.unconnected > 0 && (
              <p class="quiet">
                Not shown: <a href="/deployments">{plural(view.unconnected, 'deployment')}</a> without a
                reference to or from them.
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
        No deployment that you may see refers to another. An order takes a value from another deployment so:
      </p>
      <Copyable text="konor deploy postgres /shop/db --from network=/platform/network#id" />
    </>
  )
}

function Touches({ touches: { deployments, groups, hasOthers } }: { readonly touches: Touched }) {
  return (
    <Panel title="What a change of its outputs would touch">
      {deployments.length > 0 && (
        <p>
          {plural(deployments.length, 'deployment')} may be planned anew, in this order:{' '}
          <Links names={deployments} hrefOf={deploymentHref} countMax={NAMED_MAX / 4} />.
        </p>
      )}
      {groups.length > 0 && (
        <p>
          The processes of {plural(groups.length, 'group')} may get new values:{' '}
          <Links names={groups} hrefOf={name => `/groups/${encodeURIComponent(name)}`} countMax={NAMED_MAX} />
          .
        </p>
      )}
      {hasOthers && <p class="note warn">It may touch more, which you have no role to see.</p>}
      {deployments.length + groups.length === 0 && !hasOthers && <p>No other deployment, and no group.</p>}
    </Panel>
  )
}

function Graph({ view, path }: { readonly view: DependenciesView; readonly path: string | undefined }) {
  const columns = useMemo(() => columnsOf(view), [view])
  return (
    <>
      <DependencyGraph view={view} asked={path} />
      <Panel title="In the order of making">
        <LongTable
          caption="Deployments in the order of making"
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
      title: 'Needs',
      cell: ({ path }) => <Links names={needs.get(path) ?? []} hrefOf={deploymentHref} countMax={3} />,
    },
    { title: 'A change', cell: ({ path }) => <a href={dependenciesHref(path)}>what it would touch</a> },
  ]
}

function wordsOf({ path, state, uses }: DependencyNode): string {
  return `${path} ${state} ${uses}`
}
