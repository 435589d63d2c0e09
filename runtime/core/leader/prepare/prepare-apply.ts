import type { JobDocument, JobKind } from '../../../../actors/job/context.ts'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { EntryChange } from '../../contract/writes.ts'
import { isUser } from '../../governance/user.ts'
import { firstHiddenSet, readerOf } from '../../governance/reader.ts'
import type { SealEntriesOptions } from '../../governance/seal-entries.ts'
import type { Entries, ManifestDocument } from '../../manifest/manifest-document.ts'
import type { Compiled } from '../../planner/planning.ts'
import { addedReferences, refuseHidden } from './checks/added-references.ts'
import { baselineOf, groupsToRetry } from './versions/baseline.ts'
import { pauseWarnings } from './delivery/paused-values.ts'
import { restOfCorrectedJobs } from './plan/corrected-jobs.ts'
import { queueWarnings } from './versions/busy-keys.ts'
import { declaredPolicies } from './plan/compile-job.ts'
import { intentOf, planJob, type JobIntent, type PlannedJob } from './plan/plan-job.ts'
import {
  declaredGroups,
  declaredSet,
  documentChanges,
  firstChangeOf,
  offerBlobs,
  plannedDocuments,
  sealedDocuments,
} from './versions/documents-to-changes.ts'
import { documentAt, editedSet, type PathRequest, pathRequestOf, namedIn } from './versions/edited-set.ts'
import { adoptedGroups, refuseOtherKeys } from '../adopted-groups.ts'
import {
  type AddedReference,
  DRAFT_ACTION,
  MANIFEST_ACTIONS,
  type SetChange,
  SEAL_ACTION,
  ROLLBACK_ACTION,
  UNDO_ACTION,
} from '../commands/declare-body.ts'
import { authorizeCommand } from '../commands/authorize.ts'
import { refuseFailedChecks } from '../../manifest/deferred-checks.ts'
import type { Preparation, Prepared, PreparedOrder, JobRequest } from '../preparation.ts'
import { gateWarnings, refuseDependentUrgency } from './checks/gate.ts'
import { refuseBadOrder } from './delivery/group-order.ts'
import { refuseChangedSpec } from './versions/declared-spec.ts'
import { prunedManifests, prunedSets } from './manifests/pruned-sets.ts'
import { declareInput } from '../input-of.ts'
import { misspelledKeys } from './checks/misspellings.ts'
import { refuseAccidents } from './checks/likely-accidents.ts'
import { refuseJumps } from './checks/max-change.ts'
import { validateValues, type Violations } from './checks/validate-values.ts'
import { type LaterWarnings, onPresentState } from './checks/later-warnings.ts'
import { runAtOnce, type Sliced, sliceSize } from '../../kernel/slices.ts'
import { refuseInvalidFlags } from './checks/refuse-invalid-flags.ts'
import { recordEarlierSpecs } from './versions/earlier-specs.ts'
import { weakerPolicyWarnings } from './checks/weaker-policies.ts'
import {
  refuseTooManyWaves,
  unmatchedWaveWarnings,
  untestedOverrideWarnings,
} from './delivery/preview-waves.ts'
import { jobOf, prepareDenied } from './plan/job-input.ts'
import { type NewVersions, newVersions, pathsToRedeclare, refuseChangedVersion } from './plan/new-versions.ts'
import { canonicalForm } from '../../manifest/canonical-entries.ts'
import { layerEditsField, layerEditWarnings } from './manifests/layer-edits.ts'
import { ignoredRequestsWarnings } from './plan/ignored-requests.ts'
import { type PathEntries, recordChanges, recordedEntries } from './manifests/manifest-records.ts'
import {
  manifestsAmong,
  mergeManifests,
  type Merged,
  type Merges,
  ownEntriesOf,
  refuseUnkeptEdits,
  withKeptEdits,
} from './manifests/merge-edits.ts'
import { type LayerMerge, withKeptLayers } from './manifests/missing-layers.ts'
import { recordsAfter } from './manifests/records-after.ts'
import { countChanges, countNew, refuseTooManyChanges, settledAmong } from './manifests/settled-documents.ts'
import { groupNamed } from '../state-queries.ts'
import { recordListing, recordSubmission } from './manifests/submitted-values.ts'
import { unlistedFields } from './manifests/unlisted-fields.ts'
import { limitedIntent, limitedMerges } from './review/limit-to-review.ts'

