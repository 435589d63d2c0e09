// Describes the state of a job's submitted values. Hidden paths and groups count, but the view does not name them.

import { groupAddress, jobAddress, rolloutAddress } from '../../../../actors/domain/addresses.ts'
import { INCLUDED_TITLE } from '../../../core/contract/request-text.ts'
import { isFailure, type JobContext, outcomeIn } from '../../../../actors/job/context.ts'
import type { ValueReader, Pause } from '../../../core/contract/reads.ts'
import type { GroupView, JobView, StoppedValues, SubmissionView } from '../../../core/contract/views.ts'
import {
  type ActorRecord,
  contextAt,
  contextOf,
  isDone,
  isInState,
} from '../../../core/kernel/actor-record.ts'
import { approvalsIn, namespacesOf } from '../../../core/governance/namespaces.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { laggingText } from '../../../core/contract/node-delivery.ts'
import { groupNamed, groupsLayering } from '../../../core/leader/state-queries.ts'
import { keysText } from '../../../core/leader/committed-values.ts'
import { versionOfJob } from '../../../core/leader/job-scope.ts'
import type { ValueReading } from '../../../core/leader/preparation.ts'
import { type Finding, judgeGroups, judgeSet } from '../../../core/leader/prepare/judge-submission.ts'
import { redeliverCommand } from '../../../core/leader/prepare/manifests/resume-values.ts'
import {
  plainSubmittedSet,
  submissionOf,
  type SubmissionRecord,
} from '../../../core/leader/prepare/manifests/submitted-values.ts'
import { wasStoppedByUser } from '../../../core/leader/prepare/manifests/user-rollbacks.ts'
import { computeWithBlobs } from '../../../core/leader/blobs.ts'
import type { Leader } from '../../../core/leader/leader.ts'
import type { Seals } from '../../../lib/sealing/seals.ts'
import { successorOf } from '../../../core/leader/prepare/versions/baseline.ts'
import { editedKeys, finalJob } from '../../../core/leader/prepare/versions/patches.ts'
import { ignoreStorageError } from './job-delivery.ts'
import { oncePerKey } from '../../../lib/collections/once-per-key.ts'
import type { ViewCache } from './view-cache.ts'
import type { LayerReading } from './revision-layers.ts'

/** Maximum length of each list in the view. */
const LISTED_MAX = 100
/** Groups are judged in steps, so a change of one group repeats only one step. */
const STEP_GROUPS = 100

const ENDINGS: Readonly<Record<StoppedValues['cause'], string>> = {
  rejected: 'was rolled back',
  undone: 'was undone',
  aborted: 'was stopped by a user',
  cancelled: 'was canceled',
  failed: 'failed',
}

/** The findings that have the same state, path and job. */
interface Cluster extends Pick<Finding, 'state' | 'path' | 'job'> {
  readonly keys: Set<string>
  readonly groups: Set<string>
}

interface SubmissionSources {
  readonly leader: Leader
  readonly cache: ViewCache
  readonly pause: Pause | undefined
  readonly seals: Seals
  readonly group: (name: string) => GroupView
}

