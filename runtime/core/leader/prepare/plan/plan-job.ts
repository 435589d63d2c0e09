// Plans a new job against the open ones: its own keys, the jobs that it replaces, its pace and its rollouts.

import { carriesJobsAhead } from '../delivery/batches.ts'
import type { JobContext, JobInput } from '../../../../../actors/job/context.ts'
import { jobAddress } from '../../../../../actors/domain/addresses.ts'
import { isSameLayering } from '../../../../../actors/domain/layering.ts'
import { isInState } from '../../../kernel/actor-record.ts'
import { canonicalForm } from '../../../manifest/canonical-entries.ts'
import { changedKeys } from '../../../manifest/edit-entries.ts'
import type { Entries, ManifestDocument } from '../../../manifest/manifest-document.ts'
import { NO_ENTRIES } from '../../../planner/observed.ts'
import { jobsAhead, overwrittenValues, streakField } from '../versions/busy-keys.ts'
import { type DeclareBody, isOverwrittenBy, SEAL_ACTION } from '../../commands/declare-body.ts'
import { sameAt, valueIn } from '../../committed-values.ts'
import { type CompiledJob, compileJobSliced, type CompileRequest } from './compile-job.ts'
import { declaredSet } from '../versions/documents-to-changes.ts'
import type { PathRequest } from '../versions/edited-set.ts'
import {
  isRevert,
  mayEndFreeze,
  isEarlierVersion,
  refuseUnexplainedUrgency,
  settleField,
} from './immediate-jobs.ts'
import {
  changeOfJob,
  entriesOfVersion,
  jobsChanging,
  layersOfJob,
  names,
  pathScopesOf,
  pathsOfJob,
  undeliveredKeys,
  versionsAt,
} from '../../job-scope.ts'
import type { JobRequest, Preparation } from '../../preparation.ts'
import {
  jobsToFinishFirst,
  type NewJob,
  type OwnChange,
  type Replacement,
  replacementFor,
} from './replace-jobs.ts'
import { refuseMarkedTakeover } from './ignored-requests.ts'
import { isDeletionQueued } from './replacing-plans.ts'
import { adoptedGroups, isAdopted, jobsAwaitingThaw } from '../../adopted-groups.ts'
import { groupNamed } from '../../state-queries.ts'
import { passesSchemasField } from '../checks/validate-values.ts'
import type { Merge, Merges } from '../manifests/merge-edits.ts'
import type { Sliced } from '../../../kernel/slices.ts'

/** What a job changes, and how its caller named it. */
export interface JobIntent {
  readonly changes: ReadonlyMap<string, OwnChange>
  readonly layers: readonly string[]
  readonly immediate: JobContext['immediate']
  readonly edits: NonNullable<JobContext['edits']>
}

export interface PlannedJob {
  readonly compiled: CompiledJob
  readonly job: Partial<JobInput>
  readonly body: Pick<DeclareBody, 'undone' | 'replans' | 'joins' | 'ahead'>
}

interface IntentOptions {
  readonly pathRequests?: readonly PathRequest[]
  /** The paths that the job deletes. */
  readonly removed?: readonly string[]
  /** For documents with kept edits, the entries that the job may deliver. */
  readonly ownEntries?: ReadonlyMap<string, Entries>
  readonly merges?: Merges
  /** The groups whose unchanged layers the job delivers again. */
  readonly relayered?: readonly string[]
}

