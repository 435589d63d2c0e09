import type { DiffView } from '../../../core/contract/views.ts'
import type { GroupView, JobView, RevisionView } from '../../../core/contract/views.ts'
import { useList } from '../../app/list.ts'
import { useRoute, withQuery } from '../../app/route.ts'
import { useResource } from '../../data/resource.ts'
import { EntryChanges } from '../../parts/diff.tsx'
import { LongTable } from '../../parts/table.tsx'
import { Loaded, Panel } from '../../parts/panel.tsx'
import { Status } from '../../parts/status.tsx'
import { Age } from '../../parts/time.tsx'
import { RestoreRevision } from './restore-revision.tsx'
import { QuerySelect } from '../../parts/inputs.tsx'

/** Lists a group's revisions with their outcomes, and compares any two. The URL stores the selection. */
export function Revisions({ path, group }: { readonly path: string; readonly group: GroupView }) {
  const revisions = useList<RevisionView>(`${path}/revisions`)
  const route = useRoute()
  const jobs = useJobs(group.name)
  const reasonOf = ({ job = '', outcome = 'committed' }: RevisionView): string =>
    outcome === 'committed' ? '' : (jobs.get(job)?.groups.find(one => one.group === group.name)?.reason ?? '')
  // An automatic rollback belongs to the job whose change it reverts.
  const changeOf = ({ job = '', kind = '', restores }: RevisionView): string =>
    restores === undefined ? (jobs.get(job)?.summary ?? kind) : `rolled back to revision ${restores}`
  return (
    <Panel title="Revisions">
      <Loaded of={revisions}>
        {({ items, next }) => (
          <>
            <Comparison path={path} group={group} among={items} />
            <LongTable
              caption="Revisions"
              empty="No revisions yet."
              keyOf={({ revision }) => String(revision)}
              rows={items}
              searchTextOf={one =>
                [one.revision, one.outcome, changeOf(one), one.by, reasonOf(one)].join(' ')
              }
              isAll={next === null}
              prefix="revision-"
              columns={[
                {
                  title: 'Revision',
                  cell: ({ revision }) => (
                    <a
                      href={withQuery(route, { rollout: String(revision) })}
                      aria-label={`Rollout of revision ${revision}`}
                    >
                      {revision}
                    </a>
                  ),
                  isNumber: true,
                },
                {
                  title: 'Change',
                  cell: one => (one.job ? <a href={`/jobs/${one.job}`}>{changeOf(one)}</a> : changeOf(one)),
                },
                { title: 'Outcome', cell: ({ outcome = 'pending' }) => <Status is={outcome} /> },
                { title: 'Reason', cell: one => reasonOf(one) !== one.outcome && reasonOf(one) },
                { title: 'By', cell: ({ by }) => by },
                { title: 'When', cell: ({ at }) => <Age at={at} /> },
              ]}
            />
          </>
        )}
      </Loaded>
    </Panel>
  )
}

/** Returns the group's recent jobs by ID. They have each revision's summary and the reason for a rollback. */
function useJobs(group: string): ReadonlyMap<string, JobView> {
  const { data } = useList<JobView>(`/jobs?group=${encodeURIComponent(group)}`)
  return new Map(data?.items.map(job => [job.id, job]))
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
  // Offer a rollback only to committed revisions, so that users do not restore a bad one by mistake.
  const earlier = among.find(({ revision }) => revision === from)
  const isGood = earlier?.outcome === 'committed'
  const isOther = earlier?.digest !== (group.candidate ?? group.committed)?.digest
  const isTwo = from > 0 && to > 0 && from !== to
  const diff = useResource<DiffView>(isTwo ? `${path}/diff?from=${from}&to=${to}` : undefined)
  if (among.length < 2) return null
  const choices = among.map(({ revision }) => [revision, `revision ${revision}`] as const)
  return (
    <>
      <p class="fields">
        <QuerySelect label="Compare" name="from" value={from} choices={choices} />
        <QuerySelect label="with" name="to" value={to} choices={choices} />
        {isGood && isOther && <RestoreRevision group={group} to={from} />}
      </p>
      {isTwo && (
        <Loaded of={diff}>
          {({ groups }) => <EntryChanges changes={groups.flatMap(({ changes }) => changes)} />}
        </Loaded>
      )}
    </>
  )
}
