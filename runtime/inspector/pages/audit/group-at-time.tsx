import type { MomentView } from '../../../core/contract/record-views.ts'
import type { DiffView, GroupNodeView, GroupView } from '../../../core/contract/views.ts'
import { useAll } from '../../app/list.ts'
import { pointInTimeOf } from '../../data/point-in-time.ts'
import { useResource } from '../../data/resource.ts'
import { Copyable } from '../../parts/action.tsx'
import { EntryChanges } from '../../parts/diff.tsx'
import { displayName } from '../../../core/contract/display-name.ts'
import { Loaded, Panel } from '../../parts/panel.tsx'
import { Status } from '../../parts/status.tsx'
import { LongTable } from '../../parts/table.tsx'
import { formatDateTime, plural, groupHref, nodeHref } from '../../parts/format-text.ts'
import { GroupValues } from '../groups/running-values.tsx'

const OWN_POINT_IN_TIME = { hasOwnPointInTime: true } as const

interface GroupAtTimeProps {
  readonly name: string
  readonly time: string
  readonly moment: MomentView
}

/** Shows a group's revision, values and node reports at a point in time. */
export function GroupAtTime({ name, time, moment: { seq, at, until } }: GroupAtTimeProps) {
  const { pathAt } = pointInTimeOf(String(seq))
  const path = groupHref(name)
  const group = useResource<GroupView>(pathAt(path), OWN_POINT_IN_TIME)
  if (group.problem?.status === 404)
    return (
      <p class="note warn">
        Group {name} did not exist on {formatDateTime(time)}.
      </p>
    )
  return (
    <Loaded of={group}>
      {({ committed, rollout, counts }) => (
        <>
          <section class="review" aria-label="Result">
            <h2>
              On {formatDateTime(time)}, {name}{' '}
              {committed === null ? 'had no revision yet' : `ran revision ${committed.revision}`}
            </h2>
            {committed !== null && (
              <>
                <p>
                  The revision was delivered to {counts.has.toLocaleString()} of{' '}
                  {plural(counts.nodes, 'node')}.{' '}
                  {counts.programs === 0
                    ? 'No known process read this group.'
                    : `Processes had applied it on ${plural(counts.applied, 'node')}.`}
                </p>
                <p>
                  The revision was committed on {formatDateTime(committed.at)}
                  {committed.by !== undefined && ` by ${committed.by}`}
                  {committed.job !== undefined && (
                    <>
                      {' '}
                      (<a href={pathAt(`/jobs/${committed.job}`)}>view job</a>)
                    </>
                  )}
                  . Its digest is <code>{committed.digest}</code>.
                </p>
              </>
            )}
            {rollout !== undefined && rollout.revision !== committed?.revision && (
              <Candidate path={path} pathAt={pathAt} from={committed?.revision} to={rollout.revision} />
            )}
            <p class="quiet">
              This result uses node reports up to journal record {seq}, written on {formatDateTime(at)}
              {until !== undefined && `. The next record was written on ${formatDateTime(until)}`}.{' '}
              <a href={pathAt(path)}>View the group at that time</a>
            </p>
            <Copyable
              name="the link"
              text={`${location.origin}${location.pathname}?group=${encodeURIComponent(name)}&time=${new Date(time).toISOString().replace('.000', '')}`}
            />
            <p class="quiet">This link shows the same result as long as the journal retains that record.</p>
          </section>
          <Nodes path={path} pathAt={pathAt} committed={committed?.revision} />
          {committed !== null && (
            <Panel title="Values at that time">
              <GroupValues group={name} caption="Values at that time" lengthMax={1_000} pathAt={pathAt} />
            </Panel>
          )}
        </>
      )}
    </Loaded>
  )
}

interface PartProps {
  readonly path: string
  readonly pathAt: (path: string) => string
}

function Candidate({
  path,
  pathAt,
  from,
  to,
}: PartProps & { readonly from: number | undefined; readonly to: number }) {
  const diffPath = from === undefined ? undefined : pathAt(`${path}/diff?from=${from}&to=${to}`)
  const changes = useResource<DiffView>(diffPath, OWN_POINT_IN_TIME).data?.groups.flatMap(one => one.changes)
  return (
    <>
      <p class="note warn">Revision {to} was rolling out. The node list shows which nodes had received it.</p>
      {changes !== undefined && <EntryChanges changes={changes} />}
    </>
  )
}

/** Nodes that ran something else come first, so that they are not lost among thousands. */
function Nodes({ path, pathAt, committed }: PartProps & { readonly committed: number | undefined }) {
  const isNominal = ({ liveness, active, processes }: GroupNodeView): boolean =>
    liveness === 'alive' &&
    active === committed &&
    processes.every(({ revision, state }) => revision === committed && state === 'running')
  const nodes = useAll<GroupNodeView>(pathAt(`${path}/nodes`), OWN_POINT_IN_TIME)
  return (
    <Panel title="Nodes at that time">
      <Loaded of={nodes}>
        {({ items, next }) => (
          <LongTable
            caption="Nodes at that time"
            empty="The group had no nodes."
            keyOf={({ node }) => node}
            searchTextOf={one => `${one.node} ${one.liveness} ${programsText(one)}`}
            isAll={next === null}
            prefix="node-"
            pageRows={20}
            rows={[...items.filter(one => !isNominal(one)), ...items.filter(isNominal)]}
            columns={[
              { title: 'Node', cell: ({ node }) => <a href={pathAt(nodeHref(node))}>{node}</a> },
              { title: 'State', cell: ({ liveness }) => <Status is={liveness} /> },
              {
                title: 'Delivered',
                cell: ({ active }) => (active === null ? 'none' : `revision ${active}`),
              },
              { title: 'Processes', cell: programsText },
            ]}
          />
        )}
      </Loaded>
    </Panel>
  )
}

function programsText({ processes }: GroupNodeView): string {
  const descriptions = processes.map(({ process, revision, state }) => {
    const applied = revision === null ? 'had not applied a revision' : `had applied revision ${revision}`
    return `${process} ${applied}${state === 'running' ? '' : ` (${displayName(state)})`}`
  })
  return [...new Set(descriptions)].join('; ') || 'none known'
}
