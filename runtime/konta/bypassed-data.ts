// Finds data that a service still mounts, but no longer at the path where its program looks for it.

import { isSystemPath, type Loss, lossOf, nameOf, type StorageChange } from './abandoned-data.ts'
import { isWithin, overlaps } from './folder-files.ts'
import { isSameSlot, type Mount, mountAt, slotOf } from './storage-record.ts'
import type { StorageRequest } from './storage-request.ts'
import { hasData } from './stored-data.ts'
import { imageVolumesOf } from './volumes.ts'

/**
 * A loss: the image's `VOLUME` leaves the data for a new anonymous volume, and no setting of the service follows the
 * data. Or the data swaps targets with empty storage. A doubt: the data has another target, or a new anonymous volume
 * surrounds it.
 */
export async function bypassedData(
  request: StorageRequest,
  change: StorageChange,
): Promise<{ readonly losses: readonly Loss[]; readonly doubts: readonly string[] }> {
  const [losses, doubts] = [new Set<Loss>(), new Set<string>()]
  for (const old of change.before.filter(one => one.isWritable && !isSystemPath(one.source))) {
    const { service, source, target } = old
    const own = change.mounts.filter(one => one.service === service)
    const same = own.filter(one => one.source === source)
    const kept = same.find(one => one.target === target) ?? same[0]
    const fresh = own.filter(one => one.kind === 'anonymous' && one.source === '')
    if (kept === undefined || (kept.target === target && fresh.length === 0)) continue
    if (!(await hasData(old, change))) continue
    const next = await volumeInPlaceOf(old, fresh, request, change)
    const surrounding = fresh.find(one => isWithin(one.target, target))
    const path = (next ?? old).target
    const remedy = `mount it at ${path}, unless the program reads ${kept.target}`
    // The storage stays in use, so an entry with its name would also confirm a later typo.
    if (next !== undefined || (await isSwappedForEmpty(old, change)))
      losses.add(lossOf({ service, old, next }, remedy, [slotOf(next ?? old), source]))
    else if (kept.target !== target)
      doubts.add(`the data that ${service} had at ${target} is now at ${kept.target}, in ${nameOf(old)}`)
    else if (surrounding !== undefined)
      doubts.add(`${service} gets an empty volume at ${surrounding.target}, around its data at ${target}`)
  }
  return { losses: [...losses], doubts: [...doubts] }
}

/** New storage at the target is a migration. Empty storage that the service had elsewhere is more likely a mistake. */
async function isSwappedForEmpty(old: Mount, change: StorageChange): Promise<boolean> {
  const next = change.mounts.find(one => isSameSlot(one, old) && one.source !== old.source)
  const wasMounted = change.before.some(one => one.service === old.service && one.source === next?.source)
  return next !== undefined && wasMounted && !(await hasData(next, change))
}

/** Returns the image's new anonymous volume, if the data has left its `VOLUME` and no setting names its path. */
async function volumeInPlaceOf(
  { service, source, target }: Mount,
  fresh: readonly Mount[],
  { project, model, images, containers }: StorageRequest,
  { before, mounts }: StorageChange,
): Promise<Mount | undefined> {
  const image = images[service] ?? model.services?.[service]?.image ?? `${project}-${service}`
  const paths = await imageVolumesOf(image)
  const { environment, command, entrypoint, working_dir: folder } = model.services?.[service] ?? {}
  const settings = JSON.stringify([environment, command, entrypoint, folder]).match(/\/[\w./-]+/g) ?? []
  if ([...paths, ...settings].some(path => mountAt(service, path, mounts)?.source === source))
    return undefined
  const added = fresh.filter(one => paths.includes(one.target))
  const near = added.find(one => overlaps(one.target, target))
  const container = containers.find(one => one.service === service)
  if (container === undefined) return near
  const earlier = await imageVolumesOf(container.image)
  return earlier.some(path => mountAt(service, path, before)?.source === source)
    ? (near ?? added[0])
    : undefined
}
