import type { JobInput } from '../../../../actors/job/context.ts'
import { lockOf } from '../../../../actors/job/locks.ts'
import { addressNamed, configSetAddress, documentAddress } from '../../../../actors/domain/address.ts'
import { groupAddress, jobAddress, lockAddress, policyAddress } from '../../../../actors/domain/addresses.ts'
import { SINCE } from '../../../../actors/domain/fold-version.ts'
import { type Instruction, spawn, type Stamp, send } from '../../../../actors/domain/instruction.ts'
import { findMap } from '../../../lib/collections/find-map.ts'
import { hasOwnership } from '../../governance/access.ts'
import { contextOf, isDone, contextAt } from '../../kernel/actor-record.ts'
import type { Audit, CommandHandler, CommandResult } from '../../kernel/input.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import { declaredPolicy, groupNamed } from '../state-queries.ts'
import { movesOf } from '../selection.ts'
import {
  changesPolicy,
  type DeclareBody,
  declareDocument,
  type DocumentChange,
  type PolicyChange,
  replacedJobs,
  rollingGroups,
  type SetChange,
  unpackPlan,
  versionOf,
  recordManifests,
} from './declare-body.ts'
import { storeReceipt, idempotent } from './idempotency.ts'
import { recordClaims } from './open-groups.ts'
import {
  refuseListedSet,
  refuseNamespaceOfMachines,
  refuseOnlyNamespace,
  refuseOwningNamespace,
} from './in-use.ts'
import { updateOpenRequests, whyPublishRefused, withdrawReplaced } from './requests.ts'
import { refuse } from './refusals.ts'
import { moveNodes, whyMoveRefused, whySelectorRefused } from './selectors.ts'
import type { FoldHooks } from './command.ts'
import { supersedeWaits } from './waits.ts'
import { isSameAfter } from './group-changes.ts'

/** Maximum number of open jobs. Central rejects further applies with a retryable error. */
export const JOBS_OPEN_MAX = 10_000

/**
 * Declares the changes and accepts the job atomically, in one record. This is a compare-and-swap on every base
 * version, so only one of two racing writes succeeds. Reads return the new head as soon as the job is accepted.
 */
export function declareCommand(hooks: readonly FoldHooks[]): CommandHandler<DeclareBody> {
  return idempotent((view, input, at, position) => {
    const { body } = input
    const { documents = [] } = body
    const audit = auditOf(view, body)
    const refused =
      whyPublishRefused(view, input.by, body, audit, position.foldVersion) ??
      checkBaseVersions(view, body, audit) ??
      checkUnused(view, body, audit, position.foldVersion) ??
      refuseOwningNamespace(view, documents, audit) ??
      admit(hooks, view, input.by, body, audit) ??
      // A full queue never blocks an undo.
      (body.job.immediate === 'undo' ? undefined : checkOpenJobLimit(view, audit))
    if (refused !== undefined) return refused
    const moves = movesOf(view, body.groups)
    const moveRefusal = whySelectorRefused(view, body, moves) ?? whyMoveRefused(view, moves, body.job)
    if (moveRefusal !== undefined) return { refuse: moveRefusal, audit }
    return {
      audit,
      reply: { job: body.job.id },
      instructions: [
        ...body.policies.map(policy => declarePolicy(view, policy, input.by)),
        ...documents.map(change => declareDocument(view, change, input.by, body.job.id)),
        ...hooks.flatMap(hook => hook.afterDocuments?.(view, body) ?? []),
        ...body.sets.map(change =>
          declareSet(view, change, authorOf(input.by, body.job, position.foldVersion)),
        ),
        ...recordManifests(body),
        ...body.groups.map(group => declareGroup(view, group, at, position.foldVersion)),
        ...(body.layerEdits ?? []).map(({ group, edits }) =>
          send(groupAddress(group), { type: 'RECORD_LAYER_EDITS', edits }),
        ),
        ...recordClaims(view, input.by, body.groups, position.foldVersion),
        ...moveNodes(view, moves),
        ...body.retry.map(group => send(groupAddress(group), { type: 'RETRY', ...acceptanceField(body) })),
        ...storeReceipt(view, input, position, { job: body.job.id }),
        ...(body.supersede === true && position.foldVersion >= SINCE.supersedeEndsWaitingJobs
          ? cancelSuperseded(view, body)
          : []),
        ...(body.supersede === true ? rollBackSuperseded(view, body.job) : []),
        ...supersedeWaits(view, input.by, body, position.foldVersion),
        ...stopReplaced(body),
        ...updateOpenRequests(view, body, input.by),
        ...withdrawReplaced(view, body, input.by, `job/${body.job.id}`),
        ...acceptJob(view, body.job),
        ...(body.ahead ?? []).map(({ job, ownVersions }) =>
          send(jobAddress(job), { type: 'QUEUED_BEHIND', by: body.job.id, ownVersions }),
        ),
        ...(body.joins ?? []).map(({ job, order }) => send(jobAddress(job), { type: 'JOIN', order })),
        ...hooks.flatMap(hook => hook.afterJob?.(view, body) ?? []),
      ],
    }
  })
}

