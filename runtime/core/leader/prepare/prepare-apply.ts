import type { JobInput, JobKind } from '../../../../actors/job/context.ts'
import { addressNamed } from '../../../../actors/domain/address.ts'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { traceIdOf } from '../../../../actors/domain/trace-id.ts'
import type { EntryChange } from '../../contract/writes.ts'
import { isUser } from '../../governance/user.ts'
import { firstHiddenSet } from '../../governance/reader.ts'
import { samePlaintext, type SealEntriesOptions } from '../../governance/seal-entries.ts'
import type { Blob } from '../../../journal/journal.ts'
import type { ManifestDocument } from '../../manifest/manifest-document.ts'
import type { Compiled } from '../../planner/planning.ts'
import { addedReferences, refuseHidden } from './added-references.ts'
import { baselineOf, groupsToRetry, jobDeliveringHead } from './baseline.ts'
import { pauseWarnings } from './paused-values.ts'
import { restOfCorrectedJobs } from './corrected-jobs.ts'
import { queueWarnings } from './busy-keys.ts'
import { type CompiledJob, declaredPolicies, headOf } from './compile-job.ts'
import { intentOf, planJob, type JobIntent } from './plan-job.ts'
import { lockOf } from '../../../../actors/job/locks.ts'
import {
  prepareSetChange,
  declaredGroups,
  declaredSet,
  type DeclaredSet,
  documentChanges,
  firstChangeOf,
  offerBlobs,
  plannedDocuments,
  repeatedChangeOf,
  versionOfKey,
  sealedDocuments,
} from './documents-to-changes.ts'
import { documentAt, editedSet, type PathRequest, pathRequestOf, namedIn } from './edited-set.ts'
import { adoptedGroups } from '../own-history.ts'
import {
  type AddedReference,
  type DeclareBody,
  DRAFT_ACTION,
  packPlan,
  type SetChange,
  SEAL_ACTION,
  ROLLBACK_ACTION,
  UNDO_ACTION,
} from '../commands/declare-body.ts'
import { authorizeCommand } from '../commands/authorize.ts'
import { refuseFailedChecks } from '../../manifest/deferred-checks.ts'
import type { Preparation, Prepared, PreparedOrder, JobRequest } from '../preparation.ts'
import { gateWarnings, refuseDependentUrgency } from './gate.ts'
import { refuseBadOrder } from './group-order.ts'
import { refuseChangedSpec } from './declared-spec.ts'
import { prunedSets } from './pruned-sets.ts'
import { declareInput } from '../input-of.ts'
import { validateValues } from './validate-values.ts'
import { runAtOnce, type Sliced } from '../../kernel/slices.ts'
import { refuseInvalidFlags } from './refuse-invalid-flags.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import { recordEarlierSpecs } from './earlier-specs.ts'
import { weakerPolicyWarnings } from './weaker-policies.ts'
import { groupsLayering, declaredDocument } from '../state-queries.ts'
import { refuseTooManyWaves, unmatchedWaveWarnings, untestedOverrideWarnings } from './preview-waves.ts'

/** An apply as one input, with its sources. `from` is absent if the caller may not see the declared resources. */
export interface PreparedApply extends Prepared {
  readonly from?: {
    readonly declared: readonly ManifestDocument[]
    readonly compiled: Compiled
    readonly orders?: readonly PreparedOrder[]
    /** The paths that `prune` deletes. */
    readonly removed?: readonly string[]
    /** Schema violations that do not block the job, and warnings about its pace. */
    readonly warnings?: readonly string[]
  }
}

/** How each job action treats sealed values. */
const MODES: Readonly<Record<string, SealEntriesOptions['sealed']>> = {
  [SEAL_ACTION]: 'renew',
  [ROLLBACK_ACTION]: 'keep',
  [UNDO_ACTION]: 'keep',
}

/**
 * Turns manifests into one input: new ConfigSet versions, groups, policies, the job and its plan. The plan is compiled
 * against the state that the input folds on, so a change whose locks are free reaches agents after one durable record.
 *
 * The order is authorization, sealing, new versions, then the plan. `pathRequests` lists the keys or versions that the
 * caller named, if the manifests came from an edit.
 */
