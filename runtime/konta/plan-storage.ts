// Decides what each service of a release mounts, and refuses a release that would not get its data.

import { join } from 'node:path'
import process from 'node:process'
import { appFailedError } from '../lib/git/commit-files.ts'
import { abandonedData, leftoverData, replacements, type StorageChange } from './abandoned-data.ts'
import { declaresDriver, driverDigest, outdatedVolumeProblem } from './attachments.ts'
import { type ComposeModel, type ComposeVolume, replicaCountOf, servicesToRun } from './compose-model.ts'
import { isWithin } from './folder-files.ts'
import { imageOf } from './images.ts'
import type { ObservedContainer } from './observed-containers.ts'
import { persistentMounts } from './persistent-mounts.ts'
import { type Placement, placeMounts } from './place-mounts.ts'
import { immovablePath } from './release-files.ts'
import type { Release } from './state.ts'
import { isSameSlot, type Mount, retiredOf, withoutTag } from './storage-record.ts'
import {
  earlySuccessors,
  isBorrowed,
  presumedVolumes,
  type Succession,
  type SuccessionRequest,
  successions,
} from './successions.ts'
import { programOf } from './successors.ts'
import { imageVolumesOf, inspectVolumes } from './volumes.ts'

export interface StorageRequest extends SuccessionRequest {
  readonly dataDir: string
  readonly app: string
  readonly folder: string
  /** The images that are pinned by ID. */
  readonly images: Release['images']
  readonly warn: (text: string) => void
  /** Whether the release has run before. A volume's options then do not prevent its start. */
  readonly isRestore: boolean
  readonly isDryRun: boolean
}

export interface StoragePlan extends Placement {
  /** By service, the mounts that replace or extend those of the Compose file. */
  readonly overrides: Readonly<Record<string, readonly ComposeVolume[]>>
  /** The anonymous volumes that are mounted by name. */
  readonly reused: readonly Mount[]
  /** The earlier mounts that the release replaces or drops. */
  readonly replaced: readonly Mount[]
  /** Those of them that belong to other applications. */
  readonly inherited: readonly Succession[]
  /** Storage that the release takes over while its earlier service still writes to it. */
  readonly contested: Succession | undefined
  /** Containers that must be removed, because Compose would pass a dropped mount on to the image's `VOLUME`. */
  readonly outdated: readonly ObservedContainer[]
}

