import { digestOf } from '../../../../actors/domain/canonical/digest.ts'
import { changesWhatRuns } from '../../../core/leader/commands/group-changes.ts'
import type { DraftProblem, RequestDraft } from '../../../../actors/request/statechart.ts'
import { addressNamed, configSetAddress } from '../../../../actors/domain/address.ts'
import { groupAddress, policyAddress, requestAddress } from '../../../../actors/domain/addresses.ts'
import type { CborValue } from '../../../../actors/domain/canonical/cbor-value.ts'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { isStarved } from '../../../core/manifest/time-limit.ts'
import { refuseUndeclaredChecks } from '../../../monitoring/checks/named-checks.ts'
import type { Caller } from '../../../core/contract/caller.ts'
import type { Confirmations, MergeOptions, RequestContent } from '../../../core/contract/writes.ts'
import { refuseTooLarge } from '../../../core/leader/fold-ahead.ts'
import { groupNamed } from '../../../core/leader/state-queries.ts'
import { headOf } from '../../../core/leader/prepare/plan/compile-job.ts'
import { keysToSeal, withCopiesSealed } from '../../../core/leader/prepare/versions/keys-to-seal.ts'
import { editedSet, pathRequestOf, withSealed } from '../../../core/leader/prepare/versions/edited-set.ts'
import { type PreparedApply, prepareApply } from '../../../core/leader/prepare/prepare-apply.ts'
import { affectedBy } from '../../../core/leader/commands/approvals.ts'
import { changesPolicy, type DeclareBody, DRAFT_ACTION } from '../../../core/leader/commands/declare-body.ts'
import { type ActorRecord, contextOf } from '../../../core/kernel/actor-record.ts'
import { encodeInputs } from '../../../core/kernel/record-codec.ts'
import { canonicalForm, mapInBlob } from '../../../core/manifest/canonical-entries.ts'
import type { ManifestDocument, Entries, ManifestSource } from '../../../core/manifest/manifest-document.ts'
import { parseAhead, type ReadSources } from './parse-ahead.ts'
import { withBlobs } from './preview.ts'
import type { WritesContext } from './writes-context.ts'
import { refuseInvalidEntries } from './refusals.ts'
import type { JobRequest, Preparation, Prepared } from '../../../core/leader/preparation.ts'
import { declaredSet } from '../../../core/leader/prepare/versions/documents-to-changes.ts'
import { liveVersions } from '../../../core/leader/prepare/versions/baseline.ts'
import { type SealEntriesOptions, sealEntries } from '../../../core/governance/seal-entries.ts'
import type { SchemaSpec } from '../../../core/governance/vocabulary.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { readDocuments } from '../../../core/manifest/read-documents.ts'
import { sealsAnything } from '../../../core/manifest/schema-annotations.ts'
import { yamlText } from '../../../lib/text/yaml-text.ts'
import { holdsSealed } from '../../../lib/sealing/sealed-value.ts'
import { declarationOf } from '../../../core/leader/input-of.ts'
import { rebasedDocuments } from '../../../core/leader/prepare/review/limit-to-review.ts'
import { reviewOf } from '../../../core/leader/prepare/review/record-review.ts'
import type { Review } from '../../../core/leader/prepare/review/review.ts'
import { withoutHiddenGroups } from '../../../core/governance/hidden-groups.ts'
import { readerOf } from '../../../core/governance/reader.ts'

/** Maximum problems stored per draft. */
const PROBLEMS_MAX = 20

/** A raw document. `read` has validated it, so a ConfigSet has this shape. */
interface ConfigSetManifest {
  readonly kind: string
  readonly metadata: { readonly path: string }
  readonly spec: { readonly entries?: Entries }
}

/**
 * Converts a change request to documents, applying key edits to the current entries. Rejects kinds that approvals do
 * not cover, even for break-glass.
 */
export function documentsOf(
  preparation: Preparation,
  read: ReadSources,
  { changes, sources }: RequestContent,
  review?: Review,
  urgent = false,
): readonly ManifestDocument[] {
  for (const [index, { set }] of changes.entries()) refuseInvalidEntries(set, ['changes', index, 'set'])
  const documents = sources.length === 0 ? [] : read(sources)
  if (documents.some(one => one.kind === 'Plain' && !isRequestable(one.of)))
    throw new KonorError(
      'KONOR_ENGINE_INVALID',
      'a change request can contain only ConfigSets, Groups, Policies, Checks and Offers: apply other kinds directly',
    )
  refuseUndeclaredChecks(preparation.view, documents)
  const all = [...changes.map(change => editedSet(preparation, { ...change, urgent })), ...documents]
  return review ? rebasedDocuments(preparation, review, all, changes.map(pathRequestOf)) : all
}

