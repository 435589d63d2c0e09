import type { GroupPhase } from '../../../core/contract/group-status.ts'
import type { GroupStatus, GroupView } from '../../../core/contract/group-views.ts'
import type { JobView } from '../../../core/contract/views.ts'
import { useResource } from '../../data/resource.ts'
import { Reason, Shape, toneOf } from '../../parts/status.tsx'
import { RevisionChanges } from './revision-changes.tsx'
import { RolloutCard } from './rollout-card.tsx'
import { HeldPaths } from './config-status.tsx'
import { GroupActions } from './group-actions.tsx'
import { ChangeOrigin } from './change-origin.tsx'

/** Number of changed keys shown at the top of the page. The job's page shows all. */
const KEYS_MAX = 8

const PHASE_TEXTS: Readonly<Partial<Record<GroupPhase, string>>> = {
  rolling: 'rolling out',
  'rolling-back': 'restoring earlier values',
  'awaiting-promotion': 'waiting for promotion',
  'awaiting-window': 'waiting for its window',
  'awaiting-nodes': 'waiting for lost nodes',
  'awaiting-upstream': 'waiting for upstream groups',
}

/** The top of a group's page: each change that concerns the group, with its diff, author, progress and buttons. */
export function CurrentRollout({ group }: { readonly group: GroupView }) {
  const isHarmed = ({ subject }: GroupStatus): boolean =>
    subject === 'rollout' && group.rollout?.evidence?.result === 'harmed'
  return (
    <>
      {group.statuses?.map(status => (
        <div
          key={status.subject === 'pending' ? status.job : status.subject}
          class={`rollout-now ${status.needsPerson ? 'asks' : ''}`}
        >
          <div>
            <h2>
              <Shape tone={isHarmed(status) ? 'bad' : toneOf(status.phase)} /> {titleOf(group, status)}
            </h2>
            <Details group={group} status={status} />
          </div>
          <div class="actions">
            <GroupActions group={group.name} of={status} />
          </div>
          {hasCard(group, status) && <Environments group={group} status={status} />}
        </div>
      ))}
    </>
  )
}

/** A job has one card, although it has two statuses while it rolls back. A failure has its own summary. */
function hasCard({ statuses = [] }: GroupView, status: GroupStatus): boolean {
  const isOfSameJob = (one: GroupStatus): boolean =>
    one.subject !== 'failure' && (one === status || (one.job !== undefined && one.job === status.job))
  return statuses.find(isOfSameJob) === status
}

function Environments({ group, status }: { readonly group: GroupView; readonly status: GroupStatus }) {
  const { subject, job: id, reason } = status
  const { data: job } = useResource<JobView>(id && `/jobs/${encodeURIComponent(id)}`)
  const own = job?.groups.find(one => one.group === group.name)
  // A rollback that a user started carries the job of an earlier change.
  if (subject === 'rollout') return <RolloutCard job={own?.progress?.nodes && job} group={group} />
  if (own !== undefined) return <RolloutCard job={job} group={group} />
  const text = subject === 'held' ? reason : reason && `The change is ${reason}.`
  return text === undefined ? null : (
    <p class="rollout-reason">
      <Reason text={text} />
    </p>
  )
}

function titleOf({ rollout }: GroupView, { subject, phase, job }: GroupStatus): string {
  if (subject === 'committed') return job === undefined ? 'No change is in progress' : 'Last committed change'
  if (subject === 'failure') return `The group is ${phase}`
  const what = subject === 'rollout' && rollout ? `Revision ${rollout.revision}` : 'A change'
  return `${what} is ${PHASE_TEXTS[phase] ?? phase}`
}

function Details({ group, status }: { readonly group: GroupView; readonly status: GroupStatus }) {
  const { name, rollout, failure, held } = group
  const { subject, job } = status
  if (subject === 'rollout' && rollout !== undefined)
    return (
      <>
        <RevisionChanges group={name} revision={rollout.revision} keysMax={KEYS_MAX} />
        {job !== undefined && <ChangeOrigin job={job} policy={rollout.policy} />}
      </>
    )
  return (
    <>
      {subject === 'failure' && failure !== undefined && <p class="note bad">{failure.summary}</p>}
      {job !== undefined && <ChangeOrigin job={job} diffFor={group} />}
      {subject === 'held' && <HeldPaths held={held.filter(one => one.job === undefined)} />}
    </>
  )
}
