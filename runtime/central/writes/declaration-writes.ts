import { addressNamed } from '../../../actors/vocabulary/address.ts'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import { refuseUndeclaredChecks } from '../../checks/named-checks.ts'
import type { Caller } from '../../control/caller.ts'
import type { JobView } from '../../control/views.ts'
import type { ApplyOptions, ControlWrites, DryRunView } from '../../control/writes.ts'
import { declaredGroups } from '../../engine/documents-to-changes.ts'
import { idempotencyOf, inputOf } from '../../engine/input-of.ts'
import type { Preparation, Prepared } from '../../engine/leader.ts'
import {
  type JobRequest,
  plainJob,
  type PreparedApply,
  prepareApply,
  prepareDeleteDocument,
  prepareDeleteSet,
  prepareEntries,
} from '../../engine/prepare-apply.ts'
import { type DeclareBody, ROLLBACK_ACTION } from '../../engine/routes/declare-body.ts'
import { quotasExceeded } from '../../engine/routes/quotas.ts'
import { idleSelectors, lossesOf, movesOf } from '../../engine/selection.ts'
import { likelyMistakes } from '../../governance/likely-mistakes.ts'
import { hiddenFrom, kept, readerOf } from '../../governance/reader.ts'
import type { ManifestDocument, ManifestSource } from '../../manifest/manifest-document.ts'
import { parseManifests, type ReadManifests } from '../../manifest/parse-manifests.ts'
import { checkDocuments } from '../../prover/prove-documents.ts'
import {
  deploymentWarnings,
  prepareDestroy,
  withEnginePlans,
  withOfferFiles,
  withoutEnginePlans,
} from './deployment-writes.ts'
import { layerWarnings } from './layer-warnings.ts'
import { previewOf } from './preview.ts'
import { refuseUnfit, refuseUsed } from './refusals.ts'
import { breathe, policiesAmong, policyWarnings, refuseRefuted } from './refuse-refuted.ts'
import { versionBefore } from './version-before.ts'
import { plainSecretsLeft, rulesChanged, valuesThatBreak, withPlainSecrets } from './warnings.ts'
import { dryRunJob, jobRequest, submitJob, type WritesContext } from './writes-context.ts'

type DeclarationWrites = Pick<
  ControlWrites,
  'apply' | 'checkPolicies' | 'dryRun' | 'preview' | 'changeEntries' | 'remove'
>

/** What declares: manifests, single keys, deletions; and the previews of them. */
export function declarationWrites(context: WritesContext): DeclarationWrites {
  const { leader, kinds } = context
  const documentsOf: ReadManifests =
    context.readManifests ?? (async sources => parseManifests(sources, kinds))
  const checked: CheckSources = async (sources, { scopes }) => {
    const documents = withOfferFiles(await documentsOf(sources), sources)
    // The fold refuses a caller that may write nothing: no policy is played through for them before.
    if (!scopes.includes('admin')) return documents
    refuseUndeclaredChecks(leader.view, documents)
    return refuseRefuted(documents)
  }
  return {
    ...dryRunWrites(context, checked),
    async apply(sources, options, caller) {
      const documents = await checked(sources, caller)
      const asked = jobRequest(context, caller, 'apply', options)
      const rules = rulesChanged(leader.view, documents)
      let losses: readonly string[] = []
      let prepared: PreparedApply | undefined
      const job = await submitJob(context, asked, preparation => {
        losses = lossesOf(movesOf(preparation.view, declaredGroups(documents)))
        prepared = prepareApply(preparation, asked, documents)
        return prepared
      })
      const broken = await valuesThatBreak(context, caller.principal, documents, rules)
      const mistakes = [...likelyMistakes(leader.view, documents), ...policyWarnings(leader.view, documents)]
      const sets = documents.filter(document => document.kind === 'ConfigSet')
      return warned(job, [
        ...mistakes,
        ...losses,
        ...layerWarnings(prepared?.from, readerOf(leader.view, caller.principal)),
        ...idleSelectors(leader.view, documents),
        ...deploymentWarnings(leader.view, caller.principal, documents),
        ...broken,
        ...(await plainSecretsLeft(leader, sets)),
      ])
    },
    checkPolicies: async sources => checkDocuments(policiesAmong(await documentsOf(sources)), breathe),
    async changeEntries(change, caller) {
      refuseUnfit(change.set)
      const { supersede = false, isRollback } = change
      const action = isRollback === true ? ROLLBACK_ACTION : 'config.change'
      const asked = jobRequest(context, caller, action, { supersede })
      let prepared: PreparedApply | undefined
      const job = await submitJob(context, asked, preparation => {
        const isUndo = isRollback === true && change.from === undefined
        const from = isUndo ? { from: versionBefore(preparation.view, change.path) } : {}
        prepared = prepareEntries(preparation, asked, { ...change, ...from })
        return prepared
      })
      return warned(job, [
        ...layerWarnings(prepared?.from, readerOf(leader.view, caller.principal)),
        ...(await plainSecretsLeft(leader, [{ path: change.path, entries: change.set }])),
      ])
    },
    async remove(kind, name, ifMatchVersion, caller, { force = false } = {}) {
      const asked = jobRequest(context, caller, `${kind}.delete`)
      return submitJob(context, asked, prepareRemoval(context, asked, kind, name, ifMatchVersion, force))
    },
  }
}

