import { useState } from 'preact/hooks'
import type { DeploymentOutcome, DeploymentView } from '../../../core/contract/deployment-views.ts'
import type { GroupOutcome, GroupView, JobView } from '../../../core/contract/views.ts'
import { isTimeout } from '../../../core/contract/cause.ts'
import { undoCommand } from '../../../core/contract/stop-command.ts'
import { isExplainedByGroups } from '../../../core/contract/job-stages.ts'
import { useAll, useList } from '../../app/list.ts'
import { useRoute, withQuery } from '../../app/route.ts'
import { send } from '../../data/api.ts'
import { useResource } from '../../data/resource.ts'
import { Action, useBlocker } from '../../parts/action.tsx'
import { Heading, Loaded, Panel } from '../../parts/panel.tsx'
import { Table, ListTable } from '../../parts/table.tsx'
import { Reason, Status } from '../../parts/status.tsx'
import { ContinueDeployment, ContinueRollout, ControlButton } from '../../parts/control-button.tsx'
import { Age, Time } from '../../parts/time.tsx'
import { addressHref, deploymentHref, namesText, groupHref } from '../../parts/format-text.ts'
import { RevisionChanges } from '../groups/revision-changes.tsx'
import { NodeDetailsPanel } from '../nodes/node-details-panel.tsx'
import { changeText, JobChange, targetsOf, titleOf, Urgent } from './job-change.tsx'
import { BrokenRoutes } from './broken-routes.tsx'
import { JobStages } from './job-stages.tsx'
import { JobTimeline } from './job-timeline.tsx'
import { JobLog } from './job-log.tsx'
import { JobDetails } from './job-details.tsx'
import { RetryIgnoringRequests } from './retry-ignoring-requests.tsx'
import { canRetry, RetryJob } from './retry-job.tsx'
import { UndoJob } from './undo-job.tsx'
import { GroupLink } from '../../parts/links.tsx'
import { Authors, RequestLink } from './authors.tsx'
import { SetDiffs } from './job-diff.tsx'
import { JobFilters, useJobQuery, useJobsOfKey, useSimilarGroups } from './job-filters.tsx'
import { statusOf } from '../../../core/contract/group-status.ts'

/** The end of a job ID is random, so it is enough to recognize the job. */
const ID_CHARACTERS = 6

/** A job can have thousands of groups, so the list loads one page at a time. */
const PAGE_JOBS = 50

export function JobsPage() {
  const route = useRoute()
  const query = new URLSearchParams(useJobQuery())
  const isFiltered = [...query.keys()].some(name => name !== 'cursor')
  if (isFiltered) query.set('diff', 'true')
  const page = useList<JobView>(['/jobs', query.toString()].filter(Boolean).join('?'), {}, PAGE_JOBS)
  // The table filters by text and state in the browser, so it then needs every job.
  const isSearched = !isFiltered && ['find', 'state'].some(name => route.query.has(name))
  const all = useAll<JobView>(isSearched ? '/jobs' : undefined)
  const isUnmatched = page.data?.items.length === 0
  const ofGroups = useSimilarGroups(isUnmatched)
  const ofKey = useJobsOfKey(isUnmatched || page.problem?.code === 'KONOR_ENGINE_INVALID')
  const similar = ofGroups ?? ofKey
  const jobs = (all.data ?? all.problem) === undefined ? page : all
  const older = isSearched ? undefined : page.data?.next
  return (
    <>
      <Heading title="Jobs" />
      <JobFilters />
      {similar?.note}
      {older && !isFiltered && (
        <p class="fields">
          <a href="/jobs?state=in+progress">All jobs in progress</a>
          <a href="/jobs?state=failed">All failed jobs</a>
        </p>
      )}
      <ListTable
        of={similar?.jobs ?? jobs}
        caption="Jobs, newest first"
        empty={
          isFiltered ? 'No retained job matches these filters.' : 'No jobs yet. Every change creates a job.'
        }
        keyOf={({ id }) => id}
        searchTextOf={searchTextOf}
        statesOf={statesOf}
        columns={[
          {
            title: 'Change',
            cell: job => (
              <div>
                <JobChange job={job} />
                <SetDiffs of={job.diff} isBrief />
              </div>
            ),
          },
          { title: 'By', cell: job => <Authors {...job} /> },
          {
            title: 'State',
            cell: job => (
              <span>
                <Status is={job.state} /> <Reason text={job.reason} />
                {job.needsPerson === true && <ContinueJob job={job} />}
              </span>
            ),
          },
          { title: 'Targets', cell: job => namesText(targetsOf(job), 3) },
          { title: 'When', cell: ({ createdAt }) => <Age at={createdAt} /> },
          {
            title: 'ID',
            cell: ({ id }) => (
              <code class="quiet unbroken" title={id}>
                …{id.slice(-ID_CHARACTERS)}
              </code>
            ),
          },
        ]}
      />
      <p class="fields">
        {route.query.has('cursor') && <a href={withQuery(route, { cursor: null })}>Newest jobs</a>}
        {older && <a href={withQuery(route, { cursor: older })}>Older jobs</a>}
      </p>
    </>
  )
}