/** Implements `Control.jobSubmission`. Each path is judged separately, so a missing blob repeats only its part. */
export async function readSubmission(
  { leader, cache, pause, seals, group }: SubmissionSources,
  record: ActorRecord<'job'>,
  reader: ValueReader,
): Promise<SubmissionView> {
  const job = contextOf(record)
  if (job.kind !== 'apply') return submissionView(leader.view, record, [], reader)
  const read = async <Result>(
    key: string,
    compute: (reading: ValueReading, current: JobContext) => Result,
  ): Promise<Result> => {
    await pause?.()
    return computeWithBlobs(leader, blob =>
      cache.get(`submission ${key}`, (view, ask) => {
        ask(() => seals.ring.secrets())
        // Hundreds of groups pin the same few blobs.
        return compute({ view, blob: oncePerKey(blob), seals }, contextAt(view, record.address) ?? job)
      }),
    )
  }
  const submitted = await read(`${job.id} values`, submissionOf)
  const ofLayers: Finding[][] = []
  const judged = new Set<string>()
  const judgeLayersOf = async (names: readonly string[]): Promise<void> => {
    for (const groups of inSteps(names.filter(name => !judged.has(name)))) {
      for (const name of groups) judged.add(name)
      const key = `${job.id} layers ${groups.join()}`
      ofLayers.push(await read(key, ({ view }, current) => judgeGroups(view, current, submitted, groups)))
    }
  }
  await judgeLayersOf([...submitted.groups.keys()])
  const findings: Finding[][] = []
  for (const [path, recorded] of submitted.sets) {
    const users = groupsLayering(leader.view, path)
    // Layers come first. Otherwise neither step would judge a group that commits this layer between the two.
    await judgeLayersOf(users.flatMap(({ name, committed }) => (committed?.pins[path] ? [] : name)))
    const set = recorded ?? plainSubmittedSet(leader.view, job, path)
    const named = editedKeys(leader.view, job.id, path)
    const isEdit = named !== undefined || job.immediate === 'urgent'
    // The pipelines of one repository submit mostly the same versions, so they share these findings.
    const owner = !isEdit && set.edit === undefined ? 'any' : job.id
    for (const groups of inSteps(users.map(({ name }) => name))) {
      const key = `${owner} ${path} ${set.version} ${groups.join()}`
      findings.push(await read(key, reading => judgeSet(reading, path, set, named, groups, isEdit)))
    }
  }
  const view = submissionView(leader.view, record, [...ofLayers, ...findings].flat(), reader)
  if (view.state !== 'committed') return view
  // A change commits without the nodes that are excused or within the failure budget.
  const users = new Set([...submitted.sets.keys()].flatMap(path => groupsLayering(leader.view, path)))
  const lagging = [...users].flatMap(({ name }) => {
    const nodes = reader.mayReadText(groupAddress(name)) ? group(name).lagging : undefined
    return nodes ? { group: name, text: `${name}: ${laggingText(nodes)}` } : []
  })
  return { ...view, lagging: lagging.slice(0, LISTED_MAX) }
}

function* inSteps(groups: readonly string[]): Generator<readonly string[]> {
  for (let from = 0; from < groups.length; from += STEP_GROUPS) yield groups.slice(from, from + STEP_GROUPS)
}

function submissionView(
  view: StateView,
  record: ActorRecord<'job'>,
  findings: readonly Finding[],
  reader: ValueReader,
): SubmissionView {
  const job = contextOf(record)
  const clusters = clustersOf(view, findings)
  const inState = (...states: readonly Finding['state'][]): readonly Cluster[] =>
    clusters.filter(({ state }) => states.includes(state))
  // An earlier job's retry may need the undone or later values, so their commands come first.
  const values = [...inState('undone'), ...inState('stopped', 'dropped')].slice(0, LISTED_MAX)
  const stopped =
    values.length > 0
      ? values.map(one => stoppedValues(view, reader, one, job))
      : ownFailure(view, reader, record)
  const open = new Set([
    ...inState('pending').flatMap(one => one.job ?? []),
    ...(isDone(record) ? [] : [successorOf(view, job.id)?.id ?? job.id]),
  ])
  const progress = open.size > 0 ? 'pending' : 'committed'
  return {
    job: job.id,
    state: stopped.length > 0 ? 'stopped' : progress,
    waitsFor: [...open]
      .filter(id => reader.mayList(jobAddress(id)))
      .sort()
      .slice(0, LISTED_MAX),
    stopped,
    lagging: [],
    kept: inState('kept')
      .flatMap(one => keptEdit(view, reader, one))
      .slice(0, LISTED_MAX),
  }
}

