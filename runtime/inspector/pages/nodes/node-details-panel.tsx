import type { ComponentChildren } from 'preact'
import { useLayoutEffect, useRef } from 'preact/hooks'
import type { NodeTimeline } from '../../../core/contract/timeline-views.ts'
import type { GroupView, NodeView } from '../../../core/contract/views.ts'
import { currentRoute, navigate, useRoute, withQuery } from '../../app/route.ts'
import { useResource } from '../../data/resource.ts'
import { Loaded } from '../../parts/panel.tsx'
import { Status } from '../../parts/status.tsx'
import { Time } from '../../parts/time.tsx'
import { clockTime, plural, nodeHref, groupHref } from '../../parts/format-text.ts'
import { useRolloutTimeline } from '../groups/use-rollout-timeline.ts'
import { RevisionChanges } from '../groups/revision-changes.tsx'
import { STATUS_STYLES, NodeStatus, NodeStatusTag } from './node-statuses.tsx'

/** Maximum number of groups shown per node. The node's page shows all. */
const GROUPS_MAX = 3

interface SelectedNode {
  readonly node: string
  /** Defaults to the page's group, or to the node's groups. */
  readonly group?: string
  /** Defaults to the group's candidate or committed revision. */
  readonly revision?: number
}

/** Opens `NodeDetailsPanel`. The selection is in the URL, so that it can be shared. */
export function showNode({ node, group, revision }: SelectedNode): void {
  const changes = { node, in: group ?? null, of: revision?.toString() ?? null }
  navigate(withQuery(currentRoute(), changes), { replace: true })
}

export function NodeButton({ children, ...shown }: SelectedNode & { readonly children: ComponentChildren }) {
  return (
    <button type="button" class="bare node-name" onClick={() => showNode(shown)}>
      {children}
    </button>
  )
}

/** A side panel that explains a node's status: its processes, their last messages, its timeline and the changes. */
export function NodeDetailsPanel({ group }: { readonly group?: string }) {
  const { query } = useRoute()
  const name = query.get('node')
  if (name === null) return null
  return (
    <NodeDetails
      key={name}
      name={name}
      group={query.get('in') ?? group}
      revision={Number(query.get('of')) || undefined}
    />
  )
}

interface NodeDetailsProps {
  readonly name: string
  readonly group: string | undefined
  readonly revision: number | undefined
}

function NodeDetails({ name, group, revision }: NodeDetailsProps) {
  const path = nodeHref(name)
  const node = useResource<NodeView>(path)
  const heading = useRef<HTMLHeadingElement>(null)
  const opener = useRef(document.activeElement as HTMLElement | null)
  useLayoutEffect(() => heading.current?.focus({ preventScroll: true }), [])
  const close = (): void => {
    navigate(withQuery(currentRoute(), { node: null, in: null, of: null }), { replace: true })
    opener.current?.focus({ preventScroll: true })
  }
  return (
    <section
      class="node-why"
      aria-label={`Node ${name}`}
      onKeyDown={({ key }) => key === 'Escape' && close()}
    >
      <header>
        <h2 ref={heading} tabIndex={-1}>
          <a href={path}>{name}</a>
        </h2>
        {node.data !== undefined && <NodeStatus of={node.data} />}
        <button type="button" onClick={close}>
          Close
        </button>
      </header>
      <Loaded of={node}>
        {found => {
          const isFailing = (one: string): boolean =>
            found.processes.some(({ group: own, state }) => own === one && state !== 'running')
          const groups = group === undefined ? found.groups.map(one => one.group) : [group]
          const displayed = groups
            .toSorted((a, b) => Number(isFailing(b)) - Number(isFailing(a)))
            .slice(0, GROUPS_MAX)
          return (
            <>
              <p>
                {Object.entries(found.labels).map(([label, value]) => (
                  <span class="tag" key={label}>
                    {label}={value}
                  </span>
                ))}
              </p>
              {found.liveness !== 'alive' && (
                <p class="note warn">
                  The node is {found.liveness} since <Time at={found.since} />. The details below are from its
                  last report.
                </p>
              )}
              {displayed.map(one => (
                <InGroup key={one} node={found} group={one} revision={revision} />
              ))}
              {groups.length === 0 && <p class="quiet">This node is not in any group.</p>}
              {groups.length > displayed.length && (
                <a href={path}>{plural(groups.length - displayed.length, 'more group')}</a>
              )}
            </>
          )
        }}
      </Loaded>
    </section>
  )
}

