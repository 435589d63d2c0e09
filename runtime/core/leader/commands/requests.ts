import type { Approval, RequestContext, Wording } from '../../../../actors/request/chart.ts'
import { addressNamed, configSetAddress } from '../../../../actors/vocabulary/address.ts'
import { groupAddress, policyAddress, requestAddress } from '../../../../actors/vocabulary/addresses.ts'
import type { CborValue } from '../../../../actors/vocabulary/canonical/cbor-value.ts'
import type { Digest } from '../../../../actors/vocabulary/canonical/digest.ts'
import { FOLD_VERSION, SINCE } from '../../../../actors/vocabulary/fold-version.ts'
import {
  type Instruction,
  type InputRefusal,
  spawn,
  tell,
} from '../../../../actors/vocabulary/instruction.ts'
import { hasOwnership, isStrict } from '../../governance/access.ts'
import {
  approvalsIn,
  isAtLeast,
  type Namespace,
  namespacePaths,
  namespacesOf,
  roleIn,
} from '../../governance/namespaces.ts'
import { noticeTargets } from '../../governance/notify.ts'
import { type Person, personOf } from '../../governance/person.ts'
import { requestPaths, reviewPaths } from '../../governance/reader.ts'
import { type ActorRecord, contextOf, isDone, isIn, valueOf } from '../../kernel/actor-record.ts'
import type { Audit, Route, Routed } from '../../kernel/input.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import type { Role } from '../../governance/vocabulary.ts'
import { affectedBy } from './approvals.ts'
import { changesPolicy, type DeclareBody } from './declare-body.ts'
import { firstOf, lacks } from './role-checks.ts'
import { type Idempotency, remember, settledBefore } from './idempotency.ts'
import { notFound, refuse } from './refusals.ts'
import { roomForRequest } from './request-limits.ts'
import { storedText } from '../../../../actors/vocabulary/stored-text.ts'

/** Notices that may wait for webhooks at once. */
export const NOTICES_WAITING_MAX = 1_000

/** Of publishing, `declare` is the route; a moved plan makes a request stale. */
export type RecordedRequestStep = 'create' | 'edit' | 'submit' | 'approve' | 'reject' | 'withdraw' | 'moved'

export interface RequestStepBody {
  readonly step: RecordedRequestStep
  readonly id: string
  /** Of `create`, `edit` and `submit`: what is asked for now, prepared against the state of this record. */
  readonly wording?: Omit<Wording, 'needed'>
  readonly title?: string
  readonly reason?: string
  /** A repeated step is the same one. */
  readonly idempotency?: Idempotency | null
  /** The plan that is approved, or that a request had when it was found to be stale. */
  readonly digest?: Digest
}

export const requestRoute: Route = (view, input, _, position) => {
  const body = input.body as unknown as RequestStepBody
  const { step, id, wording, reason = null } = body
  const address = requestAddress(id)
  const detail = { ...(reason === null ? {} : { reason }), plan: wording?.plan ?? body.digest ?? null }
  const audit: Audit = { action: `request.${step}`, resource: address, detail }
  const settled = settledBefore(view, input, position)
  if (settled !== undefined) return settled
  const person = personOf(view, input.by)
  const found = view.get(address)
  const before = found === undefined ? undefined : contextOf(found)
  if (before === undefined && step !== 'create') return notFound('request', id, audit)
  const denied = whyNotStep(view, person, before, body, position.foldVersion)
  if (denied !== undefined) return { refuse: denied, audit }
  if (
    step === 'moved' &&
    position.foldVersion >= SINCE.requestsReviewedAsWritten &&
    !isReviewedAs(found, body.digest)
  )
    return { instructions: [], reply: { request: id } }
  const { by } = input
  if (step === 'create') {
    const room = roomForRequest(view, by, position.foldVersion)
    if ('code' in room) return { refuse: room, audit }
    const title = body.title ?? ''
    const born = spawn(address, { id, by, title, ...worded(view, wording) })
    const reply = { request: id }
    const { requestEvicted } = storedText({ fold: position.foldVersion })
    const withdrawn = room.map(one => tell(one, { type: 'WITHDRAW', by: 'system', reason: requestEvicted }))
    return { audit, reply, instructions: [...remember(view, input, position, reply), born, ...withdrawn] }
  }
  const event = {
    type: step.toUpperCase(),
    expectsReply: true,
    by,
    reason,
    ...toldOf(view, [before, wording]),
    ...(body.title === undefined ? {} : { title: body.title }),
    ...worded(view, wording),
    ...(step === 'submit' && position.foldVersion >= SINCE.requestsReviewedAsWritten
      ? { isAsWritten: true }
      : {}),
  }
  const whenAccepted = remember(view, input, position, { request: id })
  if (step !== 'approve' || before === undefined)
    return { audit, instructions: [tell(address, event)], whenAccepted }
  const digest = before.plan
  if (digest === null || (body.digest !== undefined && body.digest !== digest)) {
    const message = `request ${id} has changed since you reviewed it: konor request show ${id}`
    return refuse('KONOR_ENGINE_PLAN_MOVED', message, { expected: body.digest ?? null, found: digest }, audit)
  }
  // Said again, also with another key of the same person, it takes the place of what they said before.
  const isTheirs = (one: Approval): boolean => personOf(view, one.by).identity === person.identity
  const others = before.approvals.filter(one => !isTheirs(one))
  const isEnough = missing(view, before, [...others, { by }]) === undefined
  const instead = before.approvals.filter(isTheirs).map(one => one.by)
  // Since then somebody lost the role, or more have to agree: it stays approved, and others make up for them.
  const isShort = found !== undefined && isIn(found, 'approved') && missing(view, before, before.approvals)
  const type = isShort && position.foldVersion >= SINCE.approvalsAddedLater ? 'ADD_APPROVAL' : event.type
  return { audit, instructions: [tell(address, { ...event, type, digest, isEnough, instead })], whenAccepted }
}