/** Compares the documents with the heads. */
export function intentOf(
  preparation: Preparation,
  request: JobRequest,
  documents: readonly ManifestDocument[],
  { pathRequests = [], removed = [], ownEntries, merges, relayered = [] }: IntentOptions,
): JobIntent {
  refuseUnexplainedUrgency(request)
  const asked = new Map(pathRequests.map(one => [one.path, one]))
  const sets = documents.filter(document => document.kind === 'ConfigSet')
  const changes = new Map<string, OwnChange>([
    ...sets.map(({ path, entries }) => {
      const change = ownChange(preparation, path, entries, asked.get(path), ownEntries?.get(path))
      return [path, withResumedKeys(request, change, merges?.get(path))] as const
    }),
    ...removed.map(
      path =>
        [path, { ...ownChange(preparation, path, NO_ENTRIES), keys: undefined, whole: undefined }] as const,
    ),
  ])
  const changedLayers = documents.flatMap(document => {
    if (document.kind !== 'Group') return []
    const before = groupNamed(preparation.view, document.name)
    return before !== undefined && isSameLayering(before, document) ? [] : [document.name]
  })
  const layers = [...new Set([...changedLayers, ...relayered])]
  const intent = {
    changes,
    layers,
    immediate: undefined,
    edits: pathRequests.flatMap(({ edit }) => edit ?? []),
  }
  if (request.action === SEAL_ACTION || request.skipsPolicyIfSame === true) return intent
  const restored = pathRequests.flatMap(({ broughtBack }) => broughtBack ?? [])
  if (request.options.urgent !== true && request.undoFields === undefined && restored.length === 0)
    return intent
  const exact = exactChanges(
    preparation,
    changes,
    asked,
    layers.length === 0 && restored.length === 0,
    request.repeatedKeys,
  )
  const isUndo = restored.every(one => {
    const { entries = NO_ENTRIES, replaced = new Set<string>() } = exact.get(one.path) ?? {}
    return asked.get(one.path)?.written?.length === 0 && isEarlierVersion(preparation, one, entries, replaced)
  })
  if (request.options.urgent === true) return { ...intent, changes: exact, immediate: 'urgent' }
  return isUndo ? { ...intent, changes: exact, immediate: 'undo' } : intent
}

function ownChange(
  preparation: Preparation,
  path: string,
  entries: Entries,
  asked?: PathRequest,
  own: Entries = entries,
): OwnChange {
  const head = declaredSet(preparation, path).entries
  const isSame = sameAt(preparation.seals, path)
  const differing = changedKeys(head, entries)
  const named = asked?.edit && new Set([...asked.edit.set, ...asked.edit.remove])
  // An edit also drops rolled-back values from the head, which is no change of its own.
  const replaced = [...differing].filter(
    key => named?.has(key) !== false && !isSame(key, valueIn(head, key), valueIn(entries, key)),
  )
  const change = { entries, replaced: new Set(replaced) }
  if (named !== undefined) return { ...change, keys: named }
  return { ...change, keys: differing, whole: { digest: canonicalForm(own).digest, entries: own } }
}

/** The job takes the stopped keys that it delivers again from their job, which may still be open in other groups. */
function withResumedKeys(
  { options, retries }: JobRequest,
  change: OwnChange,
  merge: Merge | undefined,
): OwnChange {
  if (options.urgent === true) return change
  const { keys = [], replaced } = change
  const resumed = retries ? [...keys] : (merge?.resumed ?? [])
  return {
    ...change,
    ...(resumed.length > 0 && {
      keys: new Set([...keys, ...resumed]),
      replaced: new Set([...replaced, ...resumed]),
    }),
    // Only listed keys are delivered, so an open job's value also stays out if it is rejected later.
    ...(options.skipRejected === true && { whole: undefined }),
  }
}

/**
 * Lists the keys of an immediate job, which delivers no others. They include keys that already have their value in the
 * head, if some group still runs another one.
 */
function exactChanges(
  preparation: Preparation,
  changes: ReadonlyMap<string, OwnChange>,
  asked: ReadonlyMap<string, PathRequest>,
  mayRepeat: boolean,
  repeatedKeys: readonly string[] | undefined,
): ReadonlyMap<string, OwnChange> {
  const { view } = preparation
  const isRepeat = mayRepeat && [...changes.values()].every(({ keys }) => keys?.size === 0)
  const exact = [...changes].map(([path, { entries, keys: own, replaced, whole }]): [string, OwnChange] => {
    const keys = new Set(own ?? replaced)
    const undelivered = undeliveredKeys(preparation, path, entries)
    if (asked.get(path)?.broughtBack !== undefined) {
      const open = jobsChanging(view, path).map(job => changeOfJob(preparation, job, path))
      for (const key of undelivered) if (!open.some(change => names(change, key))) keys.add(key)
    } else if (whole !== undefined && adoptedGroups(view, path).length > 0) {
      // Every key that the job omits would return to its value in the restored data.
      const kept = changedKeys(whole.entries, entries)
      for (const key of undelivered) if (!kept.has(key)) keys.add(key)
    } else if (isRepeat && undelivered.size > 0) {
      // The same manifests again, now urgent: the change is that of the head.
      const before = entriesOfVersion(preparation, versionsAt(view, path)[1])
      const kept = changedKeys(whole?.entries ?? entries, entries)
      for (const key of repeatedKeys ?? changedKeys(before, entries))
        if (undelivered.has(key) && !kept.has(key)) keys.add(key)
    }
    return [path, { entries, keys, replaced: keys }]
  })
  return new Map(exact)
}

