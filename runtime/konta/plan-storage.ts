// Decides what each service of a release mounts, and refuses a release that would not get its data.

import { join } from 'node:path'
import process from 'node:process'
import { appFailedError } from '../lib/git/commit-files.ts'
import { abandonedData } from './abandoned-data.ts'
import { declaresDriver, driverDigest, outdatedVolumeProblem } from './attachments.ts'
import { type ComposeModel, type ComposeVolume, replicaCountOf, servicesToRun } from './compose-model.ts'
import type { ObservedContainer } from './observed-containers.ts'
import { persistentMounts } from './persistent-mounts.ts'
import { type Placement, placeMounts } from './place-mounts.ts'
import { immovablePath } from './release-files.ts'
import type { Release } from './state.ts'
import { isSameSlot, type Mount, type StorageRecord, withoutTag } from './storage-record.ts'
import { imageVolumesOf, inspectVolumes } from './volumes.ts'

export interface StorageRequest {
  readonly dataDir: string
  readonly app: string
  readonly project: string
  readonly folder: string
  readonly model: ComposeModel
  /** The images that are pinned by ID. */
  readonly images: Release['images']
  /** The application's service containers. */
  readonly containers: readonly ObservedContainer[]
  readonly record: StorageRecord
  readonly predecessors: readonly StorageRecord[]
  /** Whether the release has run before. A volume's options then do not prevent its start. */
  readonly isRestore: boolean
  readonly allowEmpty: boolean
  readonly isDryRun: boolean
}

export interface StoragePlan extends Placement {
  /** By service, the mounts that replace or extend those of the Compose file. */
  readonly overrides: Readonly<Record<string, readonly ComposeVolume[]>>
  /** The anonymous volumes that are mounted by name. */
  readonly reused: readonly Mount[]
}

export async function planStorage(request: StorageRequest): Promise<StoragePlan> {
  const { dataDir, app, project, model, record, predecessors, containers } = request
  const services = servicesToRun(model)
  const placed = await placeMounts(dataDir, await wantedMounts(request), record)
  const inherited = predecessors.flatMap(one => one.mounts)
  const earlier = [record, ...predecessors.filter(one => one.project === project)].flatMap(one => [
    ...one.mounts,
    ...(one.retired ?? []),
  ])
  const volumes = await inspectVolumes(
    [...placed.mounts, ...earlier, ...inherited].flatMap(({ kind, source }) =>
      kind === 'bind' || source === '' ? [] : [source],
    ),
  )
  const declared = Object.values(model.volumes ?? {})
  for (const volume of request.isRestore ? [] : declared) {
    const existing = volumes.get(volume.name)
    if (existing === undefined || volume.external === true) continue
    const isDefinedHere = declaresDriver(volume) || existing.project === project
    if (isDefinedHere && driverDigest(existing) !== driverDigest(volume))
      throw appFailedError(outdatedVolumeProblem(volume.name))
  }
  // Compose passes an anonymous volume on only from a container that still exists.
  const reused: Mount[] = []
  const mounts = placed.mounts.map(mount => {
    if (mount.kind !== 'anonymous') return mount
    const matches = (one: Mount) => one.kind === 'anonymous' && isSameSlot(one, mount)
    const held = containers.flatMap(one => one.mounts).find(matches)
    const source = (held ?? earlier.find(one => matches(one) && volumes.has(one.source)))?.source ?? ''
    const needsName = held === undefined || containers.some(one => one.reused.includes(source))
    if (source === '' || !needsName) return { ...mount, source }
    // Replicas must not share one volume.
    if (replicaCountOf(services[mount.service] ?? {}) > 1) return mount
    reused.push({ ...mount, source })
    return { ...mount, source }
  })
  const { transfers } = placed
  for (const transfer of request.isRestore ? [] : transfers) {
    const path = await immovablePath(transfer, process.getuid?.() ?? 0)
    if (path !== undefined)
      throw appFailedError(
        `another user owns ${path}, so konta cannot move it to the new release: run konta as root, or change the owner`,
      )
  }
  const change = { ...placed, dataDir, mounts, inherited, volumes, declared, before: record.mounts }
  const problem = request.allowEmpty
    ? undefined
    : await abandonedData({ ...change, retired: record.retired ?? [], services: Object.keys(services) })
  if (problem !== undefined)
    throw appFailedError(`${problem}, or run \`konta run ${app} --allow-empty\` to start without it`)
  const overrides: Record<string, ComposeVolume[]> = {}
  for (const { service, kind, source, target } of [...mounts.filter(one => one.kind === 'bind'), ...reused]) {
    const volume = services[service]?.volumes?.find(one => one.target === target)
    if (volume?.source === source) continue
    const type = kind === 'bind' ? kind : 'volume'
    overrides[service] = [...(overrides[service] ?? []), { ...volume, type, source, target }]
  }
  return { mounts, transfers, overrides, reused }
}

/** Lists the mounts of the Compose file, and the anonymous volumes that the images add. */
async function wantedMounts({ dataDir, app, project, folder, model, images, isDryRun }: StorageRequest) {
  const folders = { data: dataDir, release: folder, shared: join(dataDir, 'shared', app) }
  const mounts: Mount[] = []
  for (const [service, definition] of Object.entries(servicesToRun(model))) {
    const { volumes = [], tmpfs = [], volumes_from: donors, image = `${project}-${service}` } = definition
    const persistent = await persistentMounts(volumes, folders, isDryRun)
    const taken = new Set([...volumes.map(({ target }) => target), ...tmpfs.map(one => one.split(':')[0])])
    const implicit = (donors === undefined ? await imageVolumesOf(images[service] ?? image) : [])
      .filter(target => !taken.has(target))
      .map((target): ComposeVolume => ({ type: 'volume', target }))
    for (const volume of [...volumes, ...implicit]) {
      const { type, source = '', target } = persistent.find(one => one.target === volume.target) ?? volume
      const common = { service, image: withoutTag(image), target, isWritable: volume.read_only !== true }
      if (type === 'bind') mounts.push({ ...common, kind: type, source })
      if (type === 'volume')
        mounts.push({
          ...common,
          kind: source === '' ? 'anonymous' : type,
          source: model.volumes?.[source]?.name ?? source,
        })
    }
  }
  return mounts
}
