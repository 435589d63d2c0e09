import type { DiffView } from '../../../control/reads.ts'
import type { GroupView, JobView, RevisionView } from '../../../control/views.ts'
import { useList } from '../../app/list.ts'
import { go, useRoute, withQuery } from '../../app/route.ts'
import { useResource } from '../../data/resource.ts'
import { EntryChanges } from '../../parts/diff.tsx'
import { LongTable } from '../../parts/table.tsx'
import { Loaded, Panel } from '../../parts/panel.tsx'
import { Status } from '../../parts/status.tsx'
import { Time } from '../../parts/time.tsx'
import { Undo } from './undo.tsx'

/** What the group had, when and why not any more, and any two of them beside one another; the address remembers which. */
export function Revisions({ path, group }: { readonly path: string; readonly group: GroupView }) {
  const revisions = useList<RevisionView>(`${path}/revisions`)
  const route = useRoute()
  const whyOf = useReasons(group.name)
  return (
    <Panel title="Revisions">
      <Loaded of={revisions}>
        {({ items, next }) => (
          <>
            <Comparison path={path} group={group} among={items} />
            <LongTable
              caption="Revisions"
              empty="None yet."
              keyOf={({ revision }) => String(revision)}
              rows={items}
              wordsOf={one => [one.revision, one.outcome, one.kind, one.by, whyOf(one)].join(' ')}
              isAll={next === null}
              prefix="revision-"
              columns={[
                {
                  title: 'Revision',
                  cell: ({ revision }) => (
                    <a
                      href={withQuery(route, { rollout: String(revision) })}
                      aria-label={`rollout of revision ${revision}`}
                    >
                      {revision}
                    </a>
                  ),
                  isNumber: true,
                },
                { title: 'Outcome', cell: ({ outcome = 'pending' }) => <Status is={outcome} /> },
                { title: 'Why', cell: whyOf },
                {
                  title: 'Kind',
                  cell: ({ kind, job = '' }) => (job === '' ? kind : <a href={`/jobs/${job}`}>{kind}</a>),
                },
                { title: 'By', cell: ({ by }) => by },
                { title: 'When', cell: ({ at }) => <Time at={at} /> },
              ]}
            />
          </>
        )}
      </Loaded>
    </Panel>
  )
}

/** Why a revision did not stay, as the job says that brought it. */
function useReasons(group: string): (revision: RevisionView) => string {
  const { data } = useList<JobView>(`/jobs?group=${encodeURIComponent(group)}`)
  return ({ job, outcome }) => {
    if (outcome === undefined || outcome === 'committed') return ''
    const found = data?.items.find(({ id }) => id === job)
    return found?.groups.find(one => one.group === group)?.reason ?? ''
  }
}

interface ComparisonProps {
  readonly path: string
  readonly group: GroupView
  readonly among: readonly RevisionView[]
}

function Comparison({ path, group, among }: ComparisonProps) {
  const { query } = useRoute()
  const current = group.candidate?.revision ?? group.committed?.revision
  const to = Number(query.get('to') ?? current)
  const others = among.map(({ revision }) => revision).filter(revision => revision !== to)
  const before = others.find(revision => revision < to) ?? others[0]
  const from = Number(query.get('from') ?? before)
  // What was taken back is bad: nobody should go there by mistake.
  const earlier = among.find(({ revision }) => revision === from)
  const isGood = earlier?.outcome === 'committed'
  const isOther = earlier?.digest !== (group.candidate ?? group.committed)?.digest
  const isTwo = from > 0 && to > 0 && from !== to
  const diff = useResource<DiffView>(isTwo ? `${path}/diff?from=${from}&to=${to}` : undefined)
  if (among.length < 2) return null
  return (
    <>
      <p class="fields">
        <RevisionChoice label="From" name="from" chosen={from} among={among} />
        <RevisionChoice label="to" name="to" chosen={to} among={among} />
        {isGood && isOther && <Undo group={group} to={from} />}
      </p>
      {isTwo && (
        <Loaded of={diff}>
          {({ groups }) => <EntryChanges changes={groups.flatMap(({ changes }) => changes)} />}
        </Loaded>
      )}
    </>
  )
}

interface ChoiceProps {
  readonly label: string
  readonly name: string
  readonly chosen: number
  readonly among: readonly RevisionView[]
}

function RevisionChoice({ label, name, chosen, among }: ChoiceProps) {
  const route = useRoute()
  return (
    <label>
      {label}{' '}
      <select
        value={String(chosen)}
        onChange={event => go(withQuery(route, { [name]: event.currentTarget.value }), { replace: true })}
      >
        {among.map(({ revision }) => (
          <option key={revision} value={revision}>
            revision {revision}
          </option>
        ))}
      </select>
    </label>
  )
}
