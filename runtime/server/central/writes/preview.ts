import { addressNamed } from '../../../../actors/domain/address.ts'
import type { CborValue } from '../../../../actors/domain/canonical/cbor-value.ts'
import { decodeCanonical } from '../../../../actors/domain/canonical/decode-cbor.ts'
import { digestOfBytes } from '../../../../actors/domain/canonical/digest.ts'
import type { DiffView, DryRunView } from '../../../core/contract/views.ts'
import { computeWithBlobs } from '../../../core/leader/blobs.ts'
import {
  declaredGroups,
  declaredSet,
  documentChanges,
} from '../../../core/leader/prepare/versions/documents-to-changes.ts'
import type { SealingLeader } from '../../../core/leader/leader.ts'
import { groupNamed, declaredDocument } from '../../../core/leader/state-queries.ts'
import type { PreparedApply } from '../../../core/leader/prepare/prepare-apply.ts'
import { unmatchedSelectorWarnings, movesOf } from '../../../core/leader/selection.ts'
import { likelyMistakes } from '../../../core/governance/likely-mistakes.ts'
import { webhooksOf } from '../../../core/governance/webhooks.ts'
import {
  type Entries,
  type ManifestDocument,
  plainDocumentsOfKind,
  type PlainDocument,
} from '../../../core/manifest/manifest-document.ts'
import { pinnedEntries } from '../../../core/leader/committed-values.ts'
import { diffVariants, layersFor, type VariantDiff } from '../../../core/planner/resolve-variants.ts'
import { planValue } from '../../../core/planner/plan.ts'
import type { Compiled, GroupExplanation } from '../../../core/planner/planning.ts'
import { diffEntries, layerEntries } from '../../../core/planner/resolve-bundle.ts'
import { shownAddress } from '../../../lib/sealing/sealed-address.ts'
import { ownerField } from '../../../core/governance/access.ts'
import { Evaluations } from '../../../core/leader/evaluations.ts'
import { evaluateInline } from '../../../core/manifest/evaluation.ts'
import type { Preparation } from '../../../core/leader/preparation.ts'
import { documentAt } from '../../../core/leader/prepare/versions/edited-set.ts'
import {
  declaredSpec,
  groupSpec,
  policySpec,
  sorted,
} from '../../../core/leader/prepare/versions/declared-spec.ts'
import { overridingPaths } from '../../../core/planner/overriding-paths.ts'
import { variantsOf } from '../../../../actors/domain/layering.ts'
import { undeliveredKeys } from '../../../core/leader/job-scope.ts'
import { type Merge, withheldKeys } from '../../../core/leader/prepare/manifests/merge-edits.ts'
import { withReferences } from './variable-references.ts'

/** Returns a prepared apply's plan and its changes to declared entries and to each group's effective configuration. */
export function previewOf(
  preparation: Preparation,
  given: readonly ManifestDocument[],
  from: NonNullable<PreparedApply['from']>,
): DryRunView {
  const { plan } = from.compiled
  return {
    plan: { digest: plan.digest, plan: planValue(plan) },
    diff: diffOf(preparation, given, from),
  }
}

/**
 * Like the diff of `previewOf`. It also lists the values that the job removes from a candidate's nodes. The candidate
 * of a `stopped` job loses all of its changes.
 */
