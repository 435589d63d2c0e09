// A preview with an engine runs an offer's code on a runner, with that runner's credentials.

import type { Blob } from '../../../journal/journal.ts'
import type { DeploymentOperation } from '../../../../actors/deployment/context.ts'
import { addressNamed } from '../../../../actors/domain/address.ts'
import { CLUSTER } from '../../../../actors/domain/addresses.ts'
import type { Caller } from '../../../core/contract/caller.ts'
import { type EnginePreview, mayChange } from '../../../core/contract/deployment-views.ts'
import type { DiffView } from '../../../core/contract/views.ts'
import { documentDigest } from '../../../core/leader/prepare/versions/documents-to-changes.ts'
import { inputOf } from '../../../core/leader/input-of.ts'
import { type OfferContent } from '../orders.ts'
import { resolveOrder } from '../resolve-order.ts'
import { authorizeCommand } from '../../../core/leader/commands/authorize.ts'
import { denialsOf, denialText, planForRules } from '../../rules/rules.ts'
import { needsRoles, userOf } from '../../../core/governance/user.ts'
import { isGoverned } from '../../../core/governance/access.ts'
import { contextAt } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import type { Task } from '../../../network/links/runner-protocol.ts'
import { type ManifestDocument, plainDocumentsOfKind } from '../../../core/manifest/manifest-document.ts'
import { withBlobs } from '../../../server/central/writes/preview.ts'
import { submitPlain, type PreviewedApply } from '../../../server/central/writes/writes-context.ts'
import type { PreviewBody } from '../audit-commands.ts'
import type { SealingLeader } from '../../../core/leader/leader.ts'
import type { PreparedOrder } from '../../../core/leader/preparation.ts'

/** Maximum concurrent plans per diff. Matches a runner's concurrency. */
const PREVIEWS_AT_ONCE = 8

/** Called just before a runner receives a preview. Resolves to the reason to deny it, or to undefined. */
export type AdmitPreview = (node: string, task: Task) => Promise<string | undefined>

export interface PlanPreviews {
  preview(
    path: string,
    order: DeploymentOperation,
    given: Undeclared,
    admit: AdmitPreview,
  ): Promise<EnginePreview & { readonly unmasked?: string }>
}

/** Preview content that is not in the journal. */
export interface Undeclared {
  readonly offer?: OfferContent | undefined
  readonly state?: Blob | undefined
}

export async function withEnginePlans(
  { runners, leader }: { readonly leader: SealingLeader; readonly runners: PlanPreviews | undefined },
  caller: Caller,
  diff: DiffView,
  { orders, documents }: PreviewedApply,
): Promise<DiffView> {
  if (orders.length === 0) return diff
  if (!caller.scopes.includes('admin')) {
    // A read-only caller gets no engine plan, so its diff must not report that nothing differs.
    const unplanned = 'engine plans require permission to deploy, and this API key is read-only'
    return { ...diff, changed: true, deployments: orders.map(({ path }) => ({ path, unplanned })) }
  }
  if (runners === undefined) return diff
  const deployments: EnginePreview[] = []
  for (let from = 0; from < orders.length; from += PREVIEWS_AT_ONCE) {
    const some = orders.slice(from, from + PREVIEWS_AT_ONCE)
    deployments.push(...(await Promise.all(some.map(one => planOf(leader, runners, caller, one, documents)))))
  }
  // A deployment that could not be planned may have changed.
  const changed = diff.changed || deployments.some(one => mayChange(one))
  return { ...diff, changed, deployments }
}

async function planOf(
  leader: SealingLeader,
  runners: PlanPreviews,
  caller: Caller,
  { path, order, blob }: PreparedOrder,
  documents: readonly ManifestDocument[],
): Promise<EnginePreview> {
  const given = plainDocumentsOfKind(documents, 'offer').find(
    one => documentDigest(one) === order.offer.digest,
  )
  const offer = given as OfferContent | undefined
  const declared = given === undefined || isDeclared(leader.view, order)
  const preview = await runners.preview(path, order, { offer, state: blob }, async (node, task) => {
    const blocker = previewBlocker(leader, caller, task, declared)
    if (blocker !== undefined) return blocker
    const body: PreviewBody = { path, offer: order.spec.uses, digest: order.offer.digest, declared, node }
    // The audit entry is durable before the code runs.
    await submitPlain({ leader }, caller, 'preview', body)
    return undefined
  })
  if ('unplanned' in preview) return preview
  const { unmasked: _, ...plan } = preview
  const denials = await withBlobs(
    leader,
    preparation => {
      const resolved = order.needs && resolveOrder(preparation, path, order, offer)
      return denialsOf(
        preparation,
        { path, order: { ...order, ...resolved } },
        () => planForRules(preparation, path, preview),
        documents,
      )
    },
    caller.principal,
  )
  return denials.length === 0 ? plan : { ...plan, denied: denials.map(denialText) }
}

function isDeclared(view: StateView, { spec, offer }: DeploymentOperation): boolean {
  const { versions = [] } = contextAt(view, addressNamed('offer', spec.uses)) ?? {}
  return versions.some(({ digest, deleted }) => !deleted && digest === offer.digest)
}

/**
 * Returns why the engine must not run, if anything. Without Namespaces every writer may thaw and reveal, so no check
 * applies.
 */
function previewBlocker(
  leader: SealingLeader,
  caller: Caller,
  { path, secrets = [], state, kept }: Task,
  declared: boolean,
): string | undefined {
  const { view } = leader
  if (!isGoverned(view) && !needsRoles(view, userOf(view, caller.principal))) return undefined
  if (contextAt(view, CLUSTER)?.frozen)
    return 'the cluster is frozen, and previews do not run engines during a freeze'
  if (declared) return undefined
  if (secrets.length > 0)
    return 'the deployment has sealed inputs, which are passed only to an applied version of its offer. Apply the offer first'
  // The engine state holds the deployment's secrets.
  if (
    (state !== null || kept !== undefined) &&
    authorizeCommand(leader, inputOf(caller, 'reveal', { path, keys: [] })) !== undefined
  )
    return `previewing an unapplied offer version exposes the engine state to it, which requires permission to reveal secrets at ${path}. Apply the offer first`
  return undefined
}