export function prepareApply(
  preparation: Preparation,
  request: JobRequest,
  given: readonly ManifestDocument[],
  pathRequests: readonly PathRequest[] = [],
): PreparedApply {
  return runAtOnce(prepareApplySliced(preparation, request, given, pathRequests))
}

/** `repeated` lists unchanged paths that the job delivers again. */
export function* prepareApplySliced(
  preparation: Preparation,
  request: JobRequest,
  given: readonly ManifestDocument[],
  pathRequests: readonly PathRequest[] = [],
  repeated: readonly string[] = [],
): Sliced<PreparedApply> {
  const references = authorizedReferences(preparation, request, given)
  if ('input' in references) return references
  const { ifSpec } = request.options
  if (ifSpec !== undefined) refuseChangedSpec(preparation.view, request.caller.principal, given, ifSpec)
  refuseFailedChecks(preparation.evaluate, given)
  refuseBadOrder(preparation.view, given)
  const hooks = preparation.registry.applyHooks
  const declared = documentsToDeclare(preparation, request, given, pathRequests)
  const edits = pathRequests.flatMap(({ edit }) => edit ?? [])
  const orders = hooks.flatMap(hook => hook.validate?.(preparation, request, declared, edits) ?? [])
  const adopted = adoptedGroups(preparation.view, declared, edits.length > 0)
  // Reapplying a manifest must not reintroduce a rejected version, but setting a key again is an explicit retry.
  const retry = [...new Set(pathRequests.flatMap(one => groupsToRetry(preparation, one)))]
  const pruned = prunedSets(preparation.view, request, declared)
  const removed = pruned.map(({ path }) => path)
  const intent = intentOf(preparation, request, declared, { pathRequests, removed })
  const redeclared = [...pathsToRedeclare(preparation.view, intent, request), ...repeated]
  const { changes, blobs, unchanged, changedPaths } = newVersions(preparation, declared, redeclared)
  const documents = retry.length > 0 ? declared : declared.filter(document => !unchanged.has(document))
  const plain = documentChanges(preparation.view, declared)
  const planned = plannedDocuments(preparation.view, plain, declared)
  const skipsPolicyIfSame = request.skipsPolicyIfSame === true
  const compile = {
    // An undo of a selector or policy must not deliver layers that another job declared.
    documents: documents.filter(
      one => request.undoes === undefined || one.kind !== 'Group' || intent.layers.includes(one.name),
    ),
    touched: [],
    removed,
    relayered: [],
    planned,
    adopted,
    redeclared,
    skipsPolicyIfSame,
    caller: request.caller,
  }
  const { compiled, job, body } = yield* planJob(preparation, request, intent, compile)
  const rest =
    repeated.length > 0
      ? []
      : restOfCorrectedJobs(preparation, { ...intent, immediate: job.immediate }, compiled.refusals)
  if (rest.length > 0) return yield* prepareApplySliced(preparation, request, given, pathRequests, rest)
  const violations = validateValues(
    preparation,
    request,
    { declared, compiled: compiled.compiled, pathRequests, isUndo: job.immediate === 'undo' },
    new Set([...changedPaths, ...repeated]),
  )
  const { principal } = request.caller
  const policy = checkPolicies(job.immediate, preparation, principal, declared, compiled.compiled)
  if (job.immediate === 'urgent')
    refuseDependentUrgency(preparation, compiled.refusals, body.replans?.find(one => one.scope)?.job)
  const gated = gateWarnings(preparation, request.caller.principal, compiled.refusals, compiled.plan.order)
  const paused = pauseWarnings(preparation, request.caller.principal, compiled.plan.groups)
  const warnings = [...violations, ...gated, ...queueWarnings(preparation.view, job), ...paused, ...policy]
  const earlier = recordEarlierSpecs(preparation.view, declared)
  refuseChangedPlan(compiled, request, regular => prepareApply(preparation, regular, given, pathRequests))
  const input = declareInput(request, {
    ...body,
    job: jobOf(request, orders.length > 0 && orders.length === given.length ? 'deploy' : 'apply', compiled, {
      touched: [...documents.flatMap(one => (one.kind === 'ConfigSet' ? one.path : [])), ...removed],
      ...(orders.length > 0 && { stacks: orders.map(({ path }) => path) }),
      relayered: intent.layers,
      ...(planned.length === 0 ? {} : { documents: planned }),
      ...namedIn(pathRequests),
      ...earlier.field,
      ...job,
    }),
    sets: [...withOrigin(request, changes), ...pruned],
    groups: declaredGroups(documents),
    policies: declaredPolicies(preparation, documents),
    ...(references.length > 0 && { references }),
    ...(plain.length === 0 ? {} : { documents: plain }),
    ...(orders.length > 0 && { orders: orders.map(({ path, order }) => ({ path, order })) }),
    retry: changedPaths.size === 0 ? retry : [],
    ...(request.options.supersede === true ? { supersede: true } : {}),
  })
  return {
    input,
    blobs: [
      ...blobs,
      ...offerBlobs(declared, plain),
      ...compiled.blobs,
      ...statesOf(orders),
      ...earlier.blobs,
    ],
    from: { declared, compiled: compiled.compiled, orders, removed, warnings },
  }
}

