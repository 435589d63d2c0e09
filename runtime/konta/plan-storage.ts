// Decides what each service of a release mounts, and refuses a release that would not get its data.

import { join } from 'node:path'
import process from 'node:process'
import { appFailedError } from '../lib/git/commit-files.ts'
import {
  abandonedData,
  leftoverData,
  type Replacement,
  replacements,
  type StorageChange,
} from './abandoned-data.ts'
import { declaresDriver, driverDigest, outdatedVolumeProblem } from './attachments.ts'
import {
  type ComposeModel,
  type ComposeService,
  type ComposeVolume,
  replicaCountOf,
  servicesToRun,
} from './compose-model.ts'
import { imageOf } from './images.ts'
import type { ObservedContainer } from './observed-containers.ts'
import { persistentMounts } from './persistent-mounts.ts'
import { type Placement, placeMounts } from './place-mounts.ts'
import { immovablePath } from './release-files.ts'
import { type EarlierApp, isSimilarRole, programOf, runsSamePrograms } from './removed-apps.ts'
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
  /** The applications that left the repository when this one appeared. */
  readonly predecessors: readonly EarlierApp[]
  /** The applications that left earlier, with their unclaimed mounts. Empty once this one has been healthy. */
  readonly removed: readonly EarlierApp[]
  /** Reads the records of all other applications, with only their unclaimed mounts. */
  readonly unused: () => Promise<readonly EarlierApp[]>
  /** A manual rollback may drop the mounts that later releases added. */
  readonly isPinned: boolean
  readonly warn: (text: string) => void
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
  /** The earlier mounts that the release replaces or drops. */
  readonly replaced: readonly Mount[]
  /** Containers that must be removed, because Compose would pass a dropped mount on to the image's `VOLUME`. */
  readonly outdated: readonly ObservedContainer[]
}

