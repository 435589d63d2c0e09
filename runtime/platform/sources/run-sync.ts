import { type Address, addressNamed, documentAddress, kindOf } from '../../../actors/domain/address.ts'
import { policyAddress } from '../../../actors/domain/addresses.ts'
import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import { digestOf } from '../../../actors/domain/canonical/digest.ts'
import { isKonorError } from '../../../actors/domain/errors/konor-error.ts'
import { refuseUndeclaredChecks } from '../../monitoring/checks/named-checks.ts'
import type { Caller } from '../../core/contract/caller.ts'
import type { SourceProblem, SyncView } from '../../core/contract/source-views.ts'
import {
  documentDigest,
  sealPlainDocument,
  isDeclared,
} from '../../core/leader/prepare/versions/documents-to-changes.ts'
import { inputOf, declarationOf } from '../../core/leader/input-of.ts'
import { prepareApply } from '../../core/leader/prepare/prepare-apply.ts'
import { type DocumentChange, versionOf } from '../../core/leader/commands/declare-body.ts'
import { hasBelow } from '../../core/leader/commands/in-use.ts'
import {
  type OwnedDocument,
  SYNC_KIND,
  type SyncState,
  syncStateOf,
} from '../../core/governance/sync-state.ts'
import { contextAt } from '../../core/kernel/actor-record.ts'
import type { StateView } from '../../core/kernel/kernel-state.ts'
import { MANIFEST_ERRORS_MAX } from '../../core/manifest/manifest-bounds.ts'
import { addressOfDocument, type ManifestDocument } from '../../core/manifest/manifest-document.ts'
import { prepareRemoval } from '../../server/central/writes/declaration-writes.ts'
import { jobRequest, type WritesContext } from '../../server/central/writes/writes-context.ts'
import { type CheckedFiles, type GoodFile, problemAt, problemsOf } from './check-files.ts'
import { planSync } from './plan-sync.ts'
import type { Preparation, Prepared } from '../../core/leader/preparation.ts'
import { declaredDocument } from '../../core/leader/state-queries.ts'

export interface SyncRequest {
  readonly source: string
  readonly commit?: string | undefined
  readonly files: CheckedFiles
  /** The user who passed `--prune`. */
  readonly prunedBy?: string | undefined
  /** Called before each record. Throws if the source has changed since it was read. */
  refuseOutdated(view: StateView): void
}

/** Cached, because every poll compares all documents and an offer may have megabytes of files. */
const digests = new WeakMap<ManifestDocument, string>()

/**
 * Reconciles the state with one source's files, as far as possible. Each step is dry-run first, so a repeated sync
 * writes nothing, not even a rejection.
 */
export class SyncRun {
  readonly #context: WritesContext
  readonly #request: SyncRequest
  readonly #caller: Caller
  readonly #changes: SyncView['changes'][number][] = []
  readonly #problems: SourceProblem[] = []
  #owned = new Map<string, OwnedDocument>()