/** An apply as one input, with its sources. `from` is absent if the caller may not see the declared resources. */
export interface PreparedApply extends Prepared {
  readonly from?: {
    /** Omits `settled`. */
    readonly declared: readonly ManifestDocument[]
    /** The manifests that equal what is declared and running. */
    readonly settled?: ReadonlySet<ManifestDocument>
    readonly compiled: Compiled
    readonly orders?: readonly PreparedOrder[]
    /** The paths that `prune` deletes. */
    readonly removed?: readonly string[]
    readonly merges?: Merges
    readonly keepEdits?: boolean | undefined
    /** Schema violations that do not block the job, and warnings about its pace. */
    readonly warnings?: readonly string[]
    readonly laterWarnings?: LaterWarnings | undefined
  }
}

const PAUSING_DOCUMENTS_MIN = 100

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
 * The order is authorization, merging, sealing, new versions, then the plan. `pathRequests` lists the keys or versions
 * that the caller named, if the manifests came from an edit.
 */
export function prepareApply(
  preparation: Preparation,
  request: JobRequest,
  given: readonly ManifestDocument[],
  pathRequests: readonly PathRequest[] = [],
): PreparedApply {
  return runAtOnce(prepareApplySliced(preparation, request, given, pathRequests))
}

export function* prepareApplySliced(
  preparation: Preparation,
  request: JobRequest,
  given: readonly ManifestDocument[],
  pathRequests: readonly PathRequest[] = [],
): Sliced<PreparedApply> {
  const hidden = firstHiddenSet(preparation.view, request.caller.principal, given)
  if (hidden !== undefined)
    return prepareDenied(request, { sets: [firstChangeOf(hidden.path, {}, hidden.labels).change] })
  const isMerge =
    request.action === 'apply' && pathRequests.length === 0 && request.options.ifSpec === undefined
  const settled = isMerge ? yield* settledAmong(preparation, given) : new Set<ManifestDocument>()
  // Each pause lets a mitigation go first.
  const isLarge = given.length >= sliceSize(PAUSING_DOCUMENTS_MIN, preparation)
  if (isLarge) yield
  const references = authorizedReferences(
    preparation,
    request,
    given.filter(one => !settled.has(one)),
  )
  if ('input' in references) return references
  let apply = validatedApply(preparation, request, { given, settled }, pathRequests)
  if (isLarge) yield
  let plan = yield* planWholeJobs(preparation, apply)
  if (unsettleRefused(preparation, apply, plan, settled)) {
    apply = validatedApply(preparation, request, { given, settled }, pathRequests)
    plan = yield* planWholeJobs(preparation, apply)
  }
  if (isLarge) yield
  const { warnings, laterWarnings } = checkPlan(preparation, apply, plan)
  if (isLarge) yield
  refuseChangedPlan(preparation, apply, plan)
  const { declared, orders, removed, merges } = apply
  return {
    ...declarationOf(preparation, apply, plan, references),
    from: {
      declared,
      settled,
      compiled: plan.compiled.compiled,
      orders,
      removed,
      merges,
      keepEdits: request.options.keepEdits,
      warnings,
      laterWarnings,
    },
  }
}

interface Submitted {
  readonly given: readonly ManifestDocument[]
  readonly settled: ReadonlySet<ManifestDocument>
}

/** What an apply declares, whatever its plan is. */
interface Apply extends Submitted {
  readonly request: JobRequest
  readonly kind: JobKind
  readonly pathRequests: readonly PathRequest[]
  /** The documents after mutation and sealing. */
  readonly declared: readonly ManifestDocument[]
  readonly orders: readonly PreparedOrder[]
  readonly adopted: ReturnType<typeof adoptedGroups>
  /** The groups in which an edit retries a rejected value. */
  readonly retry: readonly string[]
  readonly pruned: readonly SetChange[]
  readonly pruneWarnings: readonly string[]
  /** The paths of `pruned`. */
  readonly removed: readonly string[]
  readonly merges: Merges
  readonly layers: LayerMerge
  readonly ownEntries: ReadonlyMap<string, Entries>
  /** The changes of the kinds that central only stores, and those of them that the plan's digest covers. */
  readonly plain: ReturnType<typeof documentChanges>
  readonly planned: readonly JobDocument[]
}

interface ApplyPlan extends PlannedJob {
  readonly intent: JobIntent
  readonly versions: NewVersions
  /** The declared documents, without the ConfigSets that the job does not deliver. */
  readonly documents: readonly ManifestDocument[]
  /** The unchanged paths that the job delivers again. */
  readonly repeated: readonly string[]
  /** The number of documents that differ from their declarations. */
  readonly changes: number
}