/** The newest job comes first. */
function clustersOf(view: StateView, findings: readonly Finding[]): readonly Cluster[] {
  const clusters = new Map<string, Cluster>()
  for (const { key, group, ...common } of findings) {
    const id = [common.state, common.job, common.path].join()
    const cluster = clusters.get(id) ?? { ...common, keys: new Set(), groups: new Set() }
    if (key !== undefined) cluster.keys.add(key)
    cluster.groups.add(group)
    clusters.set(id, cluster)
  }
  const seqOf = ({ job = '' }: Cluster): number => contextAt(view, jobAddress(job))?.createdSeq ?? 0
  return [...clusters.values()].sort((a, b) => seqOf(b) - seqOf(a))
}

/** A deployment or a rollback can fail without any missing value. So can an undo or a revert, which always commits. */
function ownFailure(view: StateView, reader: ValueReader, record: ActorRecord<'job'>): StoppedValues[] {
  const { id, kind, groups, immediate, undoneVersions, stacks = [], stackOutcomes = [] } = contextOf(record)
  const isDeployed = stackOutcomes.filter(({ outcome }) => outcome === 'succeeded').length === stacks.length
  const hasFailed =
    isDone(record) &&
    !isInState(record, 'succeeded') &&
    (kind !== 'apply' ||
      !isDeployed ||
      undoneVersions !== undefined ||
      (immediate === 'undo' && isInState(record, 'failed')))
  if (!hasFailed) return []
  const cause = causeOf(view, contextOf(record))
  const reason = reasonText(view, reader, contextOf(record), groups)
  const text = `job ${id} ${ENDINGS[cause]}${reason}. For details, run konor describe job ${id}`
  return [{ cause, job: id, keys: [], groups: [], text }]
}

/**
 * Returns why the first of these groups stopped a job, as ` in GROUP: REASON`. A rollout has its reason before the job
 * does. The reason may quote any value of the group.
 */
function reasonText(
  view: StateView,
  reader: ValueReader,
  job: JobContext | undefined,
  groups: readonly string[],
): string {
  if (job === undefined) return ''
  for (const group of groups) {
    const own = groupNamed(view, group)?.revisions.find(one => one.job === job.id && one.kind !== 'restore')
    if (own === undefined) continue
    const address = rolloutAddress(group, own.revision)
    const { outcome = 'pending', reason: reported } = outcomeIn(job.outcomes, group) ?? {}
    const isStopped =
      outcome === 'pending' ? ['rolled-back', 'aborted'].includes(own.outcome) : isFailure(outcome)
    const reason = reported ?? contextAt(view, address)?.reason
    if (isStopped && reason && reader.mayReadText(address)) return ` in ${group}: ${reason}`
  }
  return ''
}

function causeOf(view: StateView, job: JobContext | undefined): StoppedValues['cause'] {
  const record = view.get(jobAddress(job?.id ?? ''))
  if (job === undefined || record === undefined) return 'failed'
  if (job.narrowedBy !== undefined && isInState(record, 'succeeded'))
    return causeOf(view, finalJob(view, job.narrowedBy))
  if (isInState(record, 'cancelled')) return 'cancelled'
  if (wasStoppedByUser(view, job.id)) return 'aborted'
  // A job learns of a rollback only when the nodes have restored their values.
  return !isDone(record) || job.outcomes.some(({ outcome }) => outcome === 'rolled-back')
    ? 'rejected'
    : 'failed'
}

