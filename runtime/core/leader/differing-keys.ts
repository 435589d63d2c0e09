import { nodeAddress } from '../../../actors/domain/addresses.ts'
import { trustedLabels, variantName } from '../../../actors/domain/layering.ts'
import type { NodeLabels } from '../../../actors/domain/node-labels.ts'
import { contextAt } from '../kernel/actor-record.ts'
import type { StateView } from '../kernel/kernel-state.ts'
import { layerEntries, sameValue } from '../planner/resolve-bundle.ts'
import { type LayerStack, layersFor } from '../planner/resolve-variants.ts'

export function tokenLabelsOf(view: StateView, node: string): NodeLabels | undefined {
  return contextAt(view, nodeAddress(node))?.bound
}

/** Returns those of `keys` whose effective value differs between two revisions, for a node with any of these labels. */
export function differingKeys(
  stacks: readonly [LayerStack, LayerStack],
  hosts: readonly (NodeLabels | undefined)[],
  keys: readonly string[],
): readonly string[] {
  const variantOf = (bound: NodeLabels | undefined): string =>
    stacks.map(({ layering }) => variantName(layering, trustedLabels(layering, bound))).join('\n')
  const variants = [...new Map(hosts.map(bound => [variantOf(bound), bound])).values()].map(bound =>
    stacks.map(stack => layerEntries(layersFor(stack, trustedLabels(stack.layering, bound)), new Set(keys))),
  )
  return keys.filter(key =>
    variants.some(entries => {
      const [was, is] = entries.map(one => one.get(key))
      return was === undefined || is === undefined ? was !== is : !sameValue(was.value, is.value)
    }),
  )
}