export function isRequestable(kind: string): boolean {
  return ['configset', 'group', 'policy', 'check', 'offer'].includes(kind.toLowerCase())
}

export function contentOf(preparation: Preparation, request: ActorRecord<'proposal'>): RequestContent {
  const { content } = contextOf(request)
  return mapInBlob(preparation.blob(content)) as unknown as RequestContent
}

export function requestNamed({ view }: Pick<Preparation, 'view'>, id: string): ActorRecord<'proposal'> {
  const record = view.get(requestAddress(id))
  if (record !== undefined) return record
  throw new KonorError('KONOR_ENGINE_NOT_FOUND', `request ${id} not found`, { details: { request: id } })
}

/** Returns the content and what applying it would do now. For an invalid draft, returns its problems. */
export function compileDraft(
  preparation: Preparation,
  read: ReadSources,
  caller: Caller,
  given: RequestContent,
): { readonly wording: Omit<RequestDraft, 'needed'> } & Pick<Prepared, 'blobs'> {
  const content = sealedContent(preparation, read, caller, given)
  const { digest, bytes } = canonicalDraft(content)
  const blobs = [{ digest, bytes }]
  try {
    const {
      input,
      from,
      blobs: needed = [],
    } = prepareContent(preparation, read, content, draftRequest(caller))
    refuseTooLarge({ payload: encodeInputs([input]), outputs: new Uint8Array(0) }, needed)
    const { job, ...declared } = declarationOf(input)
    const review =
      from &&
      canonicalForm(withPublishedEffects(preparation, read, content, reviewOf(preparation, { ...from, job })))
    // A manifest that only ends an edit changes what later merges keep, so its publishers review it too.
    const recorded = content.keepEdits === true ? (declared.manifests ?? []) : []
    const base = basesOf(preparation, {
      ...declared,
      ...(content.pipeline && changedSpecs(preparation.view, declarationOf(input))),
      sets: [...content.changes, ...declared.sets, ...recorded],
    })
    const affects = [...affectedBy(preparation.view, declared).keys()].sort()
    const plan = job.plan?.digest ?? null
    return {
      wording: {
        content: digest,
        base,
        ...(affects.length > 0 && { affects }),
        plan,
        ...(review && { review: review.digest }),
        problems: [],
      },
      blobs: review ? [...blobs, { digest: review.digest, bytes: review.bytes }] : blobs,
    }
  } catch (thrown) {
    if (!(thrown instanceof KonorError) || isStarved(thrown)) throw thrown
    const base = basesOf(preparation, namedIn(read, content))
    const problems = problemsOf(
      withoutHiddenGroups(thrown, () => readerOf(preparation.view, caller.principal)),
    )
    return { wording: { content: digest, base, plan: null, problems }, blobs }
  }
}

/** A pipeline submits its whole repository. The owners of its unchanged documents have nothing to approve. */
function changedSpecs(
  view: StateView,
  { groups, policies, job }: DeclareBody,
): Pick<Named, 'groups' | 'policies'> {
  return {
    groups: groups.filter(one => {
      const before = groupNamed(view, one.name)
      return (
        job.relayered.includes(one.name) ||
        changesWhatRuns(before, one) ||
        digestOf(before?.labels ?? {}) !== digestOf(one.labels)
      )
    }),
    policies: policies.filter(one => changesPolicy(view, one)),
  }
}

/** A job that is limited to the reviewed keys can give a new group other first values. Reviewers see that job. */
function withPublishedEffects(
  preparation: Preparation,
  read: ReadSources,
  content: RequestContent,
  review: Review,
): Review {
  if (review.effects.length === 0) return review
  const { from, input } = prepareContent(preparation, read, content, draftRequest(UNRESTRICTED, review))
  return {
    ...review,
    effects: from ? reviewOf(preparation, { ...from, job: declarationOf(input).job }).effects : [],
  }
}

/**
 * A draft may be invalid, but content without a canonical form cannot be stored. The error points to the entry, as for
 * a direct change.
 */
function canonicalDraft(content: RequestContent): ReturnType<typeof canonicalForm> {
  try {
    return canonicalForm(content as unknown as Readonly<Record<string, CborValue>>)
  } catch (thrown) {
    for (const [index, { set }] of content.changes.entries())
      refuseInvalidEntries(set, ['changes', index, 'set'])
    throw thrown
  }
}

/** A reviewer's plan must not depend on which paths that reviewer may see. */
export const UNRESTRICTED: Caller = { principal: 'system', scopes: [] }

