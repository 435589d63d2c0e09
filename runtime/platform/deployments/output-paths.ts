// A deployment's outputs become the entries of the ConfigSet at its path, so every group that layers it gets them.

import type { DeploymentSpec } from '../../../actors/deployment/context.ts'
import { configSetAddress } from '../../../actors/domain/address.ts'
import { deploymentStateAddress, groupAddress } from '../../../actors/domain/addresses.ts'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { readerOf } from '../../core/governance/reader.ts'
import { contextAt } from '../../core/kernel/actor-record.ts'
import type { StateView } from '../../core/kernel/kernel-state.ts'
import type { PlacedOrder } from '../../core/leader/commands/declare-body.ts'
import type { JobRequest } from '../../core/leader/preparation.ts'
import { declaredDocument, groupsLayering } from '../../core/leader/state-queries.ts'
import type { DiffView } from '../../core/contract/views.ts'
import { keysText } from '../../core/leader/committed-values.ts'

/** Returns the groups outside `for` that layer the path now. */
export function layeringGroups(view: StateView, path: string, spec: DeploymentSpec): readonly string[] {
  return groupsLayering(view, path)
    .map(({ name }) => name)
    .filter(name => !spec.for?.includes(name))
}

/** Returns the visible groups outside `for` that still layer the path after the operation. */
export function layeringAfter(
  view: StateView,
  principal: string,
  { path, order }: PlacedOrder,
): readonly string[] {
  const added = contextAt(view, deploymentStateAddress(path))?.outputs.layered ?? []
  return layeringGroups(view, path, order.spec).filter(
    name => !added.includes(name) && readerOf(view, principal).mayList(groupAddress(name)),
  )
}

/** Adds the groups that the manifests do not name to a preview. */
export function withLayeringWarnings(
  view: StateView,
  principal: string,
  diff: DiffView,
  orders: readonly PlacedOrder[],
): DiffView {
  const warnings = orders.flatMap(one => {
    const groups = layeringAfter(view, principal, one)
    return groups.length === 0
      ? []
      : `the outputs of ${one.path} also roll out to the groups that layer that path: ${keysText(groups)}`
  })
  return warnings.length === 0 ? diff : { ...diff, warnings: [...(diff.warnings ?? []), ...warnings] }
}

/** Refuses a new deployment whose outputs would mix with existing entries. */
export function refuseTakenPaths(
  view: StateView,
  { force }: JobRequest['options'],
  orders: readonly PlacedOrder[],
): void {
  if (force === true) return
  for (const { path } of orders) {
    const head = contextAt(view, configSetAddress(path))?.head
    if (head === undefined || head.deleted || head.keys === 0) continue
    if (declaredDocument(view, 'deployment', path) !== undefined) continue
    const message = `ConfigSet ${path} already exists, and a deployment there would add its outputs to it: choose another path`
    throw new KonorError('KONOR_ENGINE_INVALID', message, {
      errors: [{ pointer: '/metadata/path', message }],
      help: 'Nothing was changed. To use this path anyway, apply the manifest with konor apply --force.',
    })
  }
}