function statesOf(orders: readonly PreparedOrder[]): readonly Blob[] {
  return orders.flatMap(({ blob }) => blob ?? [])
}

/** Returns the references that the documents add, or an input that records their denial. */
function authorizedReferences(
  preparation: Preparation,
  request: JobRequest,
  given: readonly ManifestDocument[],
): readonly AddedReference[] | Prepared {
  const hidden = firstHiddenSet(preparation.view, request.caller.principal, given)
  if (hidden !== undefined)
    return prepareDenied(request, { sets: [firstChangeOf(hidden.path, {}, hidden.labels).change] })
  // Authorize before any evaluation, because the error of a Rule or Schema would reveal its content.
  const references = addedReferences(preparation.view, given)
  const { caller, action } = request
  const isReadOnlyPreview = isUser(caller.principal) && !caller.scopes.includes('admin')
  if (action === DRAFT_ACTION || isReadOnlyPreview)
    refuseHidden(preparation.view, caller.principal, references)
  else if (authorizeCommand(preparation, prepareDenied(request, { references }).input))
    return prepareDenied(request, { references })
  return references
}

/**
 * Creates versions for the ConfigSets that differ from their heads or are `redeclared`. `changedPaths` has those
 * that differ.
 */
function newVersions(
  preparation: Preparation,
  declared: readonly ManifestDocument[],
  redeclared: readonly string[],
) {
  const changedPaths = new Set<string>()
  const changes: SetChange[] = []
  const blobs: Blob[] = []
  const unchanged = new Set<ManifestDocument>()
  for (const document of declared) {
    if (document.kind !== 'ConfigSet') continue
    const { path, entries, labels } = document
    const head = declaredSet(preparation, path)
    const changed = prepareSetChange(path, head, entries, labels, samePlaintext(preparation.seals, path))
    if (changed === undefined) {
      if (redeclared.includes(path)) changes.push(repeatedChangeOf(path, head))
      else unchanged.add(document)
      continue
    }
    changedPaths.add(path)
    changes.push(changed.change)
    blobs.push(...changed.blobs)
  }
  return { changes, blobs, unchanged, changedPaths }
}

function withOrigin({ promotedFrom }: JobRequest, changes: readonly SetChange[]): readonly SetChange[] {
  if (promotedFrom === undefined) return changes
  return changes.map(change => ({
    ...change,
    declare: change.declare && { ...change.declare, promotedFrom },
  }))
}

/** Builds a change that the fold denies and audits. It reads no state, so it cannot leak any. */
function prepareDenied(
  request: JobRequest,
  denied: Partial<Pick<DeclareBody, 'sets' | 'references'>>,
): Prepared {
  return { input: declareInput(request, { job: plainJob(request, 'apply', [], []), ...denied }) }
}