/** The history of a path shows its jobs and their messages to each of its viewers. */
function stoppedValues(
  view: StateView,
  reader: ValueReader,
  cluster: Cluster,
  awaited: JobContext,
): StoppedValues {
  const { path, job, state } = cluster
  const last = finalJob(view, job)
  const cause = state === 'undone' ? state : causeOf(view, last)
  const groups = [...cluster.groups].filter(name => reader.mayList(groupAddress(name)))
  const isShown =
    path === undefined ? !job || reader.mayReadText(jobAddress(job)) : reader.may('viewer', path)
  if (!isShown)
    return { cause, keys: [], groups: [], text: `a change that you cannot view ${ENDINGS[cause]}` }
  const keys = [...cluster.keys].sort()
  const message = job && (contextAt(view, jobAddress(job)) ?? versionOfJob(view, job, path ?? ''))?.message
  // No manifest declares the value of an edit.
  const isGone = awaited.edits !== undefined && path !== undefined && state !== 'stopped'
  const command = isGone ? `konor config set ${path} KEY=VALUE` : commandFor(view, cluster, groups)
  const what = path === undefined ? 'the layers' : `${keysText(keys)} in ${path}`
  const where = groups.length > 0 ? keysText(groups) : 'a group that you cannot view'
  const title = message ? ` (${titlesText(message)})` : ''
  const reason = cause === 'rejected' || cause === 'failed' ? reasonText(view, reader, last, groups) : ''
  const details = last === undefined ? '' : ` (see konor job show ${last.id})`
  const origin = job === undefined ? 'An earlier job' : `Job ${job}${title}`
  return {
    cause,
    keys: keys.slice(0, LISTED_MAX),
    groups: groups.slice(0, LISTED_MAX),
    text: `the change of ${what} is missing in ${where}. ${origin} made that change, which ${ENDINGS[cause]}${reason}${details}. Revert or correct it, or deliver it with: ${command}`,
    ...(path && { path }),
    ...(job && { job }),
    ...(message && { message }),
    command,
  }
}

/** A request can combine several commits, and any of them may have made the change. */
function titlesText(message: string): string {
  const [first, ...rest] = message.split('\n')
  const included = rest
    .filter(line => line.startsWith(INCLUDED_TITLE))
    .map(line => line.slice(INCLUDED_TITLE.length))
  return [first, ...included].map(title => JSON.stringify(title)).join(', ')
}

function commandFor(view: StateView, { job, state, path }: Cluster, groups: readonly string[]): string {
  if (job === undefined) return `konor rollout retry ${groups[0] ?? 'GROUP'}`
  const isRetained = view.get(jobAddress(job)) !== undefined
  // The retry of a dropped value writes a new version, which needs a request under approvals.
  const needsRequest = state === 'dropped' && path !== undefined && approvalsIn(namespacesOf(view, path)) > 0
  return state !== 'undone' && isRetained && !needsRequest
    ? `konor job retry ${job}`
    : redeliverCommand(view, job)
}

function keptEdit(view: StateView, reader: ValueReader, cluster: Cluster): SubmissionView['kept'] {
  const { path = '', job = '' } = cluster
  if (!reader.may('viewer', path)) return []
  const keys = [...cluster.keys].sort()
  const by = versionOfJob(view, job, path)?.by
  const origin = by === undefined ? '' : ` (job ${job} by ${by})`
  const text = `${path}: the edit of ${keysText(keys)}${origin} runs in place of the submitted value`
  return [{ path, keys: keys.slice(0, LISTED_MAX), text }]
}

/** Adds the rejected values that `skipRejected` left out to a job. */
export async function withSkippedValues(
  { view, blobs, reader }: LayerReading,
  shown: JobView,
): Promise<JobView> {
  const digest = contextAt(view, jobAddress(shown.id))?.submitted
  const record = digest && (await blobs.get(digest).catch(ignoreStorageError))
  const skipped = Object.entries((record as SubmissionRecord | undefined)?.sets ?? {})
    .filter(([path]) => reader?.may('viewer', path) !== false)
    .flatMap(([path, { skipped: keys }]) => (keys ? { path, keys } : []))
  if (skipped.length === 0) return shown
  const named = skipped.flatMap(({ path, keys }) => keys.map(key => `${key} in ${path}`))
  const note = `skipped the rejected values of earlier jobs: ${keysText(named)}`
  return { ...shown, skipped, note: [shown.note ?? [], note].flat().join('. ') }
}
