import type { Approval, RequestContext, RequestDraft } from '../../../../actors/request/statechart.ts'
import { addressNamed, configSetAddress } from '../../../../actors/domain/address.ts'
import { groupAddress, policyAddress, requestAddress } from '../../../../actors/domain/addresses.ts'
import type { Digest } from '../../../../actors/domain/canonical/digest.ts'
import { FOLD_VERSION, SINCE } from '../../../../actors/domain/fold-version.ts'
import {
  type EventOf,
  type Instruction,
  type InputRefusal,
  spawn,
  send,
} from '../../../../actors/domain/instruction.ts'
import { findMap } from '../../../lib/collections/find-map.ts'
import { hasOwnership, isClosed } from '../../governance/access.ts'
import {
  approvalsIn,
  isAtLeast,
  type Namespace,
  namespacePaths,
  namespacesFor,
  namespacesOf,
  roleIn,
} from '../../governance/namespaces.ts'
import { requestWebhookTargets } from '../../governance/webhooks.ts'
import { isAuthor, type User, userOf } from '../../governance/user.ts'
import { requestPaths, reviewPaths } from '../../governance/reader.ts'
import {
  type ActorRecord,
  contextOf,
  isDone,
  isInState,
  stateValueOf,
  contextAt,
} from '../../kernel/actor-record.ts'
import type { Audit, CommandHandler, CommandResult } from '../../kernel/input.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import type { Role } from '../../governance/vocabulary.ts'
import { affectedBy } from './approvals.ts'
import {
  changesPolicy,
  type DeclareBody,
  type ManifestRecord,
  recordManifests,
  type Withdrawals,
} from './declare-body.ts'
import { requireRole, checkPaths } from './role-checks.ts'
import { type Idempotency, storeReceipt, idempotent } from './idempotency.ts'
import { notFound, refuse } from './refusals.ts'
import { requestsToWithdraw } from './request-limits.ts'
import { storedText } from '../../../../actors/domain/stored-text.ts'

/** Maximum number of queued webhook notifications (`notice` actors). */
export const NOTIFICATIONS_WAITING_MAX = 1_000

/** Publishing uses the `declare` command instead. `moved` marks a request stale. */
export type RecordedRequestStep = 'create' | 'edit' | 'submit' | 'approve' | 'reject' | 'withdraw' | 'moved'

export interface RequestStepBody extends Withdrawals {
  readonly step: RecordedRequestStep
  readonly id: string
  /** For `create`, `edit` and `submit`: the proposed change, prepared against the state at this record. */
  readonly wording?: Omit<RequestDraft, 'needed'>
  readonly title?: string
  /** Set by a pipeline's `create`, which also submits the request. Lists the requests that it replaces. */
  readonly withdraws?: readonly string[]
  /** For a pipeline's `create` and `moved`: the records that end the edits which its files adopt. */
  readonly manifests?: readonly ManifestRecord[]
  /** For `create`: an admin's draft may use the reserve for break-glass. Since fold version 31. */
  readonly isEmergency?: true
  /** For `edit`: the request has left its first draft. Since fold version 36. */
  readonly isLate?: true
  readonly reason?: string
  readonly idempotency?: Idempotency | null
  /** The plan being approved, or the plan that the request had when it became stale. */
  readonly digest?: Digest
}