export async function planStorage(request: StorageRequest): Promise<StoragePlan> {
  const { dataDir, app, project, model, record, others } = request
  const services = servicesToRun(model)
  const placed = await placeMounts(dataDir, await wantedMounts(request), record)
  const isOutdated = (old: Mount) =>
    old.kind !== 'anonymous' && placed.mounts.some(one => one.kind === 'anonymous' && isSameSlot(one, old))
  const outdated = request.containers.filter(one => !request.isRestore && one.mounts.some(isOutdated))
  const containers = request.containers.filter(one => !outdated.includes(one))
  const earlier = [record, ...others.apps.filter(one => one.isGone && one.project === project)].flatMap(
    one => [...one.mounts, ...(one.retired ?? [])],
  )
  const local = await inspectVolumes(volumeNames([...placed.mounts, ...earlier]))
  const declared = Object.values(model.volumes ?? {})
  for (const volume of request.isRestore ? [] : declared) {
    const existing = local.get(volume.name)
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
    const source = (held ?? earlier.find(one => matches(one) && local.has(one.source)))?.source ?? ''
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
  const succeeded = await successions(request, mounts)
  const handedOver = await earlySuccessors(request, succeeded)
  const foreign = [...succeeded.map(({ old }) => old), ...handedOver.flatMap(({ next }) => next ?? [])]
  const change = {
    ...placed,
    dataDir,
    mounts,
    succeeded,
    handedOver,
    declared,
    volumes: new Map([...local, ...(await inspectVolumes(volumeNames(foreign)))]),
    declined: record.declined ?? [],
    before: record.mounts,
    retired: retiredOf(record),
    expected: request.isPinned ? [] : await expectedMounts(request),
  }
  const problem = request.allowEmpty ? undefined : await abandonedData(change)
  if (problem !== undefined)
    throw appFailedError(`${problem}, or run \`konta run ${app} --allow-empty\` to start without it`)
  for (const text of await leftoverData(change)) request.warn(text)
  const overrides: Record<string, ComposeVolume[]> = {}
  for (const { service, kind, source, target } of [...mounts.filter(one => one.kind === 'bind'), ...reused]) {
    const volume = services[service]?.volumes?.find(one => one.target === target)
    if (volume?.source === source) continue
    const type = kind === 'bind' ? kind : 'volume'
    overrides[service] = [...(overrides[service] ?? []), { ...volume, type, source, target }]
  }
  const replaced = replacements(change).map(({ old }) => old)
  // A mount that already had its own storage has taken nothing over, unless the user confirms it.
  const isTaken = ({ old, next }: Succession) =>
    request.allowEmpty ||
    change.declined.includes(old.source) ||
    record.mounts.every(({ source }) => source !== next?.source || source === old.source)
  const inherited = succeeded.filter(one => one.owner !== undefined && isTaken(one))
  // Applications may share a folder of the host.
  const contested = inherited.find(
    ({ owner, old, next }) =>
      next?.source === old.source &&
      (old.kind !== 'bind' || isWithin(dataDir, old.source)) &&
      owner?.running.some(one => isSameSlot(one, old) && one.source === old.source) === true,
  )
  return { mounts, transfers, overrides, reused, replaced, inherited, contested, outdated }
}

function volumeNames(mounts: readonly Mount[]): readonly string[] {
  return mounts.flatMap(({ kind, source }) => (kind === 'bind' || source === '' ? [] : [source]))
}

export function programsOf(project: string, model: ComposeModel): Readonly<Record<string, string>> {
  const services = Object.entries(servicesToRun(model))
  return Object.fromEntries(services.map(([name, { image }]) => [name, programOf(project, name, image)]))
}

/** Returns the earlier mounts of the release's services, except those that `wantedMounts` cannot see. */
async function expectedMounts(request: StorageRequest): Promise<StorageChange['expected']> {
  const { project, model, images, record, isDryRun } = request
  const services = servicesToRun(model)
  const expected: StorageChange['expected'][number][] = []
  for (const old of record.mounts) {
    const name = old.service
    const service = services[name]
    if (service === undefined || isBorrowed(old, service, record.mounts)) continue
    // A dry run pulls nothing, so it does not know the `VOLUME` paths of a new image.
    const image = images[name] ?? service.image ?? `${project}-${name}`
    if (!isDryRun || old.kind !== 'anonymous' || (await imageOf(image)) !== '')
      expected.push({ service: name, old })
  }
  return expected
}

/** Lists the mounts of the Compose file, and the anonymous volumes that the images add. */
async function wantedMounts(request: StorageRequest): Promise<readonly Mount[]> {
  const { dataDir, app, project, folder, model, images, isDryRun } = request
  const folders = { data: dataDir, release: folder, shared: join(dataDir, 'shared', app) }
  const mounts: Mount[] = []
  for (const [service, definition] of Object.entries(servicesToRun(model))) {
    const { volumes = [], tmpfs = [], volumes_from: donors, image = `${project}-${service}` } = definition
    const persistent = await persistentMounts(volumes, folders, isDryRun)
    const taken = new Set([...volumes.map(({ target }) => target), ...tmpfs.map(one => one.split(':')[0])])
    const isUnknown = isDryRun && (await imageOf(image)) === ''
    const paths = isUnknown
      ? presumedVolumes(request, service)
      : await imageVolumesOf(images[service] ?? image)
    const implicit = (donors === undefined ? paths : [])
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
