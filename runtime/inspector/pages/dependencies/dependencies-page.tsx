import { useMemo, useEffect, useRef, useState } from 'preact/hooks'
import { type ComponentChild, h } from 'preact'
import type { DependenciesView, DependencyNode, Touched } from '../../../core/contract/platform-views.ts'
import { useResource } from '../../data/resource.ts'
import { Copyable } from '../../parts/action.tsx'
import { Heading, Loaded, Panel } from '../../parts/panel.tsx'
import { type Column, LongTable } from '../../parts/table.tsx'
import { deploymentHref, plural, groupHref } from '../../parts/format-text.ts'
import { DeploymentStatus } from '../deployments/deployment-status.tsx'
import { dependenciesHref, Links } from '../deployments/references.tsx'
import type { PlacedNode } from '../../../core/drawing/statechart-drawing.ts'
import { offerOf, drawDependencies } from '../../../core/drawing/dependency-picture.ts'
import { type Box, folderOf } from '../../../core/drawing/collapse-dependencies.ts'
import type { Shape } from '../../../core/drawing/shapes.ts'
import { withQuery } from '../../app/route.ts'
import { layOutInWorker } from '../../statechart/statechart.tsx'

const NAMED_MAX = 20

/** Text is unreadable below this scale, so a wider graph scrolls. */
const SCALE_MIN = 0.85

interface DependencyGraphProps {
  readonly view: DependenciesView
  readonly selected: string | undefined
}

/**
 * Shows the deployments that reference each other. With a path, shows that deployment's dependencies and the impact of
 * changing it.
 */
export function DependenciesPage({ path }: { readonly path?: string }) {
  const query = path === undefined ? '' : `?path=${encodeURIComponent(path)}`
  const graph = useResource<DependenciesView>(`/dependencies${query}`)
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
            {view.touches !== undefined && <AffectedResources touches={view.touches} />}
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

function AffectedResources({ touches: { deployments, groups, hasOthers } }: { readonly touches: Touched }) {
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
          {...{ columns, searchTextOf }}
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

function searchTextOf({ path, state, uses }: DependencyNode): string {
  return `${path} ${state} ${uses}`
}

/** The graph of `konor get dependencies -o svg`, with links. */
function DependencyGraph({ view, selected }: DependencyGraphProps) {
  const picture = useMemo(() => drawDependencies(view, selected), [view, selected])
  const key = JSON.stringify(picture.graph)
  const [laid, setLaid] = useState<{ readonly key: string; readonly placed?: PlacedNode }>()
  useEffect(() => {
    let isGone = false
    layOutInWorker(picture.graph).then(
      placed => isGone || setLaid({ key, placed }),
      () => isGone || setLaid({ key }),
    )
    return () => {
      isGone = true
    }
  }, [key])
  // Keep the previous graph while the next one is laid out.
  const shown = useRef<Shape | undefined>(undefined)
  if (laid?.key === key) shown.current = laid.placed && picture.shapes(laid.placed, hrefOf)
  const svg = shown.current
  if (svg === undefined)
    return <p class="quiet">{laid?.key === key ? 'The graph could not be drawn.' : 'Drawing the graph…'}</p>
  const width = Number(svg.attributes?.['width'])
  const style = { width: '100%', height: 'auto', maxWidth: `${width}px`, minWidth: `${width * SCALE_MIN}px` }
  return (
    <>
      <p class="quiet">
        Arrows show the flow of outputs. Deployments on the left are created first and deleted last.
        {picture.isFolded && ' A stacked box represents several deployments and links to their list.'}
      </p>
      <div class="scrolling" tabIndex={0} role="group" aria-label="Dependency graph">
        {h('svg', { ...svg.attributes, style }, svg.children?.map(elementOf))}
      </div>
    </>
  )
}

function elementOf({ tag, attributes, fill, stroke, text, children }: Shape): ComponentChild {
  const style = { ...(fill && { fill: `var(--${fill})` }), ...(stroke && { stroke: `var(--${stroke})` }) }
  return h(tag, { ...attributes, style }, text, children?.map(elementOf))
}

function hrefOf(box: Box): string {
  if (box.length === 1) return deploymentHref(folderOf(box))
  const list = { path: '/deployments', query: new URLSearchParams() }
  return withQuery(list, { below: folderOf(box), uses: offerOf(box) ?? null })
}