export async function planStorage(request: StorageRequest): Promise<StoragePlan> {
  const { dataDir, app, project, model, record, predecessors } = request
  const services = servicesToRun(model)
  const programs = programsOf(project, model)
  const placed = await placeMounts(dataDir, await wantedMounts(request), record)
  const isOutdated = (old: Mount) =>
    old.kind !== 'anonymous' && placed.mounts.some(one => one.kind === 'anonymous' && isSameSlot(one, old))
  const outdated = request.containers.filter(one => !request.isRestore && one.mounts.some(isOutdated))
  const containers = request.containers.filter(one => !outdated.includes(one))
  const inherited = predecessors.flatMap(one => one.mounts)
  const related = request.removed.filter(one => one.project === project || runsSamePrograms(one, programs))
  const removed = [...related, ...predecessors.map(one => ({ ...one, mounts: retiredOf(one) }))].flatMap(
    one => one.mounts.map(old => ({ project: one.project ?? one.app, old })),
  )
  const earlier = [record, ...[...predecessors, ...related].filter(one => one.project === project)].flatMap(
    one => [...one.mounts, ...(one.retired ?? [])],
  )
  const doubts = request.allowEmpty ? [] : await doubtsOf(request, placed.mounts)
  const volumes = await inspectVolumes(
    [...placed.mounts, ...earlier, ...inherited, ...[...removed, ...doubts].map(({ old }) => old)].flatMap(
      ({ kind, source }) => (kind === 'bind' || source === '' ? [] : [source]),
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
  const change = {
    ...placed,
    dataDir,
    project,
    mounts,
    inherited,
    removed,
    volumes,
    declared,
    before: record.mounts,
    retired: retiredOf(record),
    expected: request.isPinned ? [] : await expectedMounts(request),
    services: Object.keys(services),
  }
  const problem = request.allowEmpty ? undefined : await abandonedData(change)
  if (problem !== undefined)
    throw appFailedError(`${problem}, or run \`konta run ${app} --allow-empty\` to start without it`)
  for (const text of await leftoverData(change, doubts)) request.warn(text)
  const overrides: Record<string, ComposeVolume[]> = {}
  for (const { service, kind, source, target } of [...mounts.filter(one => one.kind === 'bind'), ...reused]) {
    const volume = services[service]?.volumes?.find(one => one.target === target)
    if (volume?.source === source) continue
    const type = kind === 'bind' ? kind : 'volume'
    overrides[service] = [...(overrides[service] ?? []), { ...volume, type, source, target }]
  }
  const replaced = replacements(change).map(({ old }) => old)
  return { mounts, transfers, overrides, reused, replaced, outdated }
}

export function programsOf(project: string, model: ComposeModel): Readonly<Record<string, string>> {
  const services = Object.entries(servicesToRun(model))
  return Object.fromEntries(services.map(([name, { image }]) => [name, programOf(project, name, image)]))
}

/** Returns the retired mounts whose place nothing has taken. */
function retiredOf({ mounts, retired = [] }: StorageRecord): readonly Mount[] {
  return retired.filter(old => old.isReplaced !== true && !mounts.some(one => isSameSlot(one, old)))
}

/** Returns the mounts that the release drops, and those of other applications that a new service may need. */
async function doubtsOf(request: StorageRequest, mounts: readonly Mount[]): Promise<readonly Replacement[]> {
  const { project, record, isRestore, unused, warn } = request
  const isNew = (one: Mount) => !record.mounts.some(old => isSameSlot(one, old))
  const dropped = record.mounts
    .filter(old => !mounts.some(one => isSameSlot(one, old) || (one.target === old.target && isNew(one))))
    .map(old => ({ service: old.service, old, next: undefined }))
  const added = isRestore ? [] : mounts.filter(one => one.isWritable && isNew(one))
  if (added.length === 0) return dropped
  const others = await unused().catch((thrown: Error) => {
    warn(`konta cannot look for the data of other applications: ${thrown.message}`)
    return []
  })
  const similar = others.flatMap(one =>
    one.mounts.flatMap(old =>
      added
        .filter(next => isSimilarRole(old, one.project ?? one.app, next, project))
        .map(next => ({ service: next.service, old, next })),
    ),
  )
  return [...dropped, ...similar]
}

/** Returns a service's name in the release. It was renamed if exactly one service of its program left and one came. */
function nameNow(
  name: string,
  { project, model, record: { services: before = {} } }: StorageRequest,
): string {
  const now = programsOf(project, model)
  const onlyIn = (one: typeof now, other: typeof now) =>
    Object.keys(one).filter(service => !(service in other) && one[service] === before[name])
  const [gone, come] = [onlyIn(before, now), onlyIn(now, before)]
  return gone.length === 1 && gone[0] === name && come.length === 1 ? (come[0] ?? name) : name
}

/** Returns the earlier mounts of the release's services, except those that `wantedMounts` cannot see. */
async function expectedMounts(request: StorageRequest): Promise<StorageChange['expected']> {
  const { project, model, images, record, predecessors, removed, isDryRun } = request
  const services = servicesToRun(model)
  const returning = retiredOf(record).filter(
    ({ service }) => record.services && !(service in record.services),
  )
  const renamed = [...predecessors, ...removed].flatMap(one => (one.project === project ? one.mounts : []))
  const earlier = [...record.mounts, ...returning, ...renamed]
  const isBorrowed = (old: Mount, { volumes_from: donors = [] }: ComposeService) =>
    donors.some(one => one.startsWith('container:')) ||
    (donors.length > 0 &&
      (old.kind === 'anonymous' ||
        earlier.some(one => one.service !== old.service && one.source === old.source)))
  const expected: Omit<Replacement, 'next'>[] = []
  for (const old of earlier) {
    const name = nameNow(old.service, request)
    const service = services[name]
    if (service === undefined || isBorrowed(old, service)) continue
    // A dry run pulls nothing, so it does not know the `VOLUME` paths of a new image.
    const image = images[name] ?? service.image ?? `${project}-${name}`
    if (!isDryRun || old.kind !== 'anonymous' || (await imageOf(image)) !== '')
      expected.push({ service: name, old })
  }
  return expected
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