export const requestCommand: CommandHandler<RequestStepBody> = idempotent((view, input, _, position) => {
  const { body } = input
  const { step, id, wording, reason = null } = body
  const address = requestAddress(id)
  const detail = { ...(reason === null ? {} : { reason }), plan: wording?.plan ?? body.digest ?? null }
  const audit: Audit = { action: `request.${step}`, resource: address, detail }
  const person = userOf(view, input.by)
  const found = view.get(address)
  const before = found === undefined ? undefined : contextOf(found)
  if (before === undefined && step !== 'create') return notFound('request', id, audit)
  const denied = whyStepRefused(view, person, before, body, position.foldVersion)
  if (denied !== undefined) return { refuse: denied, audit }
  if (
    step === 'moved' &&
    position.foldVersion >= SINCE.requestsReviewedAsWritten &&
    !isReviewedAs(found, body.digest)
  )
    return { instructions: recordManifests(body), reply: { request: id } }
  const { by } = input
  if (step === 'create') {
    const replaced = body.withdraws
    const draft = contentFields(view, wording) as RequestDraft
    const hasReserve = body.isEmergency === true && mayBreakGlass(view, person, draft)
    const room = replaced?.length ? [] : requestsToWithdraw(view, by, position.foldVersion, hasReserve)
    if ('code' in room) return { refuse: room, audit }
    const title = body.title ?? ''
    const created = spawn(address, { id, by, title, ...draft })
    const submitted = replaced
      ? [
          ...recordManifests(body),
          ...withdrawReplaced(view, body, by, `request/${id}`),
          send(address, { type: 'SUBMIT', by, ...draft, ...notificationFields(view, [draft]) }),
        ]
      : []
    const reply = { request: id }
    const { requestEvicted } = storedText({ fold: position.foldVersion })
    const withdrawn = room.map(one => send(one, { type: 'WITHDRAW', by: 'system', reason: requestEvicted }))
    return {
      audit,
      reply,
      instructions: [...storeReceipt(view, input, position, reply), created, ...withdrawn, ...submitted],
    }
  }
  const event = {
    type: step.toUpperCase() as Uppercase<typeof step>,
    expectsReply: true,
    by,
    reason,
    ...notificationFields(view, [before, wording]),
    ...(body.title === undefined ? {} : { title: body.title }),
    ...contentFields(view, wording),
    ...(body.isLate && { isLate: body.isLate }),
    ...(step === 'submit' && position.foldVersion >= SINCE.requestsReviewedAsWritten
      ? { isAsWritten: true as const }
      : {}),
  }
  const whenAccepted = storeReceipt(view, input, position, { request: id })
  // `RequestStepBody` does not express that `edit` and `submit` always have a wording.
  if (step !== 'approve' || before === undefined)
    return { audit, instructions: [send(address, event as EventOf<'proposal'>)], whenAccepted }
  const digest = before.plan
  if (digest === null || (body.digest !== undefined && body.digest !== digest)) {
    const message = `request ${id} has changed since you reviewed it: konor request show ${id}`
    return refuse('KONOR_ENGINE_PLAN_MOVED', message, { expected: body.digest ?? null, found: digest }, audit)
  }
  // A repeated approval replaces the user's earlier one, even if it uses another of their keys.
  const isBySameUser = (one: Approval): boolean => userOf(view, one.by).identity === person.identity
  const others = before.approvals.filter(one => !isBySameUser(one))
  const isEnough = findMissingApprovals(view, before, [...others, { by }]) === undefined
  const instead = before.approvals.filter(isBySameUser).map(one => one.by)
  // An approver has since lost the role, or more approvals are required. The request stays approved and collects the
  // missing ones.
  const isShort =
    found !== undefined &&
    isInState(found, 'approved') &&
    findMissingApprovals(view, before, before.approvals)
  const type = isShort && position.foldVersion >= SINCE.approvalsAddedLater ? 'ADD_APPROVAL' : 'APPROVE'
  return { audit, instructions: [send(address, { ...event, type, digest, isEnough, instead })], whenAccepted }
})

function mayBreakGlass(view: StateView, person: User, draft: RequestDraft): boolean {
  const paths = reviewPaths(view, draft).filter(path => namespacesFor(view, person, path).length > 0)
  return person.isOperator || (paths.length > 0 && checkPaths(view, person, paths, 'admin') === undefined)
}

/**
 * Returns true if this plan is still under review. A request that was resubmitted or closed does not become stale with
 * it.
 */
function isReviewedAs(request: ActorRecord<'proposal'> | undefined, plan: Digest | undefined): boolean {
  if (request === undefined || contextOf(request).plan !== plan) return false
  return isInState(request, 'pending-review') || isInState(request, 'approved')
}

/** Withdraws the requests that a pipeline's newer request or job replaces. */
export function withdrawReplaced(
  view: StateView,
  { withdraws = [], omits = {} }: Withdrawals,
  by: string,
  successor: string,
): readonly Instruction[] {
  return withdraws.map(id =>
    send(requestAddress(id), {
      type: 'WITHDRAW',
      by,
      ...(omits[id] === undefined
        ? { successor, reason: `replaced by ${successor}` }
        : { successor: null, reason: `replaced by ${successor}, which omits ${omits[id]}` }),
      ...notificationFields(view, [contextAt(view, requestAddress(id))]),
    }),
  )
}

/** Returns the webhook targets for a step. Creates no notifications past the limit, to protect the shared outbox. */
function notificationFields(
  view: StateView,
  what: readonly (Pick<RequestDraft, 'base' | 'affects'> | undefined)[],
) {
  const paths = what.flatMap(one => (one === undefined ? [] : reviewPaths(view, one)))
  const notify = requestWebhookTargets(view, paths)
  const hasRoom = view.count('notice') + notify.length <= NOTIFICATIONS_WAITING_MAX
  if (notify.length === 0) return {}
  return { notify, ...(hasRoom ? {} : { isCrowded: true }) }
}

