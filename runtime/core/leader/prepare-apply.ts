import type { JobInput, JobKind } from '../../../actors/job/context.ts'
import { addressNamed } from '../../../actors/vocabulary/address.ts'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import { traceIdOf } from '../../../actors/vocabulary/trace-id.ts'
import type { Caller } from '../contract/caller.ts'
import type { ApplyOptions, EntryChange } from '../contract/writes.ts'
import { isPerson } from '../governance/person.ts'
import { hiddenFrom } from '../governance/reader.ts'
import { refuseMisfits } from '../governance/schemas.ts'
import { sameBehind, type SealEntries } from '../governance/seal-entries.ts'
import type { Blob } from '../../journal/journal.ts'
import type { Entries, ManifestDocument } from '../manifest/manifest-document.ts'
import type { Compiled } from '../planner/planning.ts'
import { addedReferences, refuseHidden } from './added-references.ts'
import { baselineOf, groupsBehindHead, liveVersions } from './baseline.ts'
import { type CompiledJob, compileJob, declaredPolicies, headOf } from './compile-job.ts'
import {
  changeOf,
  declaredDocument,
  declaredGroups,
  declaredSet,
  type DeclaredSet,
  documentChanges,
  firstChangeOf,
  offerBlobs,
  plannedDocuments,
  repeatedChangeOf,
  sealedDocuments,
} from './documents-to-changes.ts'
import { documentAt, editedSet, type PathWish, wishOf } from './edited-set.ts'
import { idempotencyOf, inputOf } from './input-of.ts'
import type { Preparation, Prepared } from './leader.ts'
import { groupNamed } from './lookups.ts'
import { adoptedGroups } from './own-history.ts'
import {
  type AddedReference,
  type DeclareBody,
  DRAFT_ACTION,
  packPlan,
  ROLLBACK_ACTION,
  SEAL_ACTION,
  type SetChange,
  WITHDRAW_ACTION,
} from './commands/declare-body.ts'
import { gate } from './commands/gate.ts'
import { pathsToRedeclare } from './redeclare.ts'
import { refuseFailedChecks } from '../manifest/deferred-checks.ts'
import type { PreparedOrder } from './module.ts'

/** What becomes of sealed values, by the action of a job. */
const MODES: Readonly<Record<string, SealEntries['sealed']>> = {
  [SEAL_ACTION]: 'renew',
  [ROLLBACK_ACTION]: 'keep',
}

/** What one job asks for, before the state is known: made anew at each fold until its record is durable. */
export interface JobRequest {
  readonly id: string
  readonly caller: Caller
  readonly action: string
  readonly options: ApplyOptions
  /** As in `JobWish`. */
  readonly skipsPolicyIfSame?: true
}

/** An apply as one input, and what it was made of. `from` is left out when the caller may not see what it declares. */
export interface PreparedApply extends Prepared {
  readonly from?: {
    readonly declared: readonly ManifestDocument[]
    readonly compiled: Compiled
    readonly orders?: readonly PreparedOrder[]
  }
}

/**
 * Manifests as one input: their sets as new versions, groups and policies, the job, and its plan compiled
 * against the state that the input folds on. So a change whose locks are free needs one durable record before
 * agents hear of it.
 *
 * In order: rights, sealing, new versions, the plan. `wishes` are the keys or versions that the caller named, where the
 * manifests were made from an edit.
 */