/** A new job, and what it takes over from the open jobs unless it queues. */
interface Draft {
  readonly preparation: Preparation
  readonly request: JobRequest
  readonly intent: JobIntent
  readonly compile: CompileRequest
  readonly own: NewJob
  readonly replacement: Replacement
}

/** `compile` has the job's own documents. The plan also has the changes that the job takes over. */
export function* planJob(
  preparation: Preparation,
  request: JobRequest,
  intent: JobIntent,
  compile: CompileRequest,
): Sliced<PlannedJob> {
  const own = newJobOf(preparation, request, intent, compile)
  const replacement = replacementFor(preparation, own)
  const draft = { preparation, request, intent, compile, own, replacement }
  if (intent.immediate === 'urgent') return yield* planUrgent(draft)
  const layersOf = (group: string) =>
    compile.documents.filter(one => one.kind === 'Group').find(({ name }) => name === group)
  if (intent.immediate === 'undo') return yield* planUndo(draft)
  // The pins of an adopted bundle do not show what its group ran. A revert elsewhere leaves that group unchanged.
  const concernsAdopted =
    (own.absorbed ?? []).length > 0 ||
    [...own.changes].some(
      ([path, one]) => one.replaced.size > 0 && adoptedGroups(preparation.view, path).length > 0,
    )
  if (!concernsAdopted && isRevert(preparation, own, replacement, layersOf))
    return yield* planUndo({ ...draft, compile: { ...compile, adopted: [] } })
  // Only values can queue. A job cannot keep its layers or a deleted ConfigSet once they are redeclared.
  const mayQueue = !own.isSuperseding && own.layers.length + compile.removed.length === 0
  const ahead = mayQueue ? jobsToFinishFirst(preparation, own, request.caller.principal) : []
  return yield* ahead.length > 0 ? planQueued(draft, ahead) : planOrdinary(draft)
}

/** An ordinary job replaces the open changes of its keys, and follows each group's policy. */
function* planOrdinary(draft: Draft): Sliced<PlannedJob> {
  const { preparation, request, replacement } = draft
  const fields: Partial<JobInput> = {
    ...(request.skipsWait === true && { skipsWait: true }),
    ...(request.options.skipRejected === true && { skipsRejected: true }),
    ...ignoresRequestsField(request),
    ...passesSchemasField(preparation.view, request),
    ...lineageFields(request, replacement.ended),
    ...streakField(replacement.ended, request.caller.principal),
  }
  const compiled = yield* compileDraft(draft, fields)
  return {
    compiled,
    job: {
      ...fields,
      ...onFailureField(replacement),
      ...needsNewPlanField(draft, compiled),
      ...(needsScope(draft) && scopeField(replacement)),
    },
    body: bodyOf(compiled, replacement),
  }
}

/** A queued job lets the jobs `ahead` finish, and is planned again after them. */
function* planQueued(draft: Draft, ahead: readonly JobContext[]): Sliced<PlannedJob> {
  const { preparation, request, own } = draft
  const replacement = replacementFor(preparation, own, ahead)
  refuseMarkedTakeover(preparation, own, replacement)
  const fields: Partial<JobInput> = {
    ...(request.skipsWait === true && { skipsWait: true }),
    ...(request.options.skipRejected === true && { skipsRejected: true }),
    ...ignoresRequestsField(request),
    ...passesSchemasField(preparation.view, request),
    ...lineageFields(request, replacement.ended),
    behind: ahead.map(({ id }) => id),
  }
  // This plan includes the jobs ahead, so that its digest does not depend on the caller.
  const compiled = yield* compileDraft(draft, fields)
  return {
    compiled,
    job: { ...fields, ...onFailureField(replacement), needsNewPlan: true, ...scopeField(replacement) },
    body: bodyOf(compiled, replacement, { ahead: jobsAhead(preparation.view, ahead) }),
  }
}