/** The deletion of anything that is declared; it is refused while a document refers to it. */
export function prepareRemoval(
  { kinds }: WritesContext,
  asked: JobRequest,
  kind: string,
  name: string,
  ifVersion?: number,
  force = false,
): (preparation: Preparation) => Prepared {
  const prepare = deletionOf(asked, kind, name, ifVersion, force)
  return preparation => {
    refuseUsed(preparation.view, addressNamed(kind, name), kinds, asked.caller.principal)
    return prepare(preparation)
  }
}

function warned(job: JobView, warnings: readonly string[]): JobView {
  return warnings.length === 0 ? job : { ...job, warnings }
}

/** ConfigSets and plain documents become a version that says so; a group waits for its lock, under no rollout. */
function deletionOf(
  asked: JobRequest,
  kind: string,
  name: string,
  ifVersion: number | undefined,
  force: boolean,
): (preparation: Preparation) => Prepared {
  if (kind === 'configset') return preparation => prepareDeleteSet(preparation, asked, name, ifVersion, force)
  if (kind === 'deployment') return preparation => prepareDestroy(preparation, asked, name, ifVersion)
  if (kind !== 'group' && kind !== 'policy')
    return preparation => prepareDeleteDocument(preparation, asked, { kind, name }, ifVersion, force)
  const job =
    kind === 'group'
      ? plainJob(asked, 'delete-group', [name], [`group/${name}`])
      : plainJob(asked, 'apply', [], [])
  const guard = kind === 'group' && !force ? { onlyUnused: true } : {}
  const body = { job, [kind]: name, idempotency: idempotencyOf(asked.caller), ...guard }
  return () => ({ input: inputOf(asked.caller, `delete-${kind}`, body) })
}

/** A caller that no role restricts. */
const ANYBODY: Caller = { principal: 'system', scopes: ['admin'] }

/** Reads manifests, and refuses those that an apply by this caller refuses before it is prepared. */
export type CheckSources = (
  sources: readonly ManifestSource[],
  caller: Pick<Caller, 'scopes'>,
) => Promise<readonly ManifestDocument[]>

/**
 * An apply that is prepared and folded as any other, and dropped then. So no check can be missing here: what refuses
 * the apply refuses this, in the same words.
 */
function dryRunWrites(
  context: WritesContext,
  check: CheckSources,
): Pick<ControlWrites, 'dryRun' | 'preview'> {
  const tryOut = async (
    documents: readonly ManifestDocument[],
    options: ApplyOptions,
    { principal, scopes }: Caller,
    shownTo = principal,
  ): Promise<DryRunView> => {
    // Without its idempotency key: the apply itself may follow under that.
    const asked = { ...jobRequest(context, { principal, scopes }, 'apply', options), orderedBy: shownTo }
    const { preview, orders, from } = await dryRunJob(context, asked, preparation => {
      const { from, ...prepared } = prepareApply(preparation, asked, documents)
      if (shownTo !== principal) refuseOverQuota(preparation, shownTo, prepared)
      return {
        ...prepared,
        from,
        orders: from?.orders ?? [],
        preview: from && previewOf(preparation, documents, from),
      }
    })
    if (preview === undefined) throw kept('a part of what is declared')
    const rules = rulesChanged(context.leader.view, documents)
    const broken = [
      ...(await valuesThatBreak(context, shownTo, documents, rules)),
      ...layerWarnings(from, readerOf(context.leader.view, shownTo)),
      ...policyWarnings(context.leader.view, documents),
      ...deploymentWarnings(context.leader.view, shownTo, documents),
    ]
    // An engine's plan runs code with the cloud's keys: it is made for people who may order.
    const planned =
      shownTo === principal
        ? await withEnginePlans(context, preview.diff, orders, documents)
        : withoutEnginePlans(preview.diff, orders)
    const diff = await withPlainSecrets(planned)
    if (broken.length === 0) return { ...preview, diff }
    return { ...preview, diff: { ...diff, warnings: [...(diff.warnings ?? []), ...broken] } }
  }
  return {
    dryRun: async (sources, options, caller) => tryOut(await check(sources, caller), options, caller),
    async preview(sources, caller) {
      if (caller.scopes.includes('admin')) return tryOut(await check(sources, caller), {}, caller)
      const documents = await check(sources, ANYBODY)
      const hidden = hiddenFrom(context.leader.view, caller.principal, documents)
      if (hidden !== undefined) throw kept(hidden.path)
      return tryOut(documents, {}, ANYBODY, caller.principal)
    },
  }
}

/** The fold would refuse it too, but for `ANYBODY`: with the paths of deployments that the reader may not see. */
function refuseOverQuota({ view }: Preparation, reader: string, { input }: Prepared): void {
  const [first] = quotasExceeded(view, reader, input.body as unknown as DeclareBody)
  if (first !== undefined)
    throw new KonorError('KONOR_ENGINE_QUOTA', first.message, { details: first.details })
}