export function prepareApply(
  preparation: Preparation,
  request: JobRequest,
  given: readonly ManifestDocument[],
  wishes: readonly PathWish[] = [],
): PreparedApply {
  const references = authorizedReferences(preparation, request, given)
  if ('input' in references) return references
  refuseFailedChecks(preparation.evaluate, given)
  const hooks = preparation.registry.applyHooks
  const mutated = hooks.reduce((all, hook) => hook.mutate?.(preparation, request, all, wishes) ?? all, given)
  const declared = sealedDocuments(preparation, mutated, MODES[request.action])
  const edits = wishes.flatMap(({ edit }) => edit ?? [])
  const orders = hooks.flatMap(hook => hook.validate?.(preparation, request, declared, edits) ?? [])
  const adopted = adoptedGroups(preparation.view, declared, edits.length > 0)
  // Repeated manifests must not bring a rejected version back, but a person who names a key again wants it tried.
  const retry = [...new Set(wishes.flatMap(({ path }) => groupsBehindHead(preparation.view, path)))]
  const redeclared = pathsToRedeclare(preparation.view, declared, wishes, request.options.supersede === true)
  const { changes, blobs, unchanged, isRepeat } = newVersions(preparation, request, declared, redeclared)
  const documents = retry.length > 0 ? declared : declared.filter(document => !unchanged.has(document))
  const plain = documentChanges(preparation.view, declared)
  const planned = plannedDocuments(preparation.view, plain, declared)
  const compiled = compileJob(preparation, {
    documents,
    touched: [],
    removed: [],
    relayered: [],
    planned,
    adopted,
    redeclared,
    skipsPolicyIfSame: request.skipsPolicyIfSame === true,
  })
  refuseMovedPlan(compiled, request.options)
  const touched = documents.flatMap(document => (document.kind === 'ConfigSet' ? [document.path] : []))
  const states = orders.flatMap(({ blob }) => blob ?? [])
  const body: DeclareBody = {
    job: jobOf(request, orders.length > 0 && orders.length === given.length ? 'deploy' : 'apply', compiled, {
      touched,
      ...(orders.length > 0 && { stacks: orders.map(({ path }) => path) }),
      relayered: relayeredBy(preparation, documents),
      ...(planned.length === 0 ? {} : { documents: planned }),
      ...namedIn(wishes),
    }),
    sets: changes,
    groups: declaredGroups(documents),
    policies: declaredPolicies(preparation, documents),
    ...(references.length > 0 && { references }),
    ...(plain.length === 0 ? {} : { documents: plain }),
    ...(orders.length > 0 && { orders: orders.map(({ path, order }) => ({ path, order })) }),
    retry: isRepeat ? retry : [],
    idempotency: idempotencyOf(request.caller),
    action: request.action,
    ...(request.options.supersede === true ? { supersede: true } : {}),
  }
  return {
    input: inputOf(request.caller, 'declare', body),
    blobs: [...blobs, ...offerBlobs(declared, plain), ...compiled.blobs, ...states],
    from: { declared, compiled: compiled.compiled, orders },
  }
}

/** Returns the references that the documents add, or the input that records their refusal. */
function authorizedReferences(
  preparation: Preparation,
  request: JobRequest,
  given: readonly ManifestDocument[],
): readonly AddedReference[] | Prepared {
  const hidden = hiddenFrom(preparation.view, request.caller.principal, given)
  if (hidden !== undefined)
    return prepareDenied(request, { sets: [firstChangeOf(hidden.path, {}, hidden.labels).change] })
  // Before anything is evaluated: the error of a Rule or Schema would reveal its content.
  const references = addedReferences(preparation.view, given)
  const { caller, action } = request
  const isReadOnlyPreview = isPerson(caller.principal) && !caller.scopes.includes('admin')
  if (action === DRAFT_ACTION || isReadOnlyPreview)
    refuseHidden(preparation.view, caller.principal, references)
  else if (gate(preparation, prepareDenied(request, { references }).input))
    return prepareDenied(request, { references })
  return references
}

/**
 * New versions of the ConfigSets that differ from their heads or are `redeclared`. `isRepeat`: none differs.
 * Throws for entries that do not fit their schema.
 */
