// A preview with an engine runs an offer's code on a runner, with that runner's credentials.

import type { Order } from '../../../../actors/stack/context.ts'
import { addressNamed } from '../../../../actors/vocabulary/address.ts'
import { CLUSTER } from '../../../../actors/vocabulary/addresses.ts'
import type { Caller } from '../../../core/contract/caller.ts'
import { type EnginePreview, mayChange } from '../../../core/contract/deployment-views.ts'
import type { DiffView } from '../../../core/contract/reads.ts'
import { documentDigest } from '../../../core/leader/documents-to-changes.ts'
import { inputOf } from '../../../core/leader/input-of.ts'
import { type OfferContent, plainOf } from '../../../core/leader/orders.ts'
import { resolveOrder } from '../../../core/leader/resolve-order.ts'
import type { PreviewBody } from '../../../core/leader/commands/audit-only.ts'
import type { PlacedOrder } from '../../../core/leader/commands/declare-body.ts'
import { gate } from '../../../core/leader/commands/gate.ts'
import { denialsOf, denialText, planForRules } from '../../../core/leader/rules.ts'
import { isGoverned } from '../../../core/governance/access.ts'
import { contextAt } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import type { Task } from '../../../network/links/runner-protocol.ts'
import type { ManifestDocument } from '../../../core/manifest/manifest-document.ts'
import { withBlobs } from './preview.ts'
import { type PlanPreviews, submitPlain, type WritesContext } from './writes-context.ts'
import type { PreparedOrder } from '../../../core/leader/order-flags.ts'

/** Plans that one diff asks for at a time: as many as a runner makes side by side. */
const PREVIEWS_AT_ONCE = 8

export async function withEnginePlans(
  { runners, leader }: WritesContext,
  caller: Caller,
  diff: DiffView,
  orders: readonly PreparedOrder[],
  documents: readonly ManifestDocument[],
): Promise<DiffView> {
  if (runners === undefined || orders.length === 0) return diff
  const deployments: EnginePreview[] = []
  for (let from = 0; from < orders.length; from += PREVIEWS_AT_ONCE) {
    const some = orders.slice(from, from + PREVIEWS_AT_ONCE)
    deployments.push(...(await Promise.all(some.map(one => planOf(leader, runners, caller, one, documents)))))
  }
  // What could not be planned is not known to be the same.
  const changed = diff.changed || deployments.some(one => mayChange(one))
  return { ...diff, changed, deployments }
}

/** A read-only caller gets no engine plan, so its diff must not report that nothing differs. */
export function withoutEnginePlans(diff: DiffView, orders: readonly PlacedOrder[]): DiffView {
  if (orders.length === 0) return diff
  const unplanned = 'engine plans require permission to deploy, and this API key is read-only'
  return { ...diff, changed: true, deployments: orders.map(({ path }) => ({ path, unplanned })) }
}

async function planOf(
  leader: WritesContext['leader'],
  runners: PlanPreviews,
  caller: Caller,
  { path, order, blob }: PreparedOrder,
  documents: readonly ManifestDocument[],
): Promise<EnginePreview> {
  const given = plainOf(documents, 'offer').find(one => documentDigest(one) === order.offer.digest)
  const offer = given as OfferContent | undefined
  const declared = given === undefined || isDeclared(leader.view, order)
  const preview = await runners.preview(path, order, { offer, state: blob }, async (node, task) => {
    const obstacle = obstacleTo(leader.view, caller, task, declared)
    if (obstacle !== undefined) return obstacle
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

function isDeclared(view: StateView, { spec, offer }: Order): boolean {
  const { versions = [] } = contextAt(view, addressNamed('offer', spec.uses)) ?? {}
  return versions.some(({ digest, deleted }) => !deleted && digest === offer.digest)
}

/** Why the engine must not run. Without Namespaces every writer may thaw and reveal, so nothing is in the way. */
function obstacleTo(
  view: StateView,
  caller: Caller,
  { path, secrets = [], state, kept }: Task,
  declared: boolean,
): string | undefined {
  if (!isGoverned(view)) return undefined
  if (contextAt(view, CLUSTER)?.frozen)
    return 'the cluster is frozen, and previews do not run engines during a freeze'
  if (declared) return undefined
  if (secrets.length > 0)
    return 'the deployment has sealed inputs, which are passed only to an applied version of its offer. Apply the offer first'
  // The engine state holds the deployment's secrets.
  if (
    (state !== null || kept !== undefined) &&
    gate(view, inputOf(caller, 'reveal', { path, keys: [] })) !== undefined
  )
    return `previewing an unapplied offer version exposes the engine state to it, which requires permission to reveal secrets at ${path}. Apply the offer first`
  return undefined
}