  constructor(context: WritesContext, request: SyncRequest) {
    const { source, commit, prunedBy } = request
    this.#context = context
    this.#request = request
    const message = [commit && `commit ${commit}`, prunedBy && `pruned by ${prunedBy}`]
      .filter(Boolean)
      .join(', ')
    this.#caller = {
      principal: addressNamed('source', source),
      scopes: ['admin'],
      ...(message && { message }),
    }
  }

  async run(): Promise<SyncView['changes']> {
    const { source, files, prunedBy } = this.#request
    const plan = planSync(this.#context.leader.view, source, files, prunedBy !== undefined)
    this.#owned = new Map(plan.owned)
    this.#problems.push(...plan.problems)
    await this.#declareAll(plan.files)
    await this.#removeDue()
    await this.#record()
    return this.#changes
  }

  /**
   * Applies all files in one job if possible. Otherwise applies them in rounds, because one file may depend on
   * another.
   */
  async #declareAll(files: readonly GoodFile[]): Promise<void> {
    for (const one of files.filter(file => this.#differing(file).length === 0)) this.#take([one], [])
    let left = files.filter(file => this.#differing(file).length > 0)
    while (left.length > 0 && (await this.#declare(left)) !== undefined) {
      const refusals = new Map<GoodFile, unknown>()
      for (const one of left) {
        const refusal = await this.#declare([one])
        if (refusal !== undefined) refusals.set(one, refusal)
      }
      if (refusals.size === left.length) {
        for (const [one, refusal] of refusals) this.#problems.push(...problemsOf(one, refusal))
        return
      }
      left = [...refusals.keys()]
    }
  }

  /** Declares the documents and records the source's ownership atomically. Returns the rejection, if any. */
  async #declare(files: readonly GoodFile[]): Promise<Error | undefined> {
    const { view } = this.#context.leader
    const documents = files.flatMap(file => this.#differing(file))
    const added = documents.map(addressOfDocument).filter(address => !isDeclared(view, address))
    const submission = jobRequest(this.#context, this.#caller, 'apply')
    const synced = {
      ...syncStateOf(view, this.#request.source),
      documents: Object.fromEntries(this.#ownedWith(files, documents)),
    }
    const refusal = await this.#submit(preparation => {
      refuseUndeclaredChecks(preparation.view, documents)
      const { input, blobs = [] } = prepareApply(preparation, submission, documents)
      const body = declarationOf(input)
      const all = [...(body.documents ?? []), this.#changeTo(preparation.view, synced)]
      return { input: inputOf(this.#caller, 'declare', { ...body, documents: all }), blobs }
    })
    if (refusal === undefined) this.#take(files, documents, added)
    return refusal
  }

  #take(
    files: readonly GoodFile[],
    declared: readonly ManifestDocument[],
    added: readonly string[] = [],
  ): void {
    const before = new Set(this.#owned.keys())
    this.#owned = this.#ownedWith(files, declared)
    for (const document of files.flatMap(({ documents }) => documents)) {
      const address = addressOfDocument(document)
      if (added.includes(address)) this.#changes.push({ address, change: 'added' })
      else if (!before.has(address)) this.#changes.push({ address, change: 'adopted' })
      else if (declared.includes(document)) this.#changes.push({ address, change: 'changed' })
    }
  }

  /** A document retains its commit until it changes or moves to another file. */
  #ownedWith(files: readonly GoodFile[], declared: readonly ManifestDocument[]): Map<string, OwnedDocument> {
    const { commit } = this.#request
    const owned = new Map(this.#owned)
    for (const { file, documents } of files)
      for (const document of documents) {
        const address = addressOfDocument(document)
        if (owned.get(address)?.file !== file || declared.includes(document))
          owned.set(address, { file, ...(commit !== undefined && { commit }) })
      }
    return owned
  }

  /** Deletes in rounds, because removing one document may free its dependencies. */
  async #removeDue(): Promise<void> {
    for (let size = Infinity; this.#owned.size < size;) {
      size = this.#owned.size
      for (const [address, owned] of this.#owned) {
        if (owned.gone !== 'due') continue
        const submission = jobRequest(this.#context, this.#caller, `${kindOf(address as Address)}.delete`)
        const { name } = contextAt(this.#context.leader.view, address as Address<'document'>) ?? {}
        const reason = this.#keepReason(address, owned)
        if (reason !== undefined) {
          this.#owned.set(address, { ...owned, reason })
          continue
        }
        const refusal =
          name === undefined
            ? undefined
            : await this.#submit(prepareRemoval(this.#context, submission, kindOf(address as Address), name))
        if (refusal !== undefined) {
          this.#owned.set(address, { ...owned, reason: problemAt(owned.file, 1, refusal.message).message })
          continue
        }
        this.#owned.delete(address)
        this.#changes.push({ address, change: 'removed' })
      }
    }
  }

  /** A mistake in a file must not remove the roles, quotas or rules that protect resources. */
  #keepReason(address: string, { file }: OwnedDocument): string | undefined {
    if (this.#problems.some(problem => problem.file === file))
      return `${file} is invalid, so its resources are not pruned`
    if (kindOf(address as Address) !== 'namespace') return undefined
    const [path, { view }] = [address.slice('namespace'.length), this.#context.leader]
    if (!hasBelow(view, 'stack', path) && !hasBelow(view, 'configset', path)) return undefined
    return `the Namespace protects deployments or ConfigSets, or the history of deleted ones. To delete it, run konor delete namespace ${path} --force`
  }

  async #record(): Promise<void> {
    const { source, commit } = this.#request
    const { leader } = this.#context
    const byPlace = this.#problems.toSorted((a, b) =>
      a.file === b.file ? a.line - b.line : a.file < b.file ? -1 : 1,
    )
    const synced: SyncState = {
      ...(commit !== undefined && { commit }),
      documents: Object.fromEntries(this.#owned),
      problems: byPlace.slice(0, MANIFEST_ERRORS_MAX),
    }
    const digest = digestOf(synced as unknown as CborValue)
    if (declaredDocument(leader.view, SYNC_KIND, source)?.head.digest === digest) return
    await leader.submit(({ view }) => {
      this.#request.refuseOutdated(view)
      return {
        input: inputOf({ ...this.#caller, scopes: ['system'] }, 'sync', this.#changeTo(view, synced)),
      }
    })
  }

  #changeTo(view: StateView, synced: SyncState): DocumentChange {
    const name = this.#request.source
    const spec = synced as unknown as Readonly<Record<string, CborValue>>
    const base = versionOf(view, documentAddress(SYNC_KIND, name))
    return { kind: SYNC_KIND, name, base, declare: { digest: digestOf(spec), labels: {}, spec } }
  }

  /** Returns the rejection, if any. Throws transient errors, which end the sync. */
  async #submit(prepare: (preparation: Preparation) => Prepared): Promise<Error | undefined> {
    const guarded = (preparation: Preparation): Prepared => {
      this.#request.refuseOutdated(preparation.view)
      return prepare(preparation)
    }
    try {
      await this.#context.leader.dryRun(guarded)
      await this.#context.leader.submit(guarded)
      return undefined
    } catch (thrown) {
      if (!isKonorError(thrown) || thrown.spec.retryable) throw thrown
      return thrown
    }
  }

  #differing({ documents }: GoodFile): readonly ManifestDocument[] {
    return documents.filter(document => !this.#isAsDeclared(document))
  }

  #isAsDeclared(document: ManifestDocument): boolean {
    const { view, seals } = this.#context.leader
    if (document.kind === 'Policy') {
      const declared = contextAt(view, policyAddress(document.name))
      return (
        isDeclared(view, policyAddress(document.name)) &&
        declared !== undefined &&
        policyDigest(declared) === policyDigest(document)
      )
    }
    if (document.kind !== 'Plain') return false
    try {
      const sealed = sealPlainDocument({ view, seals }, document)
      const digest = digests.get(sealed) ?? documentDigest(sealed)
      digests.set(sealed, digest)
      return declaredDocument(view, document.of, document.name)?.head.digest === digest
    } catch {
      // Applying the document will report the error.
      return false
    }
  }
}

function policyDigest(policy: {
  readonly [Field in 'namespace' | 'uses' | 'with' | 'machine' | 'unverified']?: unknown
}): string {
  const { namespace = null, uses, with: options, machine = null, unverified = null } = policy
  return digestOf([namespace, uses, options, machine, unverified] as CborValue)
}
