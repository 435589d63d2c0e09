import type { MomentView } from '../../../control/record-views.ts'
import type { EffectiveView, GroupNodeView, GroupView } from '../../../control/views.ts'
import { useAll } from '../../app/list.ts'
import { momentOf } from '../../data/moment.ts'
import { useResource } from '../../data/resource.ts'
import { Copyable } from '../../parts/action.tsx'
import { Value } from '../../parts/covered.tsx'
import { EntryChanges } from '../../parts/diff.tsx'
import { Loaded, Panel } from '../../parts/panel.tsx'
import { Status } from '../../parts/status.tsx'
import { LongTable } from '../../parts/table.tsx'
import { byName, keyHref, plural } from '../../parts/words.ts'
import type { DiffView } from '../../../control/reads.ts'

/** With the day and the zone: a proof is read on another day, and elsewhere. */
const FULL = new Intl.DateTimeFormat(undefined, { dateStyle: 'medium', timeStyle: 'long', hourCycle: 'h23' })
const fullText = (iso: string): string => FULL.format(new Date(iso))

const THEN = { isAtItsOwnTime: true } as const

interface RanThenProps {
  readonly name: string
  readonly time: string
  readonly moment: MomentView
}

/** The revision of a group at a moment, its values, and what each node had said of it. */
export function RanThen({ name, time, moment: { seq, at, until } }: RanThenProps) {
  const { pathAt } = momentOf(String(seq))
  const path = `/groups/${encodeURIComponent(name)}`
  const group = useResource<GroupView>(pathAt(path), THEN)
  if (group.problem?.status === 404)
    return (
      <p class="note warn">
        Central knew no group {name} on {fullText(time)}.
      </p>
    )
  return (
    <Loaded of={group}>
      {({ committed, rollout, counts }) => (
        <>
          <section class="review" aria-label="The answer">
            <h2>
              On {fullText(time)}, {name} had{' '}
              {committed === null ? 'no revision yet' : `revision ${committed.revision}`}
            </h2>
            {committed !== null && (
              <>
                <p>
                  {counts.has.toLocaleString()} of {plural(counts.nodes, 'node')} had it.{' '}
                  {counts.programs === 0
                    ? 'No program was known to read it.'
                    : `Programs had applied it on ${counts.applied.toLocaleString()}.`}
                </p>
                <p>
                  That revision was made on {fullText(committed.at)}
                  {committed.by !== undefined && `, by ${committed.by}`}
                  {committed.job !== undefined && (
                    <>
                      {' '}
                      (<a href={pathAt(`/jobs/${committed.job}`)}>job</a>)
                    </>
                  )}
                  ; its digest is <code>{committed.digest}</code>.
                </p>
              </>
            )}
            {rollout !== undefined && rollout.revision !== committed?.revision && (
              <Candidate path={path} pathAt={pathAt} from={committed?.revision} to={rollout.revision} />
            )}
            <p class="quiet">
              This is what nodes had told central up to record {seq} of {fullText(at)}
              {until !== undefined && `; the next record is of ${fullText(until)}`}.{' '}
              <a href={pathAt(path)}>The page of the group at that moment</a>
            </p>
            <Copyable
              name="the link"
              text={`${location.origin}${location.pathname}?group=${encodeURIComponent(name)}&time=${new Date(time).toISOString().replace('.000', '')}`}
            />
            <p class="quiet">The link shows the same for as long as the journal keeps that record.</p>
          </section>
          <Nodes path={path} pathAt={pathAt} committed={committed?.revision} />
          {committed !== null && (
            <Values path={`${path}/effective?revision=${committed.revision}`} pathAt={pathAt} />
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
  const asked = from === undefined ? undefined : pathAt(`${path}/diff?from=${from}&to=${to}`)
  const changes = useResource<DiffView>(asked, THEN).data?.groups.flatMap(one => one.changes)
  return (
    <>
      <p class="note warn">
        Revision {to} was being rolled out: the list of nodes says which had it already.
      </p>
      {changes !== undefined && <EntryChanges changes={changes} />}
    </>
  )
}

/** Among thousands, the nodes that ran something else are what a proof must not hide: they stand first. */
function Nodes({ path, pathAt, committed }: PartProps & { readonly committed: number | undefined }) {
  const isUsual = ({ liveness, active, processes }: GroupNodeView): boolean =>
    liveness === 'alive' &&
    active === committed &&
    processes.every(({ revision, state }) => revision === committed && state === 'running')
  const nodes = useAll<GroupNodeView>(pathAt(`${path}/nodes`), THEN)
  return (
    <Panel title="Nodes then">
      <Loaded of={nodes}>
        {({ items, next }) => (
          <LongTable
            caption="Nodes then"
            empty="It had no nodes."
            keyOf={({ node }) => node}
            wordsOf={one => `${one.node} ${one.liveness} ${programsText(one)}`}
            isAll={next === null}
            prefix="node-"
            pageRows={20}
            rows={[...items.filter(one => !isUsual(one)), ...items.filter(isUsual)]}
            columns={[
              {
                title: 'Node',
                cell: ({ node }) => <a href={pathAt(`/nodes/${encodeURIComponent(node)}`)}>{node}</a>,
              },
              { title: 'State', cell: ({ liveness }) => <Status is={liveness} /> },
              {
                title: 'Agent had',
                cell: ({ active }) => (active === null ? 'nothing' : `revision ${active}`),
              },
              { title: 'Programs', cell: programsText },
            ]}
          />
        )}
      </Loaded>
    </Panel>
  )
}

function programsText({ processes }: GroupNodeView): string {
  const told = processes.map(({ process, revision, state }) => {
    const applied = revision === null ? 'had applied nothing' : `had applied revision ${revision}`
    return `${process} ${applied}${state === 'running' ? '' : ` (${state})`}`
  })
  return [...new Set(told)].join('; ') || 'none known'
}

function Values({ path, pathAt }: PartProps) {
  const effective = useResource<EffectiveView>(pathAt(path), THEN)
  return (
    <Panel title="Values then">
      <Loaded of={effective}>
        {({ entries, from }) => (
          <LongTable
            caption="Values then"
            empty="None."
            keyOf={([key]) => key}
            wordsOf={([key]) => key}
            isAll
            prefix="value-"
            rows={Object.entries(entries).toSorted(([a], [b]) => byName(a, b))}
            columns={[
              { title: 'Key', cell: ([key]) => <code>{key}</code> },
              {
                title: 'Value',
                cell: ([key, value]) => <Value name={key} value={value} lengthMax={1_000} />,
              },
              {
                title: 'From',
                cell: ([key]) => <a href={pathAt(keyHref(from[key] ?? '/', key))}>{from[key]}</a>,
              },
            ]}
          />
        )}
      </Loaded>
    </Panel>
  )
}