/** Describes a job that is only compiled. */
export function draftRequest(caller: Caller, review?: Review): JobRequest {
  return { id: '', caller, action: DRAFT_ACTION, options: {}, review }
}

/** Prepares the apply of a request's content. Its draft, its diff and its publication all come from here. */
export function prepareContent(
  preparation: Preparation,
  read: ReadSources,
  content: RequestContent,
  request: JobRequest,
): PreparedApply {
  const documents = documentsOf(preparation, read, content, request.review, request.options.urgent)
  refuseRepeatedPaths(documents)
  const message = [content.pipeline?.message, request.caller.message].filter(Boolean).join('\n')
  return prepareApply(
    preparation,
    {
      ...request,
      options: { ...request.options, ...optionsOf(content), ...(content.pipeline && { request: true }) },
      ...(message !== '' && { caller: { ...request.caller, message } }),
      ...(content.evidence && { promotedFrom: content.evidence.from }),
    },
    documents,
    content.changes.map(pathRequestOf),
  )
}

/** The second change of a path would discard the first, although the diff shows both. */
function refuseRepeatedPaths(documents: readonly ManifestDocument[]): void {
  const seen = new Set<string>()
  for (const { path } of documents.filter(one => one.kind === 'ConfigSet')) {
    if (seen.has(path))
      throw new KonorError('KONOR_ENGINE_INVALID', `the request changes ${path} twice: combine these changes`)
    seen.add(path)
  }
}

/** Parses the manifests of a stored request. Errors are reported later, during preparation. */
export async function readStored(context: WritesContext, id: string): Promise<ReadSources> {
  const found = context.leader.view.get(requestAddress(id))
  if (found === undefined) return parseAhead(context, [])
  const { sources } = await withBlobs(context.leader, preparation => contentOf(preparation, found))
  const wasAccepted = contextOf(found).plan !== null
  return parseAhead(
    context,
    sources.map(source => ({ ...source, wasAccepted })),
  )
}

/** Returns the error with which central refuses a computation, instead of throwing it. */
export function orRefusal<Result>(compute: () => Result): Result | KonorError {
  try {
    return compute()
  } catch (thrown) {
    if (thrown instanceof KonorError && !isStarved(thrown)) return thrown
    throw thrown
  }
}

export function optionsOf({
  keepEdits,
  keepsByDefault,
  skipRejected,
  redeliver,
  allowJump,
  force,
}: MergeOptions & Confirmations): MergeOptions & Confirmations {
  return {
    ...(keepEdits && { keepEdits }),
    ...(keepsByDefault && { keepsByDefault }),
    ...(skipRejected && { skipRejected }),
    ...(redeliver && { redeliver }),
    ...(allowJump && { allowJump }),
    ...(force && { force }),
  }
}

interface Named {
  readonly sets: readonly { readonly path: string }[]
  readonly groups: readonly { readonly name: string }[]
  readonly policies?: readonly { readonly name: string }[]
  readonly documents?: DeclareBody['documents']
}

/** Returns the resources named by a draft that does not compile. Returns none if its manifests cannot be parsed. */
function namedIn(read: ReadSources, { changes, sources }: RequestContent): Named {
  try {
    const documents = sources.length === 0 ? [] : read(sources)
    return {
      sets: [...changes, ...documents.filter(one => one.kind === 'ConfigSet')],
      groups: documents.filter(one => one.kind === 'Group'),
    }
  } catch (thrown) {
    if (thrown instanceof KonorError) return { sets: [], groups: [] }
    throw thrown
  }
}

function basesOf(
  { view }: Preparation,
  { sets, groups, policies = [], documents = [] }: Named,
): Readonly<Record<string, number>> {
  return Object.fromEntries<number>([
    ...sets.map(({ path }) => [configSetAddress(path), headOf(view, path)?.version ?? 0] as const),
    ...groups.map(({ name }) => [groupAddress(name), groupNamed(view, name)?.lastRevision ?? 0] as const),
    // A policy has no version, but any change to it still makes the request stale.
    ...policies.map(({ name }) => [policyAddress(name), 0] as const),
    ...documents.map(({ kind, name, base }) => [addressNamed(kind, name), base] as const),
  ])
}

function problemsOf({ message, errors }: KonorError): readonly DraftProblem[] {
  if (errors === undefined || errors.length === 0) return [{ message }]
  return errors.slice(0, PROBLEMS_MAX).map(one => ({
    // A syntax error has no pointer, so only its line locates it.
    message:
      one.pointer === '' && one.line !== undefined ? `${one.file}:${one.line}: ${one.message}` : one.message,
    ...(one.pointer === undefined ? {} : { pointer: one.pointer }),
  }))
}

