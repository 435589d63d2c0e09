import type { GroupContext } from '../../../../actors/group/context.ts'
import { groupNamed } from '../../../core/leader/lookups.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import type { Seals } from '../../../lib/sealing/seals.ts'
import type { ValueKey } from '../../../lib/sealing/value-key.ts'
import { mapInBlob } from '../../../core/manifest/canonical-entries.ts'
import type { Withhold } from '../../../network/links/blob-transfer.ts'
import { holdsSealed, maySeal } from '../../../lib/sealing/sealed-value.ts'
import { groupsOf } from './desire-of.ts'

/** The value keys with these ids that a node may have: of ConfigSets which one of its groups layers, or did. */
export function valueKeysFor(
  view: StateView,
  seals: Seals,
  node: string,
  { group, ids }: { readonly group: string; readonly ids: readonly string[] },
): readonly ValueKey[] {
  const context = groupsOf(view, node).includes(group) ? groupNamed(view, group) : undefined
  if (context === undefined) return []
  const wanted = new Set(ids)
  return [...layeredBy(context)]
    .flatMap(path => seals.keysOf(path))
    .filter(({ id }) => wanted.has(id))
    .map(({ id, key }) => ({ id, key }))
}

/** A node may run any revision that is kept: it goes back to one by itself. */
function layeredBy({ sets, committed, previous, candidate, revisions }: GroupContext): ReadonlySet<string> {
  const contents = [committed, previous, candidate, ...revisions].filter(one => one !== null)
  return new Set([...sets, ...contents.flatMap(one => one.sets)])
}

const REFUSAL = {
  code: 'KONOR_SEAL_AGENT_OLD',
  message:
    "the revision contains sealed values, which this agent cannot decrypt: upgrade the agent to central's version",
}

/** By the bytes: a bundle is asked for in many pieces. */
const known = new WeakMap<Uint8Array, boolean>()

/** An agent that does not open sealed values would hand their text to processes, as if it were the value. */
export const whySealed: Withhold = blob => {
  const holds = known.get(blob) ?? (maySeal(blob) && holdsSealed(mapInBlob(blob)))
  known.set(blob, holds)
  return holds ? REFUSAL : undefined
}