/** Prepares a per-key edit that changes no other running value. `ifMatch` makes it a compare-and-swap. */
export function prepareEntries(
  preparation: Preparation,
  request: JobRequest,
  change: EntryChange,
): PreparedApply {
  return runAtOnce(prepareEntriesSliced(preparation, request, change))
}

export function* prepareEntriesSliced(
  preparation: Preparation,
  request: JobRequest,
  change: EntryChange,
): Sliced<PreparedApply> {
  const { path, from, isRollback } = change
  const named = documentAt(path, {}, change.set)
  // Authorize first, because even a version conflict would reveal a hidden path.
  if (firstHiddenSet(preparation.view, request.caller.principal, [named]) !== undefined)
    return prepareApply(preparation, request, [named])
  refuseChangedVersion(change, declaredSet(preparation, path))
  // Throws if the groups would end up with different baselines, before their rollouts are rolled back.
  if (request.options.supersede === true && request.options.urgent !== true && from === undefined)
    baselineOf(preparation, path, { without: 'open', edit: change })
  // A rollback to a named version restores that whole version.
  const whole = isRollback === true && from !== undefined ? { broughtBack: { path, version: from } } : {}
  return yield* prepareApplySliced(
    preparation,
    request,
    [editedSet(preparation, change)],
    [{ ...pathRequestOf(change), ...whole }],
  )
}

/**
 * Deletes a path by writing a tombstone. With `force`, it also deletes a path that groups use, and the deletion rolls
 * out to their nodes.
 */
export function prepareDeleteSet(
  preparation: Preparation,
  request: JobRequest,
  path: string,
  ifVersion: number | undefined,
  force = true,
): Prepared {
  if (firstHiddenSet(preparation.view, request.caller.principal, [documentAt(path, {}, {})]) !== undefined)
    return prepareDenied(request, { sets: [{ path, base: 0, declare: null }] })
  const head = headOf(preparation.view, path)
  if (head === undefined || 'tombstone' in head) {
    throw new KonorError('KONOR_ENGINE_NOT_FOUND', `ConfigSet ${path} not found`, { details: { path } })
  }
  for (const hook of preparation.registry.applyHooks) hook.validateSetDeletion?.(preparation, path)
  if (ifVersion !== undefined && ifVersion !== head.version)
    throw versionConflictError(path, ifVersion, head.version)
  const removal = { documents: [], touched: [], removed: [path], relayered: [] }
  const { compiled, job, body } = runAtOnce(
    planJob(preparation, request, intentOf(preparation, request, [], removal), removal),
  )
  const input = declareInput(request, {
    ...body,
    job: jobOf(request, 'apply', compiled, { touched: [path], relayered: [], ...job }),
    sets: [{ path, base: head.version, declare: null }],
    ...(force ? {} : { onlyUnused: true }),
  })
  return { input, blobs: compiled.blobs }
}

/** Deletes a plain document. If it is redeclared, its version numbers continue. */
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
  if (ifVersion !== undefined && ifVersion !== base)
    throw versionConflictError(addressNamed(kind, name), ifVersion, base)
  const input = declareInput(request, {
    job: plainJob(request, 'apply', [], []),
    documents: [{ kind, name, base, declare: null }],
    ...(force ? {} : { onlyUnused: true }),
  })
  return { input }
}

/** Returns the input of a job that needs no plan. */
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
  versionConflictError: Pick<JobInput, 'touched' | 'relayered'> & Partial<JobInput>,
): JobInput {
  const plan = compiled?.compiled.plan
  const groups = [...(plan?.groups ?? []).map(({ group }) => group), ...(plan?.unchanged ?? [])].sort()
  // An immediate job would interrupt the holder of an unchanged group for nothing.
  const unlocked = new Set([
    ...(compiled?.plan.order ?? []).map(({ group }) => group),
    ...(versionConflictError.immediate === undefined ? [] : (plan?.unchanged ?? [])),
  ])
  return {
    id,
    kind,
    by: caller.principal,
    trace: traceIdOf(caller.traceparent) ?? null,
    ...(caller.message === undefined ? {} : { message: caller.message }),
    ...versionConflictError,
    groups,
    planDigest: versionConflictError.immediate === undefined ? (options.planDigest ?? null) : null,
    onFailure: versionConflictError.onFailure ?? options.onFailure ?? 'keep',
    locks: groups.filter(group => !unlocked.has(group)).map(lockOf),
    plan: compiled === undefined ? null : packPlan(compiled.plan),
    restore: null,
  }
}