/** If a retry has nothing to deliver, the failures that it ignores are those of the committed values. */
function acceptanceField({ job }: DeclareBody): { readonly acceptsFailures?: true } {
  return job.ignoresRequests && job.plan === null ? { acceptsFailures: true } : {}
}

function auditOf(view: StateView, body: DeclareBody): Audit {
  const { documents = [] } = body
  const ordered = body.groups.flatMap(({ name, after }) =>
    isSameAfter(groupNamed(view, name)?.after, after) ? [] : [[name, after ?? null] as const],
  )
  return {
    action: body.action,
    resource: resourceOf(body),
    detail: {
      job: body.job.id,
      sets: body.sets.map(({ path, base, declare }) => ({
        path,
        before: base,
        after: base + 1,
        digest: declare?.digest ?? null,
        ...(declare?.promotedFrom && { promotedFrom: declare.promotedFrom }),
      })),
      groups: body.groups.map(({ name }) => name),
      ...(ordered.length > 0 && { after: Object.fromEntries(ordered) }),
      policies: body.policies.map(({ name }) => name),
      ...(documents.length === 0 ? {} : { documents: documents.map(auditedDocument) }),
      ...(body.orders && {
        orders: body.orders.map(({ path, order: { to, flags, state, urgentMessage } }) => ({
          path,
          to,
          ...flags,
          ...(urgentMessage !== undefined && { urgent: true }),
          ...(state && { state: state.digest }),
        })),
      }),
      ...(body.request === undefined ? {} : { request: body.request }),
      ...(body.job.immediate === 'urgent' && { urgent: true }),
      ...(body.job.ignoresRequests && { ignoreRequests: true }),
      ...(body.job.undoes && { undoes: body.job.undoes }),
      ...(body.job.replaces && { replaces: body.job.replaces }),
    },
  }
}

function admit(
  hooks: readonly FoldHooks[],
  view: StateView,
  by: string,
  body: DeclareBody,
  audit: Audit,
): CommandResult | undefined {
  const refusal = findMap(hooks, hook => hook.admit?.(view, by, body))
  return refusal && { refuse: refusal, audit }
}

/** Cancels queued jobs whose values this job overwrites entirely. */
function cancelSuperseded(view: StateView, body: DeclareBody): Instruction[] {
  return replacedJobs(view, body).map(({ address }) => send(address, { type: 'REPLACED', by: body.job.id }))
}

/** Stops the unfinished jobs' values that this job replaces. */
function stopReplaced({
  job: { id: by, replaces = [] },
  undone = [],
  replans = [],
}: DeclareBody): Instruction[] {
  return [
    ...replaces.map(job => send(jobAddress(job), { type: 'FOLLOW', by })),
    ...undone.map(job => send(jobAddress(job), { type: 'REPLACED', by })),
    ...replans.map(({ job, ...replan }) => send(jobAddress(job), { type: 'REPLAN', by, ...replan })),
  ]
}

/** Rolls back the rollouts in progress, so that the job does not wait for them. */
function rollBackSuperseded(view: StateView, { id, groups }: JobInput): Instruction[] {
  return rollingGroups(view, groups).map(name =>
    send(groupAddress(name), { type: 'UNDO', reason: `superseded by job ${id}` }),
  )
}

/** Spawns a job and any missing locks that it will request. */
export function acceptJob(view: StateView, job: JobInput): Instruction[] {
  // A job with a plan may lock any of its groups later.
  return [
    ...(job.plan ? job.groups.map(lockOf) : job.locks)
      .filter(resource => view.get(lockAddress(resource)) === undefined)
      .map(resource => spawn(lockAddress(resource), { resource })),
    spawn(jobAddress(job.id), { ...job, plan: job.plan && unpackPlan(job.plan) }),
  ]
}