export function jobDiffOf(
  preparation: Preparation,
  from: NonNullable<PreparedApply['from']>,
  stopped: readonly string[],
): DiffView {
  const declared = new Set(
    diffOf(preparation, [], from).sets.flatMap(({ changes }) => changes.map(({ key }) => key)),
  )
  const explanations = from.compiled.explanations.map(one => {
    const candidate = groupNamed(preparation.view, one.group)?.candidate
    if (!candidate || one.variants.length > 0) return one
    const layers = candidate.sets.map(path => {
      const pin = candidate.pins[path]
      return { path, entries: pin ? pinnedEntries(preparation, pin) : {} }
    })
    const [common, ...variants] = diffVariants(
      { layers, layering: candidate.layering, seals: preparation.seals },
      { layers: one.after, layering: one.layering, seals: preparation.seals },
    )
    const listed = new Set(one.diff.map(({ key }) => key))
    const isStopped = stopped.includes(candidate.job)
    const withDeclaredChanges = (changes: typeof one.diff) => [
      ...one.diff,
      ...changes.filter(({ key }) => (isStopped || declared.has(key)) && !listed.has(key)),
    ]
    return {
      ...one,
      diff: withDeclaredChanges(common.changes),
      variants: variants.map(variant => ({ ...variant, changes: withDeclaredChanges(variant.changes) })),
    }
  })
  return diffOf(preparation, [], { ...from, compiled: { ...from.compiled, explanations } })
}

/** What an apply declares. An invalid draft has no plan. */
export type Diffed = Omit<NonNullable<PreparedApply['from']>, 'compiled'> & { readonly compiled?: Compiled }

export function diffOf(
  preparation: Preparation,
  given: readonly ManifestDocument[],
  { declared, settled, compiled, removed = [], merges }: Diffed,
): DiffView {
  const byPath = new Map(declared.filter(one => one.kind === 'ConfigSet').map(one => [one.path, one]))
  const listed = settled?.size
    ? given.map(one => (one.kind === 'ConfigSet' && byPath.get(one.path)) || one)
    : declared
  const sets = [...listed, ...removed.map(path => documentAt(path, {}, {}))].flatMap(document => {
    if (document.kind !== 'ConfigSet') return []
    if (settled?.has(document)) return [{ path: document.path, changes: [] }]
    const before = declaredSet(preparation, document.path)
    const { path, entries } = document
    const kept = keptFields(preparation, merges?.get(path), entries)
    return [{ path, changes: changesIn(path, before.entries, entries), ...kept }]
  })
  const plain = documentChanges(preparation.view, declared).map(({ kind, name, declare }) => {
    const address = addressNamed(kind, name)
    const declaredNow = declaredDocument(preparation.view, kind, name)
    const before = { ...shownSpec(kind, declaredNow?.spec ?? {}), ...ownerField(declaredNow ?? {}) }
    const after = { ...declare?.spec, ...ownerField(declare ?? {}) }
    const files = changedFiles(preparation, declared, kind, name)
    const known = preparation.registry.kinds.find(({ singular }) => singular === kind)
    const shown = (spec: Entries): Entries => sorted(known?.withShownNames?.(spec) ?? spec)
    return { address, changes: [...changesIn(address, shown(before), shown(after)), ...files] }
  })
  const documents = [...plain, ...declared.flatMap(document => specChanges(preparation, document))]
  const groups = compiled?.explanations.flatMap(groupEffects) ?? []
  const changed =
    [...sets, ...groups].some(({ changes }) => changes.length > 0) ||
    [compiled?.plan.groups, compiled?.plan.heads, documents].some((list = []) => list.length > 0)
  const nodes = movesOf(preparation.view, declaredGroups(declared))
  const warnings = [
    ...likelyMistakes(preparation.view, given),
    ...unmatchedSelectorWarnings(preparation.view, given),
  ]
  return {
    changed,
    groups,
    sets,
    ...(removed.length === 0 ? {} : { pruned: removed }),
    ...(documents.length === 0 ? {} : { documents }),
    ...(nodes.length === 0 ? {} : { nodes }),
    ...(warnings.length === 0 ? {} : { warnings }),
  }
}

function keptFields(
  preparation: Preparation,
  merge: Merge | undefined,
  entries: Entries,
): Pick<DiffView['sets'][number], 'kept' | 'skipped' | 'restCommitted'> {
  if (merge === undefined) return {}
  const skipped = merge.skipped.length > 0 && { skipped: merge.skipped.map(({ key }) => key) }
  const kept = new Set(withheldKeys({ ...merge, skipped: [] }))
  if (kept.size === 0) return { ...skipped }
  const undelivered = undeliveredKeys(preparation, merge.path, entries)
  return { ...skipped, kept: [...kept], restCommitted: [...undelivered].every(key => kept.has(key)) }
}