interface InGroupProps {
  readonly node: NodeView
  readonly group: string
  readonly revision: number | undefined
}

function InGroup({ node, group, revision: chosen }: InGroupProps) {
  const path = groupHref(group)
  const { data } = useResource<GroupView>(chosen === undefined ? path : undefined)
  const revision = chosen ?? (data?.candidate ?? data?.committed)?.revision
  const timeline = useRolloutTimeline(group, revision, node.name)
  const active = node.groups.find(one => one.group === group)?.active ?? null
  const programs = node.processes.filter(one => one.group === group)
  const last = timeline.data?.way?.steps.at(-1)
  const displayed = programs.flatMap(({ message: output }) => output ?? [])
  const refusal = last?.is === 'refused' ? last : undefined
  return (
    <>
      {refusal !== undefined && (
        <p class="note bad">
          This node rejected revision {revision} of {group} at {clockTime(refusal.at)}.
        </p>
      )}
      <h3>
        Status in <a href={path}>{group}</a>
      </h3>
      <p>The agent serves {active === null ? 'no revision' : `revision ${active}`}.</p>
      {programs.length === 0 && <p class="quiet">No process on this node reads the group.</p>}
      {programs.map(({ process, instance, state, revision: runs, message: output, restartRequired }) => (
        <div key={`${process} ${instance}`}>
          <p class="standings">
            <strong>{process}</strong> <Status is={state} tone={state === 'running' ? 'good' : undefined} />{' '}
            <span class="quiet">{runs === null ? 'no revision applied' : `applied revision ${runs}`}</span>
          </p>
          {restartRequired && <p class="note warn">Restart required for {restartRequired.join(', ')}.</p>}
          {output !== undefined && <pre class="last-lines">{output}</pre>}
        </div>
      ))}
      {revision !== undefined && (
        <>
          <h3>Changes in revision {revision}</h3>
          <RevisionChanges group={group} revision={revision} />
          <h3>Timeline of revision {revision}</h3>
          <Loaded of={timeline}>
            {({ way: nodeTimeline, unknown, isPartial }) => {
              if (nodeTimeline !== undefined)
                return <Steps nodeTimeline={nodeTimeline} displayed={displayed} />
              if (isPartial) return <p class="quiet">Reading the journal…</p>
              return (
                <p class="quiet">
                  {unknown
                    ? `The timeline is not available: ${unknown}.`
                    : 'The rollout has not reached this node.'}
                </p>
              )
            }}
          </Loaded>
        </>
      )}
    </>
  )
}

/** @param displayed messages that are already shown above */
function Steps({
  nodeTimeline: { steps },
  displayed,
}: {
  readonly nodeTimeline: NodeTimeline
  readonly displayed: readonly string[]
}) {
  const last = steps.at(-1)?.is
  const isThrough = last === 'applied' || last === 'has it'
  const isStoredUnknown = isThrough && !steps.some(({ is }) => is === 'stored')
  return (
    <>
      <ol class="way-steps">
        {steps.map(({ at, is, reason }) => (
          <li key={`${at} ${is}`}>
            <time dateTime={at}>{clockTime(at)}</time>
            <span>
              <NodeStatusTag is={is} />{' '}
              {is === last && is !== 'applied' && is !== 'refused' && (
                <span class="quiet">({STATUS_STYLES[is].description})</span>
              )}
            </span>
            {reason !== undefined && !displayed.some(output => reason.endsWith(output)) && (
              <pre class="last-lines">{reason}</pre>
            )}
          </li>
        ))}
      </ol>
      {isStoredUnknown && <p class="quiet">Central did not record when the agent staged this revision.</p>}
    </>
  )
}
