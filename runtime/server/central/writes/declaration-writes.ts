import { addressNamed } from '../../../../actors/domain/address.ts'
import { refuseUndeclaredChecks } from '../../../monitoring/checks/named-checks.ts'
import type {
  ControlWrites,
  EntryChange,
  ImportedEntries,
  JumpOptions,
} from '../../../core/contract/writes.ts'
import { declaredGroups } from '../../../core/leader/prepare/versions/documents-to-changes.ts'
import { idempotencyOf, inputOf } from '../../../core/leader/input-of.ts'
import { plainJob } from '../../../core/leader/prepare/plan/job-input.ts'
import { prepareDeleteDocument, prepareDeleteSet } from '../../../core/leader/prepare/prepare-delete.ts'
import {
  type PreparedApply,
  prepareApply,
  prepareApplySliced,
  prepareEntriesSliced,
} from '../../../core/leader/prepare/prepare-apply.ts'
import { ROLLBACK_ACTION } from '../../../core/leader/commands/declare-body.ts'
import { unmatchedSelectorWarnings, departureWarningsOf, movesOf } from '../../../core/leader/selection.ts'
import { likelyMistakes } from '../../../core/governance/likely-mistakes.ts'
import { firstHiddenSet } from '../../../core/governance/reader.ts'
import { parseManifests, type ReadManifests } from '../../../core/manifest/parse-manifests.ts'
import { checkDocuments } from '../../../core/model-checker/check-documents.ts'
import { layerWarnings } from './layer-warnings.ts'
import { refuseInvalidEntries, refuseInUse } from './refusals.ts'
import { yieldToEventLoop, policiesAmong, policyWarnings, refuseRefuted } from './refuse-refuted.ts'
import { prepareConfigUndo } from '../../../core/leader/prepare/undo/config-undo.ts'
import {
  remainingPlainSecrets,
  rulesChanged,
  existingValueWarnings,
  moduleWarnings,
  undeliveredPathWarnings,
  withWarnings,
} from './warnings.ts'
import { jobRequest, submitJob, withArrival, type WritesContext } from './writes-context.ts'
import { type CheckSources, previewingCaller, previewJob, previewWrites } from './preview-writes.ts'
import { withAttachedFiles } from './parse-ahead.ts'
import type { Preparation, Prepared, JobRequest } from '../../../core/leader/preparation.ts'
import type { Caller } from '../../../core/contract/caller.ts'
import { documentAt, editedSet, pathRequestOf } from '../../../core/leader/prepare/versions/edited-set.ts'
import { withCopiesSealed } from '../../../core/leader/prepare/versions/keys-to-seal.ts'
import type { JobView } from '../../../core/contract/job-views.ts'
import { asSliced, runAtOnce, type Sliced } from '../../../core/kernel/slices.ts'
import type { ManifestDocument } from '../../../core/manifest/manifest-document.ts'
import { type AmendApply, applyOrRequest } from './pipeline-requests.ts'
import { isPipeline } from '../../../core/leader/prepare/manifests/urgent-applies.ts'
import { refuseTerraformOverMitigations } from '../../../core/leader/prepare/terraform-writes.ts'
import { loadAhead } from './load-ahead.ts'
import { baseWarnings } from './base-warnings.ts'
import { stoppedJobWarnings } from './stopped-jobs.ts'

type DeclarationWrites = Pick<
  ControlWrites,
  | 'apply'
  | 'applyOrRequest'
  | 'checkPolicies'
  | 'dryRun'
  | 'preview'
  | 'changeEntries'
  | 'previewEntries'
  | 'importEntries'
  | 'remove'
>