function groupEffects({
  group,
  diff,
  variants,
  before,
  after,
  layering,
}: GroupExplanation): DiffView['groups'] {
  return [{ changes: diff }, ...variants].map((one: VariantDiff) => {
    const labels = variantsOf(layering).get(one.variant ?? '')
    const layers = layersFor({ layers: after, layering, seals: undefined }, labels)
    if (one.changes.length > 0) return { group, ...one, changes: withReferences(one.changes, layers) }
    const overriddenBy = overridingPaths(before, layers)
    return { group, ...one, ...(overriddenBy.length > 0 && { overriddenBy }) }
  })
}

/** Lists the added, changed and removed files of a document, each with its size and digest prefix. */
function changedFiles(
  { view, blob }: Preparation,
  declared: readonly ManifestDocument[],
  kind: string,
  name: string,
) {
  const after = plainDocumentsOfKind(declared, kind).find(one => one.name === name)?.files
  if (after === undefined) return []
  const fileSummaries = (files: PlainDocument['files'] = {}): Entries =>
    Object.fromEntries(
      Object.entries(files).map(([path, bytes]) => [
        `file ${path}`,
        `${bytes.length} bytes, ${digestOfBytes(bytes).slice(0, 12)}`,
      ]),
    )
  const head = declaredDocument(view, kind, name)?.head
  const before = head && (decodeCanonical(blob(head.digest)) as Pick<PlainDocument, 'files'>)
  return changesIn(addressNamed(kind, name), fileSummaries(before?.files), fileSummaries(after))
}

/**
 * Diffs a policy or group against its declared spec. An apply makes these changes, but the plan has no step for them.
 */
function specChanges({ view }: Preparation, document: ManifestDocument): NonNullable<DiffView['documents']> {
  if (document.kind !== 'Group' && document.kind !== 'Policy') return []
  const address = addressNamed(document.kind.toLowerCase(), document.name)
  const after = document.kind === 'Group' ? groupSpec(document) : policySpec(document)
  const changes = changesIn(address, declaredSpec(view, document.kind, document.name), after)
  return changes.length === 0 ? [] : [{ address, changes }]
}

/** Documents stored before webhook URLs were sealed contain them in plaintext. */
function shownSpec(kind: string, spec: Entries): Entries {
  const notify = webhooksOf(kind, spec).map(one => ({ ...one, url: shownAddress(one.url) }))
  return notify.length === 0 ? spec : { ...spec, notify: notify as unknown as CborValue }
}

function changesIn(path: string, before: Entries, after: Entries) {
  return diffEntries(layerEntries([{ path, entries: before }]), layerEntries([{ path, entries: after }]))
}

/**
 * Runs a pure computation on the durable state. Between attempts it loads the blobs that the computation needs, and
 * evaluates its rules and schemas within the limits of `owner`.
 */
export function withBlobs<Result>(
  leader: SealingLeader,
  compute: (preparation: Preparation) => Result,
  owner = 'system',
): Promise<Result> {
  if (leader.evaluator === undefined) return loadingBlobs(leader, compute)
  const evaluations = new Evaluations(leader.evaluator, owner)
  return evaluations.settle(() =>
    loadingBlobs(leader, given => evaluations.compute(evaluate => compute({ ...given, evaluate }))),
  )
}

function loadingBlobs<Result>(
  leader: SealingLeader,
  compute: (preparation: Preparation) => Result,
): Promise<Result> {
  return computeWithBlobs(leader, blob => {
    const { registry, view, position, seals } = leader
    return compute({ registry, view, position, wallMs: 0, seals, blob, evaluate: evaluateInline })
  })
}