/** An urgent job skips every wait. It passes a freeze only if its caller may end that freeze. */
function* planUrgent(draft: Draft): Sliced<PlannedJob> {
  const { preparation, request, replacement } = draft
  const fields: Partial<JobInput> = {
    immediate: 'urgent',
    skipsWait: true,
    ...ignoresRequestsField(request),
    ...(mayEndFreeze(preparation, request) && { passesFreeze: true }),
    ...passesSchemasField(preparation.view, request),
    ...lineageFields(request, replacement.ended),
  }
  const compiled = yield* compileDraft(draft, fields)
  return {
    compiled,
    job: { ...fields, ...needsNewPlanField(draft, compiled), ...scopeField(replacement) },
    body: bodyOf(compiled, replacement),
  }
}

/** An undo or a revert skips every wait and every freeze. It commits at once, and then waits for the nodes. */
function* planUndo(draft: Draft): Sliced<PlannedJob> {
  const { preparation, request, intent, own, replacement } = draft
  const { ended } = replacement
  // The callers of explicitly undone jobs must not see a success.
  const undone = intent.immediate === 'undo' ? ended.filter(job => isDiscarded(preparation, job, own)) : []
  const replaced = ended.filter(job => !undone.includes(job))
  const fields: Partial<JobInput> = {
    immediate: 'undo',
    skipsWait: true,
    passesFreeze: true,
    ...lineageFields(request, replaced),
  }
  const compiled = yield* compileDraft(draft, fields)
  return {
    compiled,
    job: {
      ...fields,
      ...needsNewPlanField(draft, compiled),
      ...scopeField(replacement),
      ...settleField(preparation.view, compiled.plan.groups),
    },
    body: bodyOf(compiled, replacement, undone.length > 0 ? { undone: undone.map(({ id }) => id) } : {}),
  }
}

function ignoresRequestsField({ options }: JobRequest): Pick<JobInput, 'ignoresRequests'> {
  return options.ignoreRequests === true ? { ignoresRequests: true } : {}
}

/** Returns the fields that name what a job undoes and replaces. */
function lineageFields(request: JobRequest, replaced: readonly JobContext[]): Partial<JobInput> {
  return {
    ...(request.undoes && { undoes: request.undoes }),
    ...request.undoFields,
    ...(replaced.length > 0 && { replaces: replaced.map(({ id }) => id) }),
  }
}

/** A job that replaces an atomic job is atomic too. */
function onFailureField({ ended }: Replacement): Partial<JobInput> {
  return ended.some(job => job.onFailure === 'rollback-all') ? { onFailure: 'rollback-all' } : {}
}

/** The end of a replaced job can let a queued deletion remove one of the planned groups. */
function needsNewPlanField({ preparation, replacement }: Draft, { plan }: CompiledJob): Partial<JobInput> {
  const mayLoseGroup =
    replacement.ended.length > 0 && plan.groups.some(({ group }) => isDeletionQueued(preparation.view, group))
  return mayLoseGroup ? { needsNewPlan: true } : {}
}

function scopeField({ changes, layers }: Replacement): Partial<JobInput> {
  return { scope: { paths: pathScopesOf(changes), layers } }
}

/** Returns whether an ordinary job must store its keys, because its versions may not show them. */
function needsScope({ request, intent, own, replacement }: Draft): boolean {
  if (request.options.skipRejected === true) return true
  if (request.review !== undefined && intent.edits.length < intent.changes.size) return true
  const { ended, replans, changes, repeatsWaiting } = replacement
  // A version with a kept edit does not show what its job delivers.
  const hasVersions = [...own.changes].every(
    ([path, { keys, entries, whole }]) =>
      (keys?.size !== 0 || intent.edits.some(one => one.path === path)) &&
      (whole?.entries ?? entries) === entries,
  )
  const replacesKeys = ended.length > 0 || [...replans.values()].some(({ scope }) => scope !== undefined)
  if (replacesKeys || repeatsWaiting || !hasVersions) return true
  // The keys of a document follow from two versions, which later writes can evict while the job is open.
  const paths = pathScopesOf(changes)
  return paths.some(({ whole }) => whole) && paths.every(({ keys }) => keys)
}