function validatedApply(
  preparation: Preparation,
  request: JobRequest,
  { given, settled }: Submitted,
  pathRequests: readonly PathRequest[],
): Apply {
  const { view, registry } = preparation
  const { ifSpec } = request.options
  if (ifSpec !== undefined) refuseChangedSpec(view, request.caller.principal, given, ifSpec)
  const open = given.filter(one => !settled.has(one))
  refuseTooManyChanges(countNew(view, open))
  refuseFailedChecks(preparation.evaluate, open)
  refuseBadOrder(view, open)
  const { pruned, warnings: pruneWarnings } = prunedSets(preparation, request, given)
  const removed = pruned.map(({ path }) => path)
  const implied = prunedManifests(view, request, given, removed)
  const { merges, layers, declared } = documentsToDeclare(preparation, request, open, pathRequests, implied)
  // Resealing does not change a value's validity.
  if (request.action !== SEAL_ACTION) refuseInvalidFlags(preparation, declared, pathRequests)
  const ownEntries = ownEntriesOf(declared, merges)
  const edits = pathRequests.flatMap(({ edit }) => edit ?? [])
  const orders = registry.applyHooks.flatMap(
    hook => hook.validate?.(preparation, request, declared, edits) ?? [],
  )
  const adopted = declared.flatMap(one => (one.kind === 'ConfigSet' ? adoptedGroups(view, one.path) : []))
  // Reapplying a manifest must not reintroduce a rejected version, but setting a key again is an explicit retry.
  const retry = request.retries?.groups ?? [
    ...new Set(pathRequests.flatMap(one => groupsToRetry(preparation, one))),
  ]
  const plain = documentChanges(view, declared)
  const planned = plannedDocuments(view, plain, declared)
  const kind = orders.length > 0 && orders.length === given.length ? 'deploy' : 'apply'
  return {
    given,
    settled,
    request,
    kind,
    pathRequests,
    declared,
    orders,
    adopted,
    retry,
    pruned,
    pruneWarnings,
    removed,
    merges,
    layers,
    ownEntries,
    plain,
    planned,
  }
}

function mergesOf(
  preparation: Preparation,
  request: JobRequest,
  given: readonly ManifestDocument[],
  pathRequests: readonly PathRequest[],
  pruned: readonly PathEntries[],
): Merged {
  if (!MANIFEST_ACTIONS.has(request.action))
    return {
      merges: new Map(),
      layers: { resumed: request.retries?.layers ?? [], kept: new Map(), rolledBack: [] },
    }
  const { keepEdits = false } = request.options
  const manifests = manifestsAmong(given, pathRequests)
  const all = [...manifests, ...pruned.map(one => ({ ...one, isPruned: keepEdits }))]
  const merged = mergeManifests(preparation, request.caller.principal, all, request.options, given)
  if (request.review === undefined) return merged
  return { ...merged, merges: limitedMerges(preparation, request.review, all, merged.merges) }
}

/** The correction of a rejected job must also deliver that job's unchanged manifests. The first plan finds them. */
function* planWholeJobs(preparation: Preparation, apply: Apply): Sliced<ApplyPlan> {
  const { urgent, skipRejected } = apply.request.options
  const resumed = [...apply.merges].flatMap(([path, one]) => (one.resumed.length > 0 && !urgent ? path : []))
  const plan = yield* planApply(preparation, apply, resumed)
  if (skipRejected === true) return plan
  const { intent, job, compiled } = plan
  const rest = restOfCorrectedJobs(preparation, { ...intent, immediate: job.immediate }, compiled.refusals)
  return rest.length === 0 ? plan : yield* planApply(preparation, apply, [...resumed, ...rest])
}

/** A settled ConfigSet can still be the correction that a refused plan needs. Returns whether it removed any. */
function unsettleRefused(
  { view }: Preparation,
  { request }: Apply,
  { compiled }: ApplyPlan,
  settled: Set<ManifestDocument>,
): boolean {
  if (request.options.skipRejected === true) return false
  const paths = new Set(compiled.refusals.flatMap(({ values }) => groupNamed(view, values.group)?.sets ?? []))
  return (
    [...settled].filter(one => one.kind === 'ConfigSet' && paths.has(one.path) && settled.delete(one))
      .length > 0
  )
}

