// Lists the mounts of the Compose file, and the anonymous volumes that the images add.

import { join } from 'node:path'
import { type MountChange, namesOf } from './abandoned-data.ts'
import { type ComposeService, type ComposeVolume, servicesToRun, tmpfsTargetsOf } from './compose-model.ts'
import { isWithin } from './folder-files.ts'
import { imageOf } from './images.ts'
import { persistentMounts } from './persistent-mounts.ts'
import { hasStorageOf, isSameSlot, type Mount, volumeSource, withoutTag } from './storage-record.ts'
import type { StorageRequest } from './storage-request.ts'
import { serverPathOf, vanishedMounts } from './vanished-folders.ts'
import { anyTagOf, imageVolumesOf, mountsSubpaths } from './volumes.ts'

export async function wantedMounts(
  request: StorageRequest,
): Promise<Pick<MountChange, 'mounts' | 'expected'>> {
  const { dataDir, app, project, folder, model, record, isDryRun } = request
  const vanished = request.allowEmpty ? [] : (await vanishedMounts(record.mounts)).map(serverPathOf)
  const folders = { data: dataDir, release: folder, shared: join(dataDir, 'shared', app), vanished }
  const mounts: Mount[] = []
  const expected: MountChange['expected'][number][] = []
  for (const [service, definition] of Object.entries(servicesToRun(model))) {
    const { volumes = [], volumes_from: donors, image = `${project}-${service}` } = definition
    const common = { service, image: withoutTag(image) }
    const persistent = await persistentMounts(volumes, folders, isDryRun)
    for (const volume of volumes) {
      const { type, source = '', target } = persistent.find(one => one.target === volume.target) ?? volume
      const mount = { ...common, target, isWritable: volume.read_only !== true }
      if (type === 'bind') mounts.push({ ...mount, kind: type, source })
      if (type !== 'volume') continue
      const name = volumeSource(
        model.volumes?.[source]?.name ?? source,
        await subpathOf(request, service, volume),
      )
      mounts.push({ ...mount, kind: source === '' ? 'anonymous' : type, source: name })
    }
    const taken = [...volumes.map(one => one.target), ...tmpfsTargetsOf(definition)]
    const paths = await volumePathsOf(request, service, image)
    const before = record.mounts.filter(
      old => old.service === service && !isBorrowed(old, definition, record.mounts),
    )
    // An image with a new `VOLUME` may expect the data there.
    const known = [...before.map(old => old.target), ...tmpfsTargetsOf(definition)]
    const hasNewPath = donors === undefined && paths.some(path => !known.includes(path))
    for (const target of new Set([...paths, ...(hasNewPath ? [] : await earlierPathsOf(request, before))])) {
      const origin = paths.includes(target) ? 'image' : 'earlier-image'
      if (donors === undefined && !taken.includes(target))
        mounts.push({ ...common, target, isWritable: true, kind: 'anonymous', source: '', origin })
    }
    for (const old of before) {
      const isInVolume = hasNewPath || paths.some(path => isWithin(path, old.target))
      const isNeeded = isInVolume && !taken.includes(old.target)
      expected.push({ old, isDropped: !isNeeded && !mounts.some(one => isSameSlot(one, old)) })
    }
  }
  return { mounts, expected }
}

/** Returns the `VOLUME` paths. A dry run pulls and builds nothing, so it judges a missing image by another tag. */
async function volumePathsOf(
  request: StorageRequest,
  service: string,
  image: string,
): Promise<readonly string[]> {
  if (!request.isDryRun || (await imageOf(image)) !== '')
    return imageVolumesOf(request.images[service] ?? image)
  if ([request.record, ...request.others.apps].some(({ mounts }) => mounts.some(one => one.isWritable)))
    request.warn(`${image} is not on this server yet, so a real run may still refuse its VOLUME paths`)
  return imageVolumesOf((await anyTagOf(image)) ?? image)
}

/** Returns the targets of the volumes that earlier images gave a service. They stay mounted until it leaves them. */
async function earlierPathsOf(request: StorageRequest, before: readonly Mount[]): Promise<readonly string[]> {
  const found: string[] = []
  for (const old of before) {
    if (old.kind !== 'anonymous' || namesOf(old).some(name => request.leave.includes(name))) continue
    const image = request.containers.find(one => one.service === old.service)?.image
    if (old.origin || (image && (await imageVolumesOf(image)).includes(old.target))) found.push(old.target)
  }
  return found
}

/** Whether the service may get the mount through `volumes_from`. */
function isBorrowed(
  old: Mount,
  { volumes_from: donors = [] }: ComposeService,
  all: readonly Mount[],
): boolean {
  if (donors.some(one => one.startsWith('container:'))) return true
  const isShared = all.some(one => one.service !== old.service && hasStorageOf(one, old))
  return donors.length > 0 && (old.kind === 'anonymous' || isShared)
}

/** Returns the folder of a volume that the engine will mount. */
async function subpathOf(
  { warn }: StorageRequest,
  service: string,
  { volume, target }: ComposeVolume,
): Promise<string | undefined> {
  if (volume?.subpath === undefined || (await mountsSubpaths())) return volume?.subpath
  warn(`${service} gets the whole volume at ${target}, because Docker ignores \`subpath\` before version 26`)
  return undefined
}
