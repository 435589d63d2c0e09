import type { Digest } from '../../../actors/vocabulary/canonical/digest.ts'
import type { FleetDiffView, FleetGroupDiff } from '../../control/fleet-views.ts'
import type { Leader } from '../../engine/leader.ts'
import { contextOf, isDone } from '../../kernel/actor-record.ts'
import { decodeEntries } from '../../manifest/canonical-entries.ts'
import type { Entries } from '../../manifest/manifest-document.ts'
import { diffEntries, type EntryDiff, layerEntries } from '../../planner/resolve-bundle.ts'
import { DecodedBlobs } from '../reads/decoded-blobs.ts'
import type { FleetLook } from './fleet-look.ts'

/**
 * What goes from the nodes when this data is rolled out to them. While it looks, a central knows that from the nodes
 * that have come; after a take-over, from the groups that are still on what it adopted.
 */
export async function fleetDiff(
  leader: Pick<Leader, 'view' | 'getBlob'>,
  look?: FleetLook,
): Promise<FleetDiffView> {
  const blobs = new DecodedBlobs(digest => leader.getBlob(digest))
  const changesTo = async (running: Entries, digest: Digest) =>
    diffEntries(effective(running), effective(await blobs.get(digest))).map(withoutPath)
  const groups: FleetGroupDiff[] = []
  for (const record of leader.view.list('group')) {
    const { name: group, policy, committed } = contextOf(record)
    if (isDone(record) || committed === null) continue
    const { adopted, digest } = committed
    const beyond = look?.beyond(group)
    if (beyond !== undefined) {
      const changes =
        beyond.bytes && (await changesTo(decodeEntries(beyond.bytes), adopted?.instead ?? digest))
      groups.push({ group, policy, running: beyond.revision, ...(changes && { changes }) })
    } else if (adopted !== undefined) {
      const changes = await changesTo(await blobs.get(digest), adopted.instead)
      groups.push({ group, policy, running: committed.revision, changes })
    }
  }
  return { changed: groups.length > 0, groups, ...(look && { look: heardBy(leader, look) }) }
}

function heardBy({ view }: Pick<Leader, 'view'>, look: FleetLook): NonNullable<FleetDiffView['look']> {
  const nodes = view.list('node').flatMap(record => (isDone(record) ? [] : contextOf(record).name))
  return {
    told: look.told.size,
    unheard: nodes.filter(node => !look.told.has(node) && !look.untold.has(node)).sort(),
    tooOld: [...look.untold].sort(),
    unknownNodes: [...look.strangers].sort(),
    unknownGroups: [...look.unknownGroups].sort(),
  }
}

/** A bundle does not say which path a value came from. */
function effective(entries: Entries) {
  return layerEntries([{ path: '', entries }])
}

function withoutPath(change: EntryDiff): EntryDiff {
  const { from: _, ...rest } = change
  return rest
}