/** The button for a job that waits at exactly one group or deployment. The job's page has the buttons for several. */
function ContinueJob({ job: { groups, deployments = [] } }: { readonly job: JobView }) {
  const [pending, other] = [...groups, ...deployments].filter(({ outcome }) => outcome === 'pending')
  if (pending === undefined || other !== undefined) return null
  return 'path' in pending ? <PendingDeployment path={pending.path} /> : <PendingGroup name={pending.group} />
}

function PendingGroup({ name }: { readonly name: string }) {
  const { data } = useResource<GroupView>(groupHref(name))
  return data === undefined ? null : <ContinueRollout group={data} />
}

function statesOf({ state, needsPerson }: JobView): readonly string[] {
  return [state, ...(ENDED.has(state) ? [] : ['in progress']), ...(needsPerson ? ['waits for a person'] : [])]
}

function searchTextOf(job: JobView): string {
  const { id, kind, state, summary, message, reason, by, request } = job
  const requested = request === undefined ? [] : [request.title, ...request.authors, ...request.approvers]
  return [id, kind, state, summary, message, ...targetsOf(job), reason, by, ...requested].join(' ')
}

const ENDED = new Set(['succeeded', 'failed', 'cancelled'])

export function JobPage({ id }: { readonly id: string }) {
  const path = `/jobs/${encodeURIComponent(id)}`
  const job = useResource<JobView>(path, {
    changesContinuously: ({ state }) => !ENDED.has(state),
  })
  return (
    <>
      <Heading
        title={job.data === undefined ? id : titleOf(job.data)}
        kind={job.data === undefined ? 'job' : `job ${job.data.id}`}
        aside={<a href={addressHref(`job/${job.data?.id ?? id}`)}>State and history</a>}
      >
        {job.data !== undefined && <Status is={job.data.state} />}
      </Heading>
      <Loaded of={job}>
        {found => (
          <>
            <p>
              {changeText(found) !== titleOf(found) && <strong class="reason">{changeText(found)}</strong>}{' '}
              {found.urgent === true && <Urgent />}
              {found.message !== undefined && found.message !== titleOf(found) && (
                <q class="whole-message">{found.message}</q>
              )}{' '}
              <RequestLink of={found.request} />
            </p>
            <p>
              By <Authors {...found} />. Started at <Time at={found.createdAt} />
              {found.finishedAt !== undefined && (
                <>
                  . Ended at <Time at={found.finishedAt} />
                </>
              )}
            </p>
            <RelatedJobs job={found} />
            {found.note !== undefined && (
              <p class="note warn">
                <Reason text={found.note} />
              </p>
            )}
            {found.reason !== undefined && !isExplainedByGroups(found) && (
              <p class="note warn">
                <Reason text={found.reason} />
              </p>
            )}
            <JobActions job={found} path={path} />
            {/* After a success, what changed matters more than how it was rolled out. */}
            {found.state !== 'succeeded' && <JobStages job={found} />}
            <BrokenRoutes job={found} />
            <WrittenValues job={found} path={path} />
            {found.state === 'succeeded' && <JobStages job={found} />}
            <RestartNotes job={found} />
            <JobTimeline job={found} />
            <NodeDetailsPanel />
            {found.deployments !== undefined && <Deployments outcomes={found.deployments} />}
            {found.kind === 'apply' && <JobChanges job={found} />}
            {found.deployments !== undefined && <JobLog job={id} />}
            <JobDetails job={found} path={path} />
          </>
        )}
      </Loaded>
    </>
  )
}