/** Whether people still look at this plan: a request that was submitted anew, or ended, has not moved with it. */
function isReviewedAs(request: ActorRecord<'proposal'> | undefined, plan: Digest | undefined): boolean {
  if (request === undefined || contextOf(request).plan !== plan) return false
  return isIn(request, 'pending-review') || isIn(request, 'approved')
}

/** Notices of a step to webhooks. Past a bound no more notices are made: they must not fill the outbox of others. */
function toldOf(view: StateView, what: readonly (Pick<Wording, 'base' | 'affects'> | undefined)[]) {
  const paths = what.flatMap(one => (one === undefined ? [] : reviewPaths(view, one)))
  const notify = noticeTargets(view, paths)
  const hasRoom = view.count('notice') + notify.length <= NOTICES_WAITING_MAX
  if (notify.length === 0) return {}
  return { notify: notify as unknown as CborValue, ...(hasRoom ? {} : { isCrowded: true }) }
}

function contextAt(view: StateView, id: string): RequestContext | undefined {
  const record = view.get(requestAddress(id))
  return record && contextOf(record)
}

function worded(view: StateView, wording: RequestStepBody['wording']) {
  if (wording === undefined) return {}
  const needed = Math.max(0, ...reviewPaths(view, wording).map(path => approvalsIn(namespacesOf(view, path))))
  return { ...wording, needed }
}

/** Refuses everybody but the authors of a request of no path: no namespace says who else may act on it. */
function whyForAuthors(
  view: StateView,
  person: Person,
  { id, authors }: Pick<RequestContext, 'id' | 'authors'>,
): InputRefusal | undefined {
  if (person.isOperator || (namespacePaths(view).length === 0 && !isStrict(view))) return undefined
  if (authors.some(by => personOf(view, by).identity === person.identity)) return undefined
  const message = `request ${id} changes no path yet, so only its authors can access it`
  return { code: 'KONOR_ENGINE_DENIED', message, details: { authors } }
}

const NEEDED: Readonly<Partial<Record<RecordedRequestStep, Role>>> = {
  create: 'editor',
  edit: 'editor',
  submit: 'editor',
  approve: 'publisher',
  reject: 'publisher',
}

/** Why somebody may not take a step, whatever state the request is in. */
export function whyNotStep(
  view: StateView,
  person: Person,
  before: RequestContext | undefined,
  { step, id, wording }: RequestStepBody,
  foldVersion: number = FOLD_VERSION,
): InputRefusal | undefined {
  const isAuthor = before?.authors.some(by => personOf(view, by).identity === person.identity) === true
  if (step === 'approve' && isAuthor) {
    const message = `${person.principal} is an author of request ${id}: another user must approve it`
    return { code: 'KONOR_REQUEST_OWN', message, details: { authors: before?.authors ?? [] } }
  }
  if (step === 'withdraw' && isAuthor) return undefined
  const pathsOf = NEEDED[step] === 'publisher' ? reviewPaths : requestPaths
  const isOfNoPath = before !== undefined && pathsOf(view, before).length === 0
  const kept = isOfNoPath && step !== 'moved' ? whyForAuthors(view, person, before) : undefined
  if (kept !== undefined && foldVersion >= SINCE.pathlessRequestsForAuthors) return kept
  const needed = step === 'withdraw' ? 'admin' : NEEDED[step]
  if (needed === undefined) return undefined
  const paths = [before, wording].flatMap(one => (one === undefined ? [] : pathsOf(view, one)))
  const governed = paths
    .map(path => ({ path, namespaces: namespacesOf(view, path) }))
    .filter(({ namespaces }) => namespaces.length > 0)
  const refusals = governed.map(({ path, namespaces }) => lacks(namespaces, person, needed, path))
  // Each part is approved by the people who publish it: one who publishes some of it has a say.
  const hasSay = needed === 'publisher' && refusals.includes(undefined)
  return hasSay ? undefined : firstOf(refusals, refusal => refusal)
}