function bodyOf(
  { joins }: CompiledJob,
  { replans }: Replacement,
  others: Pick<DeclareBody, 'ahead' | 'undone'> = {},
): PlannedJob['body'] {
  return {
    ...(joins.length > 0 && { joins }),
    ...others,
    ...(replans.size > 0 && { replans: [...replans].map(([job, replan]) => ({ job, ...replan })) }),
  }
}

/** An undo does not discard a job that was already delivering the restored values, such as a slow revert. */
function isDiscarded(
  preparation: Preparation,
  job: JobContext,
  { changes }: Pick<NewJob, 'changes'>,
): boolean {
  const losesValue = (path: string): boolean => {
    const change = changeOfJob(preparation, job, path)
    const entries = changes.get(path)?.entries
    if (entries === undefined) return false
    // The undo of a queued write restores the own values of the job ahead.
    const lost = job.ownVersions && overwrittenValues(preparation, job, path, entries).keys
    return [...changedKeys(declaredSet(preparation, path).entries, entries)].some(
      key => lost?.includes(key) ?? names(change, key),
    )
  }
  return layersOfJob(job).length > 0 || pathsOfJob(job).some(losesValue)
}

function newJobOf(
  preparation: Preparation,
  request: JobRequest,
  intent: JobIntent,
  compile: CompileRequest,
): NewJob {
  const touched = new Set([
    ...compile.documents.flatMap(one => (one.kind === 'ConfigSet' ? one.path : [])),
    ...compile.removed,
  ])
  const isRolling = ({ id }: JobContext): boolean => {
    const record = preparation.view.get(jobAddress(id))
    return record !== undefined && isInState(record, 'rolling')
  }
  return {
    changes: new Map([...intent.changes].filter(([path]) => touched.has(path))),
    layers: intent.layers,
    isImmediate: intent.immediate !== undefined,
    isSuperseding: request.options.supersede === true,
    ignoresRequests: request.options.ignoreRequests === true,
    absorbed: intent.immediate === undefined ? jobsAwaitingThaw(preparation.view, compile.adopted ?? []) : [],
    stopsOrder: job =>
      intent.immediate === 'undo' &&
      request.undoes === undefined &&
      job.plan?.order !== undefined &&
      isDiscarded(preparation, job, intent),
    isSuperseded: job =>
      request.options.supersede === true && (isRolling(job) || isOverwrittenBy(job, intent, touched)),
  }
}

function compileDraft(
  { preparation, request, compile, own, replacement }: Draft,
  job: Pick<JobInput, 'immediate' | 'skipsWait' | 'skipsRejected' | 'ignoresRequests' | 'groupValues'>,
): Sliced<CompiledJob> {
  const { ended, replans, changes, layers } = replacement
  const { view } = preparation
  const superseded = [...own.changes.keys()].flatMap(path =>
    jobsChanging(view, path).filter(one => own.isSuperseded(one)),
  )
  const narrowed = [...replans].flatMap(([id, { scope }]) => (scope === undefined ? [] : [id]))
  const gone = new Set([...[...ended, ...superseded].map(({ id }) => id), ...narrowed])
  const withdrawn = [...replans.values()].flatMap(({ groups }) => groups)
  const inherited = own.isImmediate ? [] : ended.flatMap(({ groups }) => groups)
  return compileJobSliced(preparation, {
    ...compile,
    adopted: [...(compile.adopted ?? []), ...inherited.filter(group => isAdopted(view, group))],
    touched: [...changes.keys()].filter(path => !own.changes.has(path)),
    relayered: [...compile.relayered, ...layers.filter(group => !own.layers.includes(group))],
    skipsWait: job.skipsWait,
    withdrawn: new Set([
      ...withdrawn,
      ...ended.flatMap(({ id, groups }) => groups.filter(name => groupNamed(view, name)?.holder === id)),
    ]),
    delivery: {
      job: { id: request.id, ...job, createdSeq: Infinity },
      changeOf: path => changes.get(path),
      ...(!job.ignoresRequests && { carries: carriesJobsAhead(view, changes) }),
      ended: gone,
      declared: own.changes,
    },
  })
}
