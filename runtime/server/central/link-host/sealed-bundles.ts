import type { GroupContext } from '../../../../actors/group/context.ts'
import { groupNamed } from '../../../core/leader/state-queries.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { scopesOf, type Seals } from '../../../lib/sealing/seals.ts'
import type { ValueKey } from '../../../lib/sealing/value-key.ts'
import { mapInBlob } from '../../../core/manifest/canonical-entries.ts'
import type { Withhold } from '../../../network/links/blob-transfer.ts'
import { holdsSealed, maySeal } from '../../../lib/sealing/sealed-value.ts'
import { groupsOf } from './desired-state.ts'
import { boundTo } from '../../../core/leader/commands/machine-rights.ts'
import type { NodeLabels } from '../../../../actors/vocabulary/node-labels.ts'
import { pathsFor, trustedLabels } from '../../../../actors/vocabulary/layering.ts'

/**
 * Returns the requested value keys that the node may have: those of ConfigSets that its group layers, or used to layer,
 * on this node, and those of the maps that are merged from them.
 */
export function valueKeysFor(
  view: StateView,
  seals: Seals,
  node: string,
  { group, ids }: { readonly group: string; readonly ids: readonly string[] },
): readonly ValueKey[] {
  const context = groupsOf(view, node).includes(group) ? groupNamed(view, group) : undefined
  if (context === undefined) return []
  const wanted = new Set(ids)
  return [...layeredBy(context, boundTo(view, node))]
    .flatMap(path => seals.keysOf(path))
    .filter(({ id }) => wanted.has(id))
    .map(({ id, key }) => ({ id, key }))
}

/** Includes all retained revisions, because an agent can fall back to any of them. */
function layeredBy(group: GroupContext, bound: NodeLabels | undefined): ReadonlySet<string> {
  const { committed, previous, candidate, revisions } = group
  const contents = [group, committed, previous, candidate, ...revisions].filter(one => one !== null)
  return new Set(
    contents.flatMap(one => {
      const paths = pathsFor(one, trustedLabels(one.layering, bound))
      return one.layering?.merge === 'deep' ? scopesOf(paths) : paths
    }),
  )
}

const REFUSAL = {
  code: 'KONOR_SEAL_AGENT_OLD',
  message:
    "the revision contains sealed values, which this agent cannot decrypt: upgrade the agent to central's version",
}

/** Cached per blob, because agents request a bundle in many chunks. */
const known = new WeakMap<Uint8Array, boolean>()

/** Withholds bundles with sealed values. An agent that cannot decrypt them would serve the ciphertext as the value. */
export const withholdSealed: Withhold = blob => {
  const holds = known.get(blob) ?? (maySeal(blob) && holdsSealed(mapInBlob(blob)))
  known.set(blob, holds)
  return holds ? REFUSAL : undefined
}