function contentFields(view: StateView, wording: RequestStepBody['wording']) {
  if (wording === undefined) return {}
  const needed = Math.max(0, ...reviewPaths(view, wording).map(path => approvalsIn(namespacesOf(view, path))))
  return { ...wording, needed }
}

/** Restricts a request without paths to its authors, because no Namespace defines who else may act on it. */
function requireAuthor(
  view: StateView,
  person: User,
  request: Pick<RequestContext, 'id' | 'authors' | 'createdAtMs' | 'changedAtMs'>,
): InputRefusal | undefined {
  const { id, authors } = request
  if (person.isOperator || (namespacePaths(view).length === 0 && !person.isStrict)) return undefined
  if (isAuthor(view, person, request)) return undefined
  const message = `request ${id} changes no path yet, so only its authors can access it`
  return { code: 'KONOR_ENGINE_DENIED', message, details: { authors } }
}

const ROLE_BY_STEP: Readonly<Partial<Record<RecordedRequestStep, Role>>> = {
  create: 'editor',
  edit: 'editor',
  submit: 'editor',
  approve: 'publisher',
  reject: 'publisher',
}

/** Returns why a user may not perform a step, regardless of the request's state. */
export function whyStepRefused(
  view: StateView,
  person: User,
  before: RequestContext | undefined,
  { step, id, wording }: RequestStepBody,
  foldVersion: number = FOLD_VERSION,
): InputRefusal | undefined {
  const isNamesake = before?.authors.some(by => userOf(view, by).identity === person.identity) === true
  if (step === 'approve' && isNamesake) {
    const message = `${person.principal} is an author of request ${id}: another user must approve it`
    return { code: 'KONOR_REQUEST_OWN', message, details: { authors: before?.authors ?? [] } }
  }
  if (step === 'withdraw' && before !== undefined && isAuthor(view, person, before))
    return isClosed(view) ? checkPaths(view, person, requestPaths(view, before), 'viewer') : undefined
  const pathsOf = ROLE_BY_STEP[step] === 'publisher' ? reviewPaths : requestPaths
  const isOfNoPath = before !== undefined && pathsOf(view, before).length === 0
  const kept = isOfNoPath && step !== 'moved' ? requireAuthor(view, person, before) : undefined
  if (kept !== undefined && foldVersion >= SINCE.pathlessRequestsForAuthors) return kept
  const needed = step === 'withdraw' ? 'admin' : ROLE_BY_STEP[step]
  if (needed === undefined) return undefined
  const paths = [before, wording].flatMap(one => (one === undefined ? [] : pathsOf(view, one)))
  const governed = paths
    .map(path => ({ path, namespaces: namespacesFor(view, person, path) }))
    .filter(({ namespaces }) => namespaces.length > 0)
  const refusals = governed.map(({ path, namespaces }) => requireRole(view, namespaces, person, needed, path))
  // Each path is approved by its own publishers, so a publisher of any one path may approve or reject.
  const mayReview = needed === 'publisher' && refusals.includes(undefined)
  return mayReview ? undefined : findMap(refusals, refusal => refusal)
}

/** Returns the first path that lacks enough approvals from its publishers. */
function findMissingApprovals(
  view: StateView,
  { authors, ...wording }: Pick<RequestContext, 'base' | 'affects' | 'authors'>,
  approvals: readonly Pick<Approval, 'by'>[],
): { readonly path: string; readonly found: number; readonly needed: number } | undefined {
  const wrote = new Set(authors.map(by => userOf(view, by).identity))
  const others = approvals.map(({ by }) => userOf(view, by)).filter(({ identity }) => !wrote.has(identity))
  for (const path of reviewPaths(view, wording)) {
    const namespaces: readonly Namespace[] = namespacesOf(view, path)
    const publishers = others.filter(one => isAtLeast(roleIn(namespaces, one), 'publisher'))
    const found = new Set(publishers.map(({ identity }) => identity)).size
    const needed = approvalsIn(namespaces)
    if (found < needed) return { path, found, needed }
  }
  return undefined
}

