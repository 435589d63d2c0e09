import type { GroupContext, GroupRevision } from '../../../../actors/group/context.ts'
import { REVISIONS_KEPT_MAX } from '../../../../actors/group/revisions.ts'
import { nodeAddress, subscriptionAddress } from '../../../../actors/domain/addresses.ts'
import type { Digest } from '../../../../actors/domain/canonical/digest.ts'
import { bundleFor, variantsOf, trustedLabels } from '../../../../actors/domain/layering.ts'
import type { NodeLabels } from '../../../../actors/domain/node-labels.ts'
import type { ExplainedValue, ValueSince, ValuesView } from '../../../core/contract/views.ts'
import { viewDenied } from '../../../core/governance/reader.ts'
import { contextAt } from '../../../core/kernel/actor-record.ts'
import { valueIn } from '../../../core/leader/committed-values.ts'
import { joinedVia } from '../../../core/leader/selection.ts'
import type { Entries } from '../../../core/manifest/manifest-document.ts'
import { sameValue } from '../../../core/planner/resolve-bundle.ts'
import { layersFor } from '../../../core/planner/resolve-variants.ts'
import { isoTime } from '../../../lib/text/iso-time.ts'
import { DECODED_BYTES_MAX } from './decoded-blobs.ts'
import { revisionAt } from './effective-reads.ts'
import { notFound } from './lookup.ts'
import { type LayerReading, layersOf, mayRead, whereField } from './revision-layers.ts'

/** Maximum total size of the earlier bundles that one read compares. */
const COMPARED_BYTES_MAX = DECODED_BYTES_MAX / 4

/** Explains the revision that a node last reported. Without a node, explains the committed one without overrides. */
export async function explainValues(
  reading: LayerReading,
  group: GroupContext,
  node?: string,
): Promise<ValuesView> {
  const { blobs, seals } = reading
  const { content, bound } =
    node === undefined ? { content: group.committed } : runningOn(reading, group, node)
  const head = {
    group: group.name,
    revision: content?.revision ?? null,
    committed: group.committed?.revision ?? null,
  }
  if (content === null) return { ...head, items: [], overrides: [] }
  if (!mayRead(reading, group.name, content))
    throw viewDenied(`some ConfigSets of group ${group.name} at that revision`)
  const { layering } = content
  const [entries, all] = await Promise.all([
    blobs.get(bundleFor(content, bound).digest),
    layersOf(blobs, content),
  ])
  const layers = layersFor({ layers: all, layering, seals }, trustedLabels(layering, bound)).toReversed()
  const sinceOf = await valueAges(reading, group, { content, bound }, entries)
  const items = Object.keys(entries)
    .sort()
    .map((key): ExplainedValue => {
      const value = entries[key] ?? null
      const [top, ...hides] = layers
        .filter(layer => Object.hasOwn(layer.entries, key))
        .map(layer => ({
          path: layer.path,
          value: layer.entries[key] ?? null,
          ...whereField(layering, layer.path),
        }))
      const from = top?.path ?? ''
      const isMerged = hides.length > 0 && !sameValue(top?.value ?? null, value)
      return {
        key,
        value,
        from,
        ...whereField(layering, from),
        hides,
        ...(isMerged && { merged: true }),
        since: sinceOf(key),
      }
    })
  const overrides = (node === undefined ? all : []).flatMap(layer => {
    const { where } = whereField(layering, layer.path)
    const keys = Object.keys(layer.entries).sort()
    return where === undefined || keys.length === 0 ? [] : { path: layer.path, where, keys }
  })
  return { ...head, items, overrides }
}

interface Running<Content = GroupRevision> {
  readonly content: Content
  /** The labels that select the variant. */
  readonly bound?: NodeLabels | undefined
}

function runningOn({ view }: LayerReading, group: GroupContext, node: string): Running<GroupRevision | null> {
  if (joinedVia(view, group.name, node) === undefined)
    throw notFound('node', `${node} in group ${group.name}`)
  const { active = null, digest = null } = contextAt(view, subscriptionAddress(group.name, node)) ?? {}
  if (active === null) return { content: null }
  const content = revisionAt(group, active)
  return { content, bound: servedLabels(content, contextAt(view, nodeAddress(node))?.bound, digest) }
}

/** A node that was relabelled while it was offline still serves the variant of its earlier labels. */
function servedLabels(
  content: GroupRevision,
  bound: NodeLabels | undefined,
  served: Digest | null,
): NodeLabels | undefined {
  if (bundleFor(content, bound).digest === served) return bound
  const variants = [...variantsOf(content.layering).values()].map(labels => ({ labels }))
  return variants.find(one => bundleFor(content, one).digest === served) ?? bound
}

/** Compares earlier committed revisions, newest first, until each key has had another value. */
async function valueAges(
  reading: LayerReading,
  { name, revisions }: GroupContext,
  { content, bound }: Running,
  entries: Entries,
): Promise<(key: string) => ValueSince> {
  const changedIn = new Map<string, GroupRevision>()
  const unchanged = new Set(Object.keys(entries))
  let oldest = content
  let isCut = revisions.length >= REVISIONS_KEPT_MAX
  let sizeBytes = 0
  for (const earlier of revisions) {
    if (earlier.revision >= content.revision || earlier.outcome !== 'committed') continue
    const bundle = bundleFor(earlier, bound)
    sizeBytes += bundle.sizeBytes
    if (unchanged.size === 0 || sizeBytes > COMPARED_BYTES_MAX || !mayRead(reading, name, earlier)) {
      isCut = true
      break
    }
    const values = await reading.blobs.get(bundle.digest)
    for (const key of unchanged) {
      const value = valueIn(values, key)
      if (value !== undefined && sameValue(value, entries[key] ?? null)) continue
      changedIn.set(key, oldest)
      unchanged.delete(key)
    }
    oldest = earlier
  }
  return key => {
    const { revision, job, atMs } = changedIn.get(key) ?? oldest
    return { revision, job, at: isoTime(atMs), ...(isCut && unchanged.has(key) && { orEarlier: true }) }
  }
}