function* planApply(preparation: Preparation, apply: Apply, repeated: readonly string[]): Sliced<ApplyPlan> {
  const { request, pathRequests, declared, adopted, retry, removed, planned, ownEntries, merges } = apply
  const relayered = request.options.urgent === true ? [] : apply.layers.resumed
  const whole = intentOf(preparation, request, declared, {
    pathRequests,
    removed,
    ownEntries,
    merges,
    relayered,
  })
  const intent = request.review
    ? limitedIntent(preparation, request.review, whole, { merges, repeated })
    : whole
  const redeclared = [...pathsToRedeclare(preparation.view, intent, request), ...repeated]
  const versions = newVersions(preparation, declared, redeclared)
  const changes = countChanges(preparation.view, declared, versions.changedPaths.size)
  // Central's own jobs, such as an undo or a new seal, have other limits.
  if (MANIFEST_ACTIONS.has(request.action)) refuseTooManyChanges(changes)
  const documents = retry.length > 0 ? declared : declared.filter(one => !versions.unchanged.has(one))
  const job = yield* planJob(preparation, request, intent, {
    // An undo of a selector or policy must not deliver layers that another job declared.
    documents: documents.filter(
      one => request.undoes === undefined || one.kind !== 'Group' || intent.layers.includes(one.name),
    ),
    touched: [],
    removed,
    relayered,
    planned,
    adopted,
    redeclared,
    skipsPolicyIfSame: request.skipsPolicyIfSame === true,
    caller: request.caller,
  })
  return { ...job, intent, versions, documents, repeated, changes }
}

/** Throws if central must refuse the plan. Otherwise returns its warnings. */
function checkPlan(preparation: Preparation, apply: Apply, plan: ApplyPlan): Violations {
  const { view } = preparation
  const { request, declared, pathRequests } = apply
  const { principal } = request.caller
  const { job, body, versions, repeated } = plan
  const { compiled, refusals, plan: steps } = plan.compiled
  const isUndo = job.immediate === 'undo'
  if (isUndo || plan.intent.edits.length > 0)
    refuseOtherKeys(view, plan.intent.changes, compiled.explanations)
  const paths = new Set([...versions.changedPaths, ...repeated])
  const violations = validateValues(
    preparation,
    request,
    { declared, compiled, pathRequests, immediate: job.immediate },
    paths,
  )
  const jumpWarnings = refuseJumps(
    preparation,
    { ...apply, lastManifest: path => recordedEntries(preparation, path) },
    versions.changedPaths,
    job.immediate,
  )
  refuseAccidents(view, apply, versions.changedPaths, compiled)
  // No policy judges an undo, and an urgent change has no waves.
  const inWaves = job.immediate === undefined ? compiled.groupPlans : []
  refuseUnkeptEdits(preparation, apply.merges, job.scope, request.options.supersede === true)
  refuseTooManyWaves(view, principal, inWaves)
  if (job.immediate === 'urgent')
    refuseDependentUrgency(preparation, refusals, body.replans?.find(one => one.scope)?.job)
  const warnings = [
    ...violations.warnings,
    ...jumpWarnings,
    ...layerEditWarnings(preparation, apply),
    ...apply.pruneWarnings,
    ...gateWarnings(preparation, principal, refusals, steps.order),
    ...queueWarnings(view, job),
    ...(job.ignoresRequests
      ? ignoredRequestsWarnings(
          preparation,
          pathRequests.length > 0 ? new Map() : plan.intent.changes,
          compiled,
        )
      : []),
    ...(job.immediate === 'urgent'
      ? misspelledKeys(compiled.explanations, readerOf(view, principal)).map(
          ({ key, meant }) => `${key} is a new key (did you mean "${meant}"?)`,
        )
      : []),
    ...pauseWarnings(preparation, principal, steps.groups),
    ...(isUndo ? [] : weakerPolicyWarnings(preparation, principal, declared, compiled)),
    ...unmatchedWaveWarnings(view, principal, inWaves),
    ...untestedOverrideWarnings(view, principal, inWaves),
  ]
  const laterWarnings = onPresentState(preparation, [violations.laterWarnings, plan.compiled.laterWarnings])
  return { warnings, laterWarnings }
}

/** A job also accepts the digest of the same change without `urgent` and `ignoreRequests`, which reviewers saw. */
function refuseChangedPlan(preparation: Preparation, apply: Apply, plan: ApplyPlan): void {
  const { request } = apply
  const { planDigest: expected, urgent, ignoreRequests } = request.options
  if (expected === undefined || expected === plan.compiled.plan.digest) return
  const options = { ...request.options, urgent: false, ignoreRequests: false }
  const regular = { ...apply, request: { ...request, options } }
  const reviewed =
    urgent === true || ignoreRequests === true ? runAtOnce(planWholeJobs(preparation, regular)) : plan
  const found = reviewed.compiled.plan.digest
  if (found !== expected)
    throw new KonorError('KONOR_ENGINE_PLAN_MOVED', `the plan is now ${found}, not ${expected}`, {
      details: { expected, found },
    })
}