/** The diff has its own request, so that Undo stays available if the values cannot be read. */
function WrittenValues({ job, path }: { readonly job: JobView; readonly path: string }) {
  const isApply = job.kind === 'apply'
  const written = useResource<JobView>(isApply ? `${path}?diff=true` : undefined)
  if (!isApply) return <JobChanges job={job} />
  const { sets, groups, incomplete } = written.data?.diff ?? {}
  if (sets?.length === 0 && groups === undefined && !incomplete) return null
  return (
    <Panel title="Diff" weight="main">
      <Loaded of={written}>{({ diff }) => <SetDiffs of={diff} />}</Loaded>
    </Panel>
  )
}

function RelatedJobs({ job: { undoes, undoneBy, supersededBy } }: { readonly job: JobView }) {
  const related = {
    Undoes: undoes,
    'Undone by': undoneBy,
    'Replaced by': supersededBy === undoneBy ? undefined : supersededBy,
  }
  return Object.entries(related).map(
    ([relation, id]) =>
      id !== undefined && (
        <p key={relation}>
          <Reason text={`${relation} job ${id}.`} />
        </p>
      ),
  )
}

function PendingDeployment({ path }: { readonly path: string }) {
  return <ContinueDeployment of={useResource<DeploymentView>(deploymentHref(path)).data} />
}

function Deployments({ outcomes }: { readonly outcomes: readonly DeploymentOutcome[] }) {
  return (
    <Panel title="Deployments">
      <Table
        caption="Outcome by deployment"
        empty="You do not have access to this job’s deployments."
        keyOf={({ path }) => path}
        rows={outcomes}
        columns={[
          { title: 'Deployment', cell: ({ path }) => <a href={deploymentHref(path)}>{path}</a> },
          { title: 'Outcome', cell: ({ outcome }) => <Status is={outcome} /> },
          {
            title: 'Reason',
            cell: ({ path, outcome, reason }) => (
              <>
                <Reason text={reason} />
                {outcome === 'pending' && <PendingDeployment path={path} />}
              </>
            ),
          },
          {
            title: 'Outputs',
            cell: ({ rollout }) => rollout !== undefined && <a href={`/jobs/${rollout}`}>View rollout</a>,
          },
        ]}
      />
    </Panel>
  )
}

/** Maximum number of stopped groups that get actions. Each needs its own request. */
const ROLLOUTS_MAX = 12

/** Shown while this job is the reason that the group holds a path. */
function HeldPathAction({
  verb,
  job,
  name,
  isNamed,
}: {
  readonly verb: 'keep' | 'retry'
  readonly job: string
  readonly name: string
  readonly isNamed: boolean
}) {
  const { data } = useResource<GroupView>(groupHref(name))
  const held = data && statusOf(data, 'held')
  if (held?.job !== job || !held.actions.includes(verb)) return null
  return (
    <span>
      {isNamed && `${name}: `}
      <ControlButton verb={verb} of={name} />
    </span>
  )
}