function newVersions(
  preparation: Preparation,
  request: JobRequest,
  declared: readonly ManifestDocument[],
  redeclared: readonly string[],
) {
  let isRepeat = true
  const changes: SetChange[] = []
  const blobs: Blob[] = []
  const unchanged = new Set<ManifestDocument>()
  for (const document of declared) {
    if (document.kind !== 'ConfigSet') continue
    const { path, entries, labels } = document
    const head = declaredSet(preparation, path)
    const changed = changeOf(path, head, entries, labels, sameBehind(preparation.seals, path))
    if (changed === undefined) {
      if (redeclared.includes(path)) changes.push(repeatedChangeOf(path, head))
      else unchanged.add(document)
      continue
    }
    isRepeat = false
    // What is sealed anew is as valid as it was.
    if (request.action !== SEAL_ACTION && request.action !== WITHDRAW_ACTION) {
      const opened = (one: Entries): Entries => preparation.seals.openKnown(path, one)
      const before = {
        head: head.deleted ? null : opened(head.entries),
        live: () => liveVersions(preparation, path).map(opened),
      }
      refuseMisfits(preparation, { path, entries: opened(entries) }, before, declared)
    }
    changes.push(changed.change)
    blobs.push(...changed.blobs)
  }
  return { changes, blobs, unchanged, isRepeat }
}

/** What a job remembers of the keys and versions that the caller named. */
function namedIn(wishes: readonly PathWish[]): Pick<JobInput, 'edits' | 'broughtBack'> {
  const edits = wishes.flatMap(({ edit }) => edit ?? [])
  const broughtBack = wishes.flatMap(one => one.broughtBack ?? [])
  return {
    ...(edits.length === 0 ? {} : { edits }),
    ...(broughtBack.length === 0 ? {} : { broughtBack }),
  }
}

/** A change that the fold refuses, and notes in the audit. It reads no state, so it gives none away. */
function prepareDenied(
  request: JobRequest,
  denied: Partial<Pick<DeclareBody, 'sets' | 'references'>>,
): Prepared {
  const body: DeclareBody = {
    job: plainJob(request, 'apply', [], []),
    sets: [],
    groups: [],
    policies: [],
    retry: [],
    idempotency: idempotencyOf(request.caller),
    action: request.action,
    ...denied,
  }
  return { input: inputOf(request.caller, 'declare', body) }
}

/** Keys of one path changed, and nothing else that runs, under the version that the caller saw. */
export function prepareEntries(
  preparation: Preparation,
  request: JobRequest,
  change: EntryChange,
): PreparedApply {
  const { path, from, isRollback } = change
  const named = documentAt(path, {}, change.set)
  // Rights come first: even the error that a version has moved would give a hidden path away.
  if (hiddenFrom(preparation.view, request.caller.principal, [named]) !== undefined)
    return prepareApply(preparation, request, [named])
  refuseMovedVersion(change, declaredSet(preparation, path))
  // Throws if the groups would be left with different baselines: better now than after their rollouts are undone.
  if (request.options.supersede === true && from === undefined)
    baselineOf(preparation, path, undefined, 'open')
  // A rollback that names a version wants all of that version.
  const whole = isRollback === true && from !== undefined ? { broughtBack: { path, version: from } } : {}
  return prepareApply(
    preparation,
    request,
    [editedSet(preparation, change)],
    [{ ...wishOf(change), ...whole }],
  )
}

/** Deletes a path: a tombstone. With `force` also a path that groups layer; it reaches their nodes then. */
export function prepareDeleteSet(
  preparation: Preparation,
  request: JobRequest,
  path: string,
  ifVersion: number | undefined,
  force = true,
): Prepared {
  if (hiddenFrom(preparation.view, request.caller.principal, [documentAt(path, {}, {})]) !== undefined)
    return prepareDenied(request, { sets: [{ path, base: 0, declare: null }] })
  const head = headOf(preparation.view, path)
  if (head === undefined || 'tombstone' in head) {
    throw new KonorError('KONOR_ENGINE_NOT_FOUND', `ConfigSet ${path} not found`, { details: { path } })
  }
  for (const hook of preparation.registry.applyHooks) hook.validateSetDeletion?.(preparation, path)
  if (ifVersion !== undefined && ifVersion !== head.version) throw moved(path, ifVersion, head.version)
  const compiled = compileJob(preparation, { documents: [], touched: [], removed: [path], relayered: [] })
  const body: DeclareBody = {
    job: jobOf(request, 'apply', compiled, { touched: [path], relayered: [] }),
    sets: [{ path, base: head.version, declare: null }],
    groups: [],
    policies: [],
    retry: [],
    idempotency: idempotencyOf(request.caller),
    action: request.action,
    ...(force ? {} : { onlyUnused: true }),
  }
  return { input: inputOf(request.caller, 'declare', body), blobs: compiled.blobs }
}

