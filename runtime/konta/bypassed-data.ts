// Finds data that a service still mounts, but no longer at the path where its program looks for it.

import { isSystemPath, type Loss, lossOf, nameOf, type StorageChange } from './abandoned-data.ts'
import type { ComposeService } from './compose-model.ts'
import { isWithin, overlaps } from './folder-files.ts'
import { releasePathOf } from './release-files.ts'
import { isSameSlot, type Mount, slotOf } from './storage-record.ts'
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
    const outer = fresh.find(one => isWithin(one.target, target))
    // The storage stays in use, so an entry with its name would also confirm a later typo.
    const names = [slotOf(next ?? old), source]
    if (next !== undefined && !(await mayFollow(old, request.model.services?.[service] ?? {}, change)))
      losses.add(lossOf({ service, old, next }, remedyOf(next.target, kept.target), names))
    else if (await isSwappedForEmpty(old, change))
      losses.add(
        lossOf({ service, old, next: undefined }, `mount it at ${target} instead of ${kept.target}`, names),
      )
    else if (kept.target !== target)
      doubts.add(`the data that ${service} had at ${target} is now at ${kept.target}, in ${nameOf(old)}`)
    else if ((next ?? outer) !== undefined)
      doubts.add(
        `${service} gets an empty volume at ${(next ?? outer)?.target}: its data is at ${target}, in ${nameOf(old)}`,
      )
  }
  return { losses: [...losses], doubts: [...doubts] }
}

/** New storage at the target is a migration. Empty storage that the service had elsewhere is more likely a mistake. */
async function isSwappedForEmpty(old: Mount, change: StorageChange): Promise<boolean> {
  const next = change.mounts.find(one => isSameSlot(one, old) && one.source !== old.source)
  const wasMounted = change.before.some(one => one.service === old.service && one.source === next?.source)
  return next !== undefined && wasMounted && !(await hasData(next, change))
}

/** An image with a wider `VOLUME` may still read the earlier path, where a moved mount would hide the data. */
function remedyOf(volume: string, target: string): string {
  const move = `mount it at ${volume} instead of ${target}`
  return isWithin(volume, target)
    ? `check the image's layout. If it still reads ${target}, keep that mount and add a named volume at ${volume}. Otherwise ${move}`
    : move
}

/** Returns the new anonymous volume of the image, if the data was at a `VOLUME` before and is at none now. */
async function volumeInPlaceOf(
  old: Mount,
  fresh: readonly Mount[],
  { project, model, images, containers }: StorageRequest,
  { before, mounts }: StorageChange,
): Promise<Mount | undefined> {
  const { service, target } = old
  const image = images[service] ?? model.services?.[service]?.image ?? `${project}-${service}`
  const paths = await imageVolumesOf(image)
  if (paths.some(path => leadsTo(old, path, mounts))) return undefined
  const added = fresh.filter(one => paths.includes(one.target))
  const near = added.find(one => overlaps(one.target, target))
  const container = containers.find(one => one.service === service)
  if (container === undefined) return near
  const earlier = await imageVolumesOf(container.image)
  return earlier.some(path => leadsTo(old, path, before)) ? (near ?? added[0]) : undefined
}

/** Whether a setting names a path in the data, or may do so in a config or a changed file from Git. */
async function mayFollow(
  old: Mount,
  { environment, command, entrypoint, working_dir: folder, configs = [] }: ComposeService,
  { dataDir, before, mounts }: StorageChange,
): Promise<boolean> {
  const paths = JSON.stringify([environment, command, entrypoint, folder]).match(/\/[\w./-]+/g) ?? []
  if (configs.length > 0 || paths.some(path => leadsTo(old, path, mounts))) return true
  for (const { service, source } of mounts.filter(one => one.kind === 'bind')) {
    const isNew = service === old.service && before.every(one => one.source !== source)
    if (isNew && (await releasePathOf(dataDir, source)) !== undefined) return true
  }
  return false
}

/** Whether the service finds the mount's storage at a path. */
function leadsTo({ service, source }: Mount, path: string, mounts: readonly Mount[]): boolean {
  const around = mounts.filter(one => one.service === service && isWithin(one.target, path))
  return around.sort((a, b) => b.target.length - a.target.length)[0]?.source === source
}