/** The first path that has not enough approvals by people who publish it. */
function missing(
  view: StateView,
  { authors, ...wording }: Pick<RequestContext, 'base' | 'affects' | 'authors'>,
  approvals: readonly Pick<Approval, 'by'>[],
): { readonly path: string; readonly found: number; readonly needed: number } | undefined {
  const wrote = new Set(authors.map(by => personOf(view, by).identity))
  const others = approvals.map(({ by }) => personOf(view, by)).filter(({ identity }) => !wrote.has(identity))
  for (const path of reviewPaths(view, wording)) {
    const namespaces: readonly Namespace[] = namespacesOf(view, path)
    const publishers = others.filter(one => isAtLeast(roleIn(namespaces, one), 'publisher'))
    const found = new Set(publishers.map(({ identity }) => identity)).size
    const needed = approvalsIn(namespaces)
    if (found < needed) return { path, found, needed }
  }
  return undefined
}

/** Why a job may not publish the request that it names: roles are looked at again, as they are now. */
export function whyNotPublish(
  view: StateView,
  by: string,
  body: DeclareBody,
  audit: Audit,
  foldVersion: number,
): Routed | undefined {
  if (body.request === undefined) return undefined
  const { id, force } = body.request
  const record = view.get(requestAddress(id))
  if (record === undefined) return notFound('request', id, audit)
  if (isDone(record) || (force === undefined && !isIn(record, 'approved'))) {
    const message = `request ${id} is ${String(valueOf(record))}: only an approved request can be published`
    return refuse('KONOR_ENGINE_NOT_POSSIBLE', message, { request: id }, audit)
  }
  const context = contextOf(record)
  const person = personOf(view, by)
  // A draft is compiled only now if it is published in an emergency, and may change more paths than it named.
  const declared =
    foldVersion < SINCE.publishChecksAllPaths
      ? []
      : body.sets.map(({ path, base }) => [configSetAddress(path), base])
  // What it affects is found again: groups and Namespaces may have changed since it was submitted.
  const affects = hasOwnership(view) ? [...affectedBy(view, body).keys()] : []
  const concerned = { ...context, affects, base: { ...context.base, ...Object.fromEntries(declared) } }
  const needed = force === undefined ? 'publisher' : 'admin'
  const denied =
    whyNotPublishAs(view, person, context, needed, foldVersion) ??
    whyNotPublishAs(view, person, concerned, needed, foldVersion)
  if (denied !== undefined) return { refuse: denied, audit }
  const lacking =
    force === undefined
      ? (lacksApprovals(view, context) ?? lacksApprovals(view, { ...context, affects }))
      : undefined
  return lacking && { refuse: lacking, audit }
}

/** Why a request that was approved once is not any more. */
export function lacksApprovals(view: StateView, request: RequestContext): InputRefusal | undefined {
  const lacking = missing(view, request, request.approvals)
  if (lacking === undefined) return undefined
  const { path, found, needed } = lacking
  const message = `request ${request.id} has ${found} of ${needed} approvals from current publishers of ${path}`
  return { code: 'KONOR_REQUEST_NEEDED', message, details: { path, found, needed } }
}

/**
 * The publisher has to have a role at each path that is concerned. The gate looks at the paths that a new group is to
 * layer; but nobody is admin of no path, so what nobody has approved is for its authors then.
 */
export function whyNotPublishAs(
  view: StateView,
  person: Person,
  request: Pick<RequestContext, 'id' | 'authors' | 'base' | 'affects'>,
  needed: Role,
  foldVersion: number = FOLD_VERSION,
): InputRefusal | undefined {
  // Publishing without approvals overrules every Namespace that would have to approve.
  const paths = (needed === 'admin' ? reviewPaths : requestPaths)(view, request)
  if (paths.length === 0 && needed === 'admin' && foldVersion >= SINCE.pathlessRequestsForAuthors)
    return whyForAuthors(view, person, request)
  return firstOf(paths, path => {
    const namespaces = namespacesOf(view, path)
    return namespaces.length === 0 ? undefined : lacks(namespaces, person, needed, path)
  })
}

/** The request that a job publishes ends, and open ones that change the same things are stale. */
export function tellOpenRequests(view: StateView, body: DeclareBody, by: string): readonly Instruction[] {
  const { request, job, sets, groups, policies, documents = [] } = body
  const published =
    request === undefined
      ? []
      : [
          tell(requestAddress(request.id), {
            type: request.force === undefined ? 'PUBLISH' : 'FORCE',
            job: job.id,
            by,
            reason: request.force ?? request.reason ?? null,
            ...toldOf(view, [contextAt(view, request.id)]),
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
    .flatMap(record => {
      const moved = Object.keys(contextOf(record).base).find(one => changed.has(one))
      const reason = `${moved} was changed by job ${job.id}`
      return moved === undefined ? [] : [tell(record.address, { type: 'MOVED', by, reason })]
    })
  return [...published, ...stale]
}