function JobActions({ job, path }: { readonly job: JobView; readonly path: string }) {
  const { id, kind, state, groups, deployments, denied = [] } = job
  const isEnded = ENDED.has(state)
  const names = namesText(groups.map(({ group }) => group))
  const effects = [
    names !== '' && `These groups roll back to their committed revision: ${names}.`,
    deployments && 'The job’s deployment operations stop. Resources that they already created remain.',
  ].filter(Boolean)
  const stopped = isEnded
    ? groups.filter(({ outcome }) => outcome !== 'committed' && outcome !== 'unchanged')
    : []
  const isReadOnly = useBlocker(undefined) !== undefined
  const canUndo =
    undoCommand({ kind, job: id, deliversOutputs: job.deliversOutputs }) !== undefined &&
    job.undoneBy === undefined &&
    !denied.includes('undo')
  const timedOut = stopped.filter(({ cause }) => isTimeout(cause)).slice(0, ROLLOUTS_MAX)
  const otherReversals = (
    <>
      {stopped.slice(0, ROLLOUTS_MAX).map(({ group }) => (
        <HeldPathAction key={group} verb="keep" job={id} name={group} isNamed={groups.length > 1} />
      ))}
      {stopped.length > ROLLOUTS_MAX && (
        <span class="quiet">
          Only the first {ROLLOUTS_MAX} of {stopped.length} stopped groups have actions here.
        </span>
      )}
      <Action
        verb="cancel"
        object="this job"
        label="Cancel job"
        isDestructive
        isHidden={isEnded || denied.includes('cancel')}
        command={`konor job cancel ${id} --abort`}
        effect={effects.join(' ') || 'The job stops without further changes.'}
        act={() => send('POST', `${path}/cancel`, { body: { mode: 'abort-and-observe' } })}
      />
    </>
  )
  const retry = <RetryJob job={job} />
  if (isReadOnly) return null
  // An undo leaves deployments as they are.
  const isUndoEnough = canUndo && deployments === undefined
  return (
    <div class="actions">
      {!canRetry(job) &&
        timedOut.map(({ group }) => (
          <HeldPathAction key={group} verb="retry" job={id} name={group} isNamed />
        ))}
      {timedOut.length > 0 && retry}
      {canUndo && <UndoJob id={id} fallback={isUndoEnough && otherReversals} />}
      {!isUndoEnough && otherReversals}
      {timedOut.length === 0 && retry}
      {stopped.slice(0, ROLLOUTS_MAX).map(({ group }) => (
        <RetryIgnoringRequests key={group} group={group} job={id} isNamed={groups.length > 1} />
      ))}
    </div>
  )
}

/** Shows the job's changes for each group's processes. The first group is expanded, and the others load on demand. */
function JobChanges({ job: { groups } }: { readonly job: JobView }) {
  const moved = groups.filter(({ revision, outcome }) => revision !== null && outcome !== 'unchanged')
  if (moved.length === 0) return null
  return (
    <Panel title="Changes by group">
      {moved.map((one, at) => (
        <GroupChanges key={one.group} of={one} isFirst={at === 0} />
      ))}
    </Panel>
  )
}

interface GroupChangesProps {
  readonly of: GroupOutcome
  readonly isFirst: boolean
}

function GroupChanges({ of: { group, revision, undone }, isFirst }: GroupChangesProps) {
  const [isOpen, setOpen] = useState(isFirst)
  return (
    <details open={isOpen} onToggle={event => setOpen(event.currentTarget.open)}>
      <summary>{group}</summary>
      {isOpen && <RevisionChanges group={group} revision={undone ?? revision ?? 0} />}
    </details>
  )
}

function RestartNotes({ job }: { readonly job: JobView }) {
  return (
    <>
      {job.groups.map(
        ({ group, restartRequired }) =>
          restartRequired && (
            <p key={group} class="note warn">
              Processes of <GroupLink name={group} /> need a restart to use {restartRequired.join(', ')}.
            </p>
          ),
      )}
    </>
  )
}