/** Writes and previews for manifests, single keys and deletions. */
export function declarationWrites(context: WritesContext): DeclarationWrites {
  const { leader } = context
  const documentsOf: ReadManifests =
    context.readManifests ?? (async sources => parseManifests(sources, leader.registry.kinds))
  const checkSources: CheckSources = async (sources, { scopes }) => {
    const documents = withAttachedFiles(
      leader.registry,
      await documentsOf(sources, leader.pacer.pause),
      sources,
    )
    // Skip model checking for a caller without write access. The fold rejects that caller.
    if (!scopes.includes('admin')) return documents
    refuseUndeclaredChecks(leader.view, documents)
    await loadAhead(context, documents)
    return refuseRefuted(documents)
  }
  return {
    ...previewWrites(context, checkSources),
    async apply(sources, options, given) {
      const caller = withArrival(context, given)
      const documents = await checkSources(sources, caller)
      const submission = jobRequest(context, caller, 'apply', options)
      return applyDocuments(context, submission, documents)
    },
    async applyOrRequest(sources, options, given) {
      const caller = withArrival(context, given)
      const documents = await checkSources(sources, caller)
      const submission = jobRequest(context, caller, 'apply', options)
      return applyOrRequest(context, { submission, sources, documents }, amend =>
        applyDocuments(context, submission, documents, amend),
      )
    },
    checkPolicies: async sources =>
      checkDocuments(policiesAmong(await documentsOf(sources)), yieldToEventLoop),
    previewEntries: (change, caller) => {
      const { submission, prepare } = entriesJob(context, change, previewingCaller(caller))
      return previewJob(
        context,
        submission,
        preparation => {
          const prepared = runAtOnce(prepare(preparation))
          refuseTerraformOverMitigations(preparation, caller, prepared)
          return prepared
        },
        made => baseWarnings(change, made.from, leader, caller.principal),
      )
    },
    async changeEntries(change, caller) {
      const { submission, prepare } = entriesJob(context, change, caller)
      let prepared: PreparedApply | undefined
      const job = await submitJob(context, submission, function* (preparation) {
        prepared = yield* prepare(preparation)
        return prepared
      })
      return withWarnings(job, [
        ...stoppedJobWarnings(leader.view, caller.principal, prepared),
        ...baseWarnings(change, prepared?.from, leader, caller.principal),
        ...undeliveredPathWarnings(leader.view, job, [change.path]),
        ...layerWarnings(prepared?.from, leader, caller.principal),
        ...(await remainingPlainSecrets(leader, [{ path: change.path, entries: change.set }])),
      ])
    },
    importEntries: (changes, caller, options) => importEntries(context, changes, caller, options),
    async remove(kind, name, ifMatchVersion, caller, { force = false, urgent = false } = {}) {
      const submission = jobRequest(context, caller, `${kind}.delete`, { urgent })
      return submitJob(
        context,
        submission,
        prepareRemoval(context, submission, kind, name, ifMatchVersion, force),
      )
    },
  }
}

async function applyDocuments(
  context: WritesContext,
  submission: JobRequest,
  documents: readonly ManifestDocument[],
  amend?: AmendApply,
): Promise<JobView> {
  const { leader } = context
  const { caller, options } = submission
  const rules = rulesChanged(leader.view, documents)
  let losses: readonly string[] = []
  let prepared: PreparedApply | undefined
  const job = await submitJob(context, submission, function* (preparation) {
    losses = departureWarningsOf(movesOf(preparation.view, declaredGroups(documents)))
    prepared = yield* prepareApplySliced(preparation, submission, documents)
    return amend?.(preparation, prepared) ?? prepared
  })
  const broken = await existingValueWarnings(context, caller, prepared?.from, rules)
  const mistakes = [...likelyMistakes(leader.view, documents), ...policyWarnings(leader.view, documents)]
  const sets = documents.filter(document => document.kind === 'ConfigSet')
  return withWarnings(job, [
    ...(prepared?.from?.removed ?? []).map(path => `prune deletes ConfigSet ${path}`),
    ...mistakes,
    ...losses,
    ...undeliveredPathWarnings(
      leader.view,
      job,
      // A pipeline's `wait --for=committed` also waits for the earlier jobs.
      options.skipRejected === true && isPipeline(options) ? [] : sets.map(({ path }) => path),
    ),
    ...layerWarnings(prepared?.from, leader, caller.principal),
    ...unmatchedSelectorWarnings(leader.view, documents),
    ...moduleWarnings(leader, caller.principal, documents),
    ...broken,
    ...(await remainingPlainSecrets(leader, sets)),
  ])
}