/**
 * Seals the values in a change request before it is stored, because others can read drafts.
 *
 * A file with a value to seal is re-serialized with the sealed value and without comments, which could also leak a
 * secret. Other files are stored verbatim.
 */
function sealedContent(
  preparation: Preparation,
  read: ReadSources,
  caller: Caller,
  { changes, sources, evidence, pipeline, ...options }: RequestContent,
): RequestContent {
  return {
    changes: changes.map(({ sealNew, ...change }) => {
      const { path, set, unseal } = change
      const keys = keysToSeal(preparation, withCopiesSealed(preparation, caller, { ...change, sealNew }))
      const given = withSealed(preparation.seals, path, set, keys)
      return { ...change, set: sealAt(preparation, path, given, { ...(unseal && { unseal }) }) }
    }),
    sources: sealedSources(preparation, read, sources),
    ...optionsOf(options),
    ...(evidence && { evidence }),
    ...(pipeline && { pipeline }),
  }
}

function sealedSources(
  preparation: Preparation,
  read: ReadSources,
  sources: readonly ManifestSource[],
): readonly ManifestSource[] {
  // Schemas among these documents already apply, in addition to the declared ones.
  const together = readableDocuments(preparation, read, sources)
  const hasValueToSeal = together.some(
    one =>
      one.kind === 'ConfigSet' && newlySealed(preparation, one.path, one.entries, together) !== undefined,
  )
  return hasValueToSeal ? sources.map(source => sealedSource(preparation, source, together)) : sources
}

/** Re-serializes a file if one of its documents has a value to seal. Otherwise returns it unchanged. */
function sealedSource(
  preparation: Preparation,
  source: ManifestSource,
  together: readonly ManifestDocument[],
): ManifestSource {
  const documents = readDocuments({ ...source, wasAccepted: true }, () => {}).map(({ value }) => ({
    typed: value,
    sealed: sealedDocument(preparation, value as unknown as ConfigSetManifest, together),
  }))
  if (documents.every(({ sealed }) => sealed === undefined)) return source
  return { ...source, text: documents.map(({ typed, sealed }) => yamlText(sealed ?? typed)).join('---\n') }
}

/** Returns the document with its values sealed, or undefined if it has none to seal. */
function sealedDocument(
  preparation: Preparation,
  document: ConfigSetManifest,
  together: readonly ManifestDocument[],
): ConfigSetManifest | undefined {
  const { kind, metadata, spec } = document
  if (kind !== 'ConfigSet') return undefined
  const entries = newlySealed(preparation, metadata.path, spec.entries ?? {}, together)
  return entries && { ...document, spec: { ...spec, entries } }
}

/** Returns the sealed entries, or undefined if sealing changes nothing. */
function newlySealed(
  preparation: Preparation,
  path: string,
  entries: Entries,
  together: readonly ManifestDocument[],
): Entries | undefined {
  const sealed = sealAt(preparation, path, entries, { together })
  // `sealEntries` returns its argument if it changes nothing.
  return sealed === entries ? undefined : sealed
}

function sealAt(
  preparation: Preparation,
  path: string,
  entries: Entries,
  more: Pick<SealEntriesOptions, 'together' | 'unseal'>,
): Entries {
  const { view, seals, evaluate } = preparation
  const before = declaredSet(preparation, path).entries
  const live = () => liveVersions(preparation, path)
  return sealEntries({ view, seals, evaluate, path, before, liveEntries: live, ...more }, entries)
}

/**
 * Parses the manifests. An unparsable draft yields no documents and is stored for its author to fix. If it might
 * contain a value to seal, the parse error is thrown instead, so that no secret is stored.
 */
function readableDocuments(
  preparation: Preparation,
  read: ReadSources,
  sources: readonly ManifestSource[],
): readonly ManifestDocument[] {
  if (sources.length === 0) return []
  try {
    return read(sources)
  } catch (thrown) {
    if (anySchemaSeals(preparation.view) || mentionsSealedPath(preparation, sources)) throw thrown
    return []
  }
}

function anySchemaSeals(view: StateView): boolean {
  return view
    .list('schema')
    .map(record => contextOf(record))
    .some(({ head, spec }) => !head.deleted && sealsAnything((spec as unknown as SchemaSpec).schema))
}

/** Whether the manifests mention a path that has sealed values. */
function mentionsSealedPath(preparation: Preparation, sources: readonly ManifestSource[]): boolean {
  return preparation.view.list('configset').some(record => {
    const { path } = contextOf(record)
    return (
      sources.some(({ text }) => text.includes(path)) && holdsSealed(declaredSet(preparation, path).entries)
    )
  })
}