export function checkOpenJobLimit(view: StateView, audit: Audit): CommandResult | undefined {
  if (view.count('job') - view.ended('job').length < JOBS_OPEN_MAX) return undefined
  return refuse(
    'KONOR_ENGINE_QUEUE_FULL',
    `the limit of ${JOBS_OPEN_MAX} open jobs is reached: wait for some to finish`,
    { bound: 'JOBS_OPEN_MAX', max: JOBS_OPEN_MAX },
    audit,
  )
}

function checkBaseVersions(view: StateView, body: DeclareBody, audit: Audit): CommandResult | undefined {
  const sets = body.sets.map(({ path, base }) => {
    return { path, base, head: contextAt(view, configSetAddress(path))?.head.version ?? 0 }
  })
  const documents = (body.documents ?? []).map(({ kind, name, base }) => {
    const path = documentAddress(kind, name)
    return { path, base, head: versionOf(view, path) }
  })
  const moved = [...sets, ...documents].find(({ base, head }) => base !== head)
  if (moved === undefined) return undefined
  const { path, base, head } = moved
  const details = { path, expected: base, found: head }
  return refuse('KONOR_ENGINE_VERSION_MOVED', `${path} is at version ${head}, not ${base}`, details, audit)
}

function checkUnused(
  view: StateView,
  body: DeclareBody,
  audit: Audit,
  foldVersion: number,
): CommandResult | undefined {
  const { sets, documents = [], onlyUnused } = body
  if (onlyUnused !== true) return undefined
  const set = sets.find(({ declare }) => declare === null)
  const namespace = documents.find(({ kind, declare }) => kind === 'namespace' && declare === null)
  return (
    (set && refuseListedSet(view, set.path, audit)) ??
    (namespace && refuseOnlyNamespace(view, namespace.name, audit, foldVersion)) ??
    (namespace && refuseNamespaceOfMachines(view, namespace.name, audit))
  )
}

function auditedDocument({ kind, name, base, declare }: DocumentChange) {
  const digest = declare?.digest ?? null
  return { address: documentAddress(kind, name), before: base, after: base + 1, digest }
}

function declarePolicy(view: StateView, policy: PolicyChange, by: string): Instruction {
  const address = policyAddress(policy.name)
  const before = declaredPolicy(view, policy.name)
  const { hasOtherOptions: _, ...declared } = policy
  if (before === undefined) return spawn(address, { ...declared, by })
  // Any caller may reapply an unchanged policy. That must not make the caller its author, who may change it.
  const author = hasOwnership(view) && !changesPolicy(view, policy) ? before.by : by
  return send(address, { type: 'DECLARE', ...declared, by: author })
}

function declareGroup(
  view: StateView,
  group: DeclareBody['groups'][number],
  at: Stamp,
  foldVersion: number,
): Instruction {
  const record = view.get(groupAddress(group.name))
  if (record !== undefined && !isDone(record))
    return send(groupAddress(group.name), { type: 'RESPEC', ...group })
  const lastRevision = record === undefined ? 0 : contextOf(record).lastRevision
  const identity = foldVersion >= SINCE.groupIdentity && { createdSeq: at.seq }
  return spawn(groupAddress(group.name), { ...group, lastRevision, ...identity })
}

function authorOf(by: string, { id, message }: DeclareBody['job'], foldVersion: number) {
  const isKept = message !== undefined && foldVersion >= SINCE.versionsKeepMessage
  return { by, job: id, ...(isKept && { message }) }
}

function declareSet(
  view: StateView,
  { path, declare }: SetChange,
  author: ReturnType<typeof authorOf>,
): Instruction {
  const address = configSetAddress(path)
  if (declare === null) return send(address, { type: 'DELETE', ...author })
  const body = { ...declare, ...author }
  return view.get(address) === undefined
    ? spawn(address, { path, ...body })
    : send(address, { type: 'DECLARE', ...body })
}

function resourceOf({ job, sets, groups, policies, documents, orders, retry }: DeclareBody): string {
  const [set] = sets
  if (set !== undefined) return configSetAddress(set.path)
  const [group] = groups
  if (group !== undefined) return groupAddress(group.name)
  const [policy] = policies
  if (policy !== undefined) return policyAddress(policy.name)
  const [document] = documents ?? []
  if (document !== undefined) return documentAddress(document.kind, document.name)
  const [placed] = orders ?? []
  if (placed !== undefined) return addressNamed('deployment', placed.path)
  const [retried] = retry
  // A no-op change affects only its job.
  return retried === undefined ? jobAddress(job.id) : groupAddress(retried)
}