function entriesJob(context: WritesContext, change: EntryChange, caller: Caller) {
  refuseInvalidEntries(change.set)
  const { supersede = false, urgent = false, ignoreRequests = false, isRollback, allowJump, force } = change
  const action = isRollback === true ? ROLLBACK_ACTION : 'config.change'
  const submission = jobRequest(context, caller, action, {
    supersede,
    urgent,
    ignoreRequests,
    allowJump,
    force,
  })
  const prepare = (preparation: Preparation): Sliced<PreparedApply> =>
    isRollback === true
      ? asSliced(prepareConfigUndo(preparation, submission, change))
      : prepareEntriesSliced(preparation, submission, withCopiesSealed(preparation, caller, change))
  return { submission, prepare }
}

async function importEntries(
  context: WritesContext,
  imported: readonly ImportedEntries[],
  caller: Caller,
  options: JumpOptions = {},
): Promise<JobView> {
  const changes = imported.map(change => ({ ...change, remove: [] }))
  for (const { set } of changes) refuseInvalidEntries(set)
  const named = changes.map(({ path, set }) => documentAt(path, {}, set))
  const submission = jobRequest(context, caller, 'config.change', options)
  let prepared: PreparedApply | undefined
  const job = await submitJob(context, submission, function* (preparation) {
    // Authorize first, because an error about the running versions would reveal a hidden path.
    if (firstHiddenSet(preparation.view, caller.principal, named) !== undefined)
      return prepareApply(preparation, submission, named)
    const edited = changes.map(change =>
      editedSet(preparation, withCopiesSealed(preparation, caller, change)),
    )
    prepared = yield* prepareApplySliced(preparation, submission, edited, changes.map(pathRequestOf))
    return prepared
  })
  return withWarnings(job, [
    ...undeliveredPathWarnings(
      context.leader.view,
      job,
      changes.map(({ path }) => path),
    ),
    ...layerWarnings(prepared?.from, context.leader, caller.principal),
    ...(await remainingPlainSecrets(context.leader, named)),
  ])
}

/** Prepares the deletion of a declared resource. Rejects it while a document references the resource. */
export function prepareRemoval(
  { leader: { registry } }: WritesContext,
  submission: JobRequest,
  kind: string,
  name: string,
  ifVersion?: number,
  force = false,
): (preparation: Preparation) => Prepared {
  const own = registry.applyHooks.find(({ deletions = {} }) => Object.hasOwn(deletions, kind))?.deletions?.[
    kind
  ]
  const prepare = deletionOf(submission, kind, name, ifVersion, force)
  return preparation => {
    refuseInUse(preparation.view, addressNamed(kind, name), registry.kinds, submission.caller.principal)
    return own === undefined ? prepare(preparation) : own(preparation, submission, name, ifVersion)
  }
}

/**
 * ConfigSets and plain documents get a tombstone version. A group deletion waits for the group's lock, so that no
 * rollout is running.
 */
function deletionOf(
  submission: JobRequest,
  kind: string,
  name: string,
  ifVersion: number | undefined,
  force: boolean,
): (preparation: Preparation) => Prepared {
  if (kind === 'configset')
    return preparation => prepareDeleteSet(preparation, submission, name, ifVersion, force)
  if (kind !== 'group' && kind !== 'policy')
    return preparation => prepareDeleteDocument(preparation, submission, { kind, name }, ifVersion, force)
  const { caller } = submission
  const idempotency = idempotencyOf(caller)
  if (kind === 'policy') {
    const job = plainJob(submission, 'apply', [], [])
    return () => ({ input: inputOf(caller, 'delete-policy', { job, policy: name, idempotency }) })
  }
  const job = plainJob(submission, 'delete-group', [name], [`group/${name}`])
  return () => ({
    input: inputOf(caller, 'delete-group', {
      job,
      group: name,
      idempotency,
      ...(!force && { onlyUnused: true }),
    }),
  })
}