/** Deletes a plain document. Its versions go on from there, should it be declared again. */
export function prepareDeleteDocument(
  { view }: Preparation,
  request: JobRequest,
  { kind, name }: { readonly kind: string; readonly name: string },
  ifVersion: number | undefined,
  force = true,
): Prepared {
  const base = declaredDocument(view, kind, name)?.head.version
  if (base === undefined)
    throw new KonorError('KONOR_ENGINE_NOT_FOUND', `${kind} ${name} not found`, { details: { kind, name } })
  if (ifVersion !== undefined && ifVersion !== base) throw moved(addressNamed(kind, name), ifVersion, base)
  const body: DeclareBody = {
    job: plainJob(request, 'apply', [], []),
    sets: [],
    groups: [],
    policies: [],
    documents: [{ kind, name, base, declare: null }],
    retry: [],
    idempotency: idempotencyOf(request.caller),
    action: request.action,
    ...(force ? {} : { onlyUnused: true }),
  }
  return { input: inputOf(request.caller, 'declare', body) }
}

/** The id and the fixed part of a job that compiles nothing. */
export function plainJob(
  request: JobRequest,
  kind: JobKind,
  groups: readonly string[],
  locks: readonly string[],
): JobInput {
  return { ...jobOf(request, kind, undefined, { touched: [], relayered: [] }), groups, locks }
}

export function jobOf(
  { id, caller, options }: JobRequest,
  kind: JobKind,
  compiled: CompiledJob | undefined,
  moved: Pick<JobInput, 'touched' | 'relayered' | 'documents' | 'edits' | 'broughtBack' | 'stacks'>,
): JobInput {
  const plan = compiled?.compiled.plan
  const groups = [...(plan?.groups ?? []).map(({ group }) => group), ...(plan?.unchanged ?? [])].sort()
  return {
    id,
    kind,
    by: caller.principal,
    trace: traceIdOf(caller.traceparent) ?? null,
    ...(caller.message === undefined ? {} : { message: caller.message }),
    ...moved,
    groups,
    planDigest: options.planDigest ?? null,
    onFailure: options.onFailure ?? 'keep',
    locks: groups.map(group => `group/${group}`),
    plan: compiled === undefined ? null : packPlan(compiled.plan),
    restore: null,
  }
}

function relayeredBy({ view }: Preparation, documents: readonly ManifestDocument[]): string[] {
  return documents.flatMap(document => {
    if (document.kind !== 'Group') return []
    const before = groupNamed(view, document.name)?.sets
    const same =
      before?.length === document.sets.length && document.sets.every((path, index) => path === before[index])
    return same ? [] : [document.name]
  })
}

function refuseMovedPlan({ plan }: CompiledJob, { planDigest }: ApplyOptions): void {
  if (planDigest === undefined || planDigest === plan.digest) return
  throw new KonorError('KONOR_ENGINE_PLAN_MOVED', `the plan is now ${plan.digest}, not ${planDigest}`, {
    details: { expected: planDigest, found: plan.digest },
  })
}

function refuseMovedVersion({ path, ifMatch }: EntryChange, head: DeclaredSet): void {
  if (ifMatch === undefined) return
  const { version, key } = ifMatch
  const found = key === undefined ? (head.deleted ? 0 : head.version) : (head.versions[key] ?? 0)
  if (found !== version) throw moved(key === undefined ? path : `${path}/${key}`, version, found)
}

function moved(what: string, expected: number, found: number): KonorError {
  return new KonorError('KONOR_ENGINE_VERSION_MOVED', `${what} is at version ${found}, not ${expected}`, {
    details: { path: what, expected, found },
  })
}