/** An urgent job also accepts the digest of the same change at its regular pace, which is what reviewers saw. */
function refuseChangedPlan(
  { plan }: CompiledJob,
  request: JobRequest,
  prepare: (request: JobRequest) => unknown,
): void {
  const { planDigest, urgent } = request.options
  if (planDigest === undefined || planDigest === plan.digest) return
  if (urgent === true) return void prepare({ ...request, options: { ...request.options, urgent: false } })
  throw new KonorError('KONOR_ENGINE_PLAN_MOVED', `the plan is now ${plan.digest}, not ${planDigest}`, {
    details: { expected: planDigest, found: plan.digest },
  })
}

export function refuseChangedVersion({ path, ifMatch }: EntryChange, head: DeclaredSet): void {
  if (ifMatch === undefined) return
  const { version, key } = ifMatch
  const found = key === undefined ? (head.deleted ? 0 : head.version) : versionOfKey(head, key)
  if (found !== version)
    throw versionConflictError(key === undefined ? path : `${path}/${key}`, version, found)
}

function versionConflictError(what: string, expected: number, found: number): KonorError {
  return new KonorError('KONOR_ENGINE_VERSION_MOVED', `${what} is at version ${found}, not ${expected}`, {
    details: { path: what, expected, found },
  })
}

/** Mutates and seals the documents. Throws if they add an invalid flag. */
function documentsToDeclare(
  preparation: Preparation,
  request: JobRequest,
  given: readonly ManifestDocument[],
  pathRequests: readonly PathRequest[],
): readonly ManifestDocument[] {
  const mutated = preparation.registry.applyHooks.reduce(
    (all, hook) => hook.mutate?.(preparation, request, all, pathRequests) ?? all,
    given,
  )
  const declared = sealedDocuments(preparation, mutated, MODES[request.action])
  // Resealing does not change a value's validity.
  if (request.action !== SEAL_ACTION) refuseInvalidFlags(preparation, declared, pathRequests)
  return declared
}

/**
 * Returns the declared paths that get a new version even if their content equals the head. A job needs its own version
 * if it is immediate, or if it supersedes a job that is still delivering the head.
 */
function pathsToRedeclare(
  view: StateView,
  { changes, immediate }: JobIntent,
  { options }: JobRequest,
): readonly string[] {
  const isSuperseding = options.supersede === true
  return [...changes]
    .filter(
      ([path, { replaced }]) =>
        (immediate !== undefined && replaced.size > 0) || (isSuperseding && isHeadPending(view, path)),
    )
    .map(([path]) => path)
}

function isHeadPending(view: StateView, path: string): boolean {
  const head = headOf(view, path)
  if (head === undefined) return false
  return groupsLayering(view, path).some(
    ({ name, candidate, committed }) =>
      committed?.pins[path]?.version !== head.version &&
      (candidate?.pins[path]?.version === head.version || jobDeliveringHead(view, path, name) !== undefined),
  )
}

/** No policy judges an undo, and an urgent change has no waves. */
function checkPolicies(
  immediate: unknown,
  ...change: Parameters<typeof weakerPolicyWarnings>
): readonly string[] {
  if (immediate === 'undo') return []
  const [{ view }, principal, , { groupPlans }] = change
  if (!immediate) refuseTooManyWaves(view, principal, groupPlans)
  return [
    ...weakerPolicyWarnings(...change),
    ...unmatchedWaveWarnings(view, principal, immediate ? [] : groupPlans),
    ...untestedOverrideWarnings(view, principal, immediate ? [] : groupPlans),
  ]
}