function declarationOf(
  preparation: Preparation,
  apply: Apply,
  { compiled, job, body, intent, versions, documents, changes }: ApplyPlan,
  references: readonly AddedReference[],
): Prepared {
  const { request, kind, pathRequests, declared, orders, retry, pruned, removed, plain, planned } = apply
  const earlier = recordEarlierSpecs(preparation.view, declared)
  const records = recordChanges(preparation.view, recordsAfter(preparation, apply, intent.changes))
  const sets = [...withOrigin(request, versions.changes), ...pruned]
  const submission = recordSubmission(
    preparation,
    apply,
    new Set([...sets.map(({ path }) => path), ...intent.layers]),
  )
  const listsNoChange = [sets, intent.layers, planned, orders].every(({ length }) => length === 0)
  const isEmpty =
    listsNoChange &&
    changes + retry.length + compiled.compiled.groupPlans.length === 0 &&
    request.undoes === undefined
  const listing = apply.settled.size > 0 ? recordListing(apply.given) : undefined
  const input = declareInput(request, {
    ...body,
    job: jobOf(request, kind, compiled, {
      touched: [...documents.flatMap(one => (one.kind === 'ConfigSet' ? one.path : [])), ...removed],
      ...(orders.length > 0 && { stacks: orders.map(({ path }) => path) }),
      relayered: intent.layers,
      ...(planned.length > 0 && { documents: planned }),
      ...namedIn(pathRequests),
      ...earlier.field,
      ...submission.field,
      ...listing?.field,
      ...(listsNoChange && unlistedFields(preparation.view, declared, apply.settled)),
      ...(isEmpty && { isEmpty }),
      ...(request.action === SEAL_ACTION && { reseals: true }),
      ...job,
    }),
    sets,
    ...records.field,
    ...layerEditsField(preparation.view, apply),
    groups: declaredGroups(documents),
    policies: declaredPolicies(preparation, documents),
    ...(references.length > 0 && { references }),
    ...(plain.length > 0 && { documents: plain }),
    ...(orders.length > 0 && { orders: orders.map(({ path, order }) => ({ path, order })) }),
    retry: versions.changedPaths.size === 0 || request.retries ? retry : [],
    ...(request.options.supersede === true && { supersede: true }),
  })
  const states = orders.flatMap(({ blob }) => blob ?? [])
  const blobs = [versions.blobs, offerBlobs(declared, plain), compiled.blobs, states, earlier.blobs].flat()
  const own = (job.scope?.paths ?? [])
    .map(({ path }) => apply.ownEntries.get(path))
    .filter(one => one !== undefined)
    .map(one => canonicalForm(one))
  // Without kept edits, a record has the entries of its version.
  const stored = new Set(blobs.map(({ digest }) => digest))
  for (const blob of [...records.blobs, ...submission.blobs, ...(listing?.blobs ?? []), ...own]) {
    if (!stored.has(blob.digest)) blobs.push(blob)
    stored.add(blob.digest)
  }
  return { input, blobs }
}

/** Returns the references that the documents add, or an input that records their denial. */
function authorizedReferences(
  preparation: Preparation,
  request: JobRequest,
  given: readonly ManifestDocument[],
): readonly AddedReference[] | Prepared {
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

function withOrigin({ promotedFrom }: JobRequest, changes: readonly SetChange[]): readonly SetChange[] {
  if (promotedFrom === undefined) return changes
  return changes.map(change => ({
    ...change,
    declare: change.declare && { ...change.declare, promotedFrom },
  }))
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

/** Merges, mutates and seals the documents. It does not validate them. */
export function documentsToDeclare(
  preparation: Preparation,
  request: JobRequest,
  given: readonly ManifestDocument[],
  pathRequests: readonly PathRequest[],
  pruned: readonly PathEntries[] = [],
): Merged & { readonly declared: readonly ManifestDocument[] } {
  const { merges, layers } = mergesOf(preparation, request, given, pathRequests, pruned)
  const mutated = preparation.registry.applyHooks.reduce(
    (all, hook) => hook.mutate?.(preparation, request, all, pathRequests) ?? all,
    withKeptEdits(preparation, withKeptLayers(preparation.view, given, layers), merges),
  )
  return { merges, layers, declared: sealedDocuments(preparation, mutated, MODES[request.action]) }
}