/** Returns why a job may not publish its change request. Checks roles again against the current state. */
export function whyPublishRefused(
  view: StateView,
  by: string,
  body: DeclareBody,
  audit: Audit,
  foldVersion: number,
): CommandResult | undefined {
  if (body.request === undefined) return undefined
  const { id, force } = body.request
  const record = view.get(requestAddress(id))
  if (record === undefined) return notFound('request', id, audit)
  if (isDone(record) || (force === undefined && !isInState(record, 'approved'))) {
    const message = `request ${id} is ${String(stateValueOf(record))}: only an approved request can be published`
    return refuse('KONOR_ENGINE_NOT_POSSIBLE', message, { request: id }, audit)
  }
  const context = contextOf(record)
  const person = userOf(view, by)
  // A force-published draft is compiled only now, and may change more paths than it listed.
  const declared =
    foldVersion < SINCE.publishChecksAllPaths
      ? []
      : body.sets.map(({ path, base }) => [configSetAddress(path), base])
  // Recompute the affected Namespaces, because groups and Namespaces may have changed since submission.
  const affects = hasOwnership(view) ? [...affectedBy(view, body).keys()] : []
  const concerned = { ...context, affects, base: { ...context.base, ...Object.fromEntries(declared) } }
  const needed = force === undefined ? 'publisher' : 'admin'
  const denied =
    whyPublisherRefused(view, person, context, needed, foldVersion) ??
    whyPublisherRefused(view, person, concerned, needed, foldVersion)
  if (denied !== undefined) return { refuse: denied, audit }
  const lacking =
    force === undefined
      ? (lacksApprovals(view, context) ?? lacksApprovals(view, { ...context, affects }))
      : undefined
  return lacking && { refuse: lacking, audit }
}

/** Returns a refusal if an approved request no longer has enough valid approvals. */
export function lacksApprovals(view: StateView, request: RequestContext): InputRefusal | undefined {
  const lacking = findMissingApprovals(view, request, request.approvals)
  if (lacking === undefined) return undefined
  const { path, found, needed } = lacking
  const message = `request ${request.id} has ${found} of ${needed} approvals from current publishers of ${path}`
  return { code: 'KONOR_REQUEST_NEEDED', message, details: { path, found, needed } }
}

/**
 * Requires the publisher to have the role at each affected path. `authorizeCommand` checks the layers of a new group.
 * A request without paths has no admin, so only its authors may publish it without approvals.
 */
export function whyPublisherRefused(
  view: StateView,
  person: User,
  request: Pick<RequestContext, 'id' | 'authors' | 'createdAtMs' | 'changedAtMs' | 'base' | 'affects'>,
  needed: Role,
  foldVersion: number = FOLD_VERSION,
): InputRefusal | undefined {
  // Publishing without approvals overrules every Namespace that would have to approve.
  const paths = (needed === 'admin' ? reviewPaths : requestPaths)(view, request)
  if (paths.length === 0 && needed === 'admin' && foldVersion >= SINCE.pathlessRequestsForAuthors)
    return requireAuthor(view, person, request)
  return checkPaths(view, person, paths, needed)
}

/**
 * Closes the change request that a job publishes. Open requests for the same resources become stale, unless they have
 * a review. The leader judges those, because the fold cannot read values.
 */
export function updateOpenRequests(view: StateView, body: DeclareBody, by: string): readonly Instruction[] {
  const { request, job, sets, groups, policies, documents = [] } = body
  const published =
    request === undefined
      ? []
      : [
          send(requestAddress(request.id), {
            type: request.force === undefined ? 'PUBLISH' : 'FORCE',
            job: job.id,
            by,
            reason: request.force ?? request.reason ?? null,
            ...(request.isBreakGlass && { isBreakGlass: true }),
            ...notificationFields(view, [contextAt(view, requestAddress(request.id))]),
          }),
        ]
  if (view.count('proposal') === view.ended('proposal').length) return published
  const changed = new Set<string>([
    ...sets.map(({ path }) => configSetAddress(path)),
    ...groups.map(({ name }) => groupAddress(name)),
    ...policies.filter(policy => changesPolicy(view, policy)).map(({ name }) => policyAddress(name)),
    ...documents.map(({ kind, name }) => addressNamed(kind, name)),
  ])
  const stale = view
    .list('proposal')
    .filter(record => !isDone(record) && contextOf(record).id !== request?.id)
    .filter(record => contextOf(record).review === undefined)
    .flatMap(record => {
      const moved = Object.keys(contextOf(record).base).find(one => changed.has(one))
      const reason = `${moved} was changed by job ${job.id}`
      return moved === undefined ? [] : [send(record.address, { type: 'MOVED', by, reason })]
    })
  return [...published, ...stale]
}
