// Decides what each service of a release mounts, and refuses a release that would not get its data.

import { join } from 'node:path'
import process from 'node:process'
import { appFailedError } from '../lib/git/commit-files.ts'
import {
  abandonedData,
  hasOwnData,
  leftoverData,
  refusalOf,
  replacements,
  type StorageChange,
  uncopiedData,
} from './abandoned-data.ts'
import { declaresDriver, driverDigest, outdatedVolumeProblem } from './attachments.ts'
import { bypassedData } from './bypassed-data.ts'
import { type ComposeModel, type ComposeVolume, replicaCountOf, servicesToRun } from './compose-model.ts'
import { movedData, plannedMoves, replicaData } from './emptied-storage.ts'
import { isWithin } from './folder-files.ts'
import { imageOf } from './images.ts'
import type { ObservedContainer } from './observed-containers.ts'
import { persistentMounts } from './persistent-mounts.ts'
import { type Placement, placeMounts } from './place-mounts.ts'
import { immovablePath } from './release-files.ts'
import type { Release } from './state.ts'
import {
  isSameSlot,
  type Mount,
  type Move,
  retiredOf,
  volumeParts,
  volumeSource,
  withoutTag,
  writeStorage,
} from './storage-record.ts'
import { withDevice } from './stored-data.ts'
import {
  additionsOf,
  earlySuccessors,
  isBorrowed,
  presumedVolumes,
  type Succession,
  type SuccessionRequest,
  successions,
} from './successions.ts'
import { programOf } from './successors.ts'
import { serverPathOf, vanishedData, vanishedMounts } from './vanished-folders.ts'
import { anyTagOf, imageVolumesOf, inspectVolumes, mountsSubpaths } from './volumes.ts'

export interface StorageRequest extends SuccessionRequest {
  /** The running service containers of other applications. */
  readonly neighbors: readonly ObservedContainer[]
  readonly dataDir: string
  readonly app: string
  readonly folder: string
  /** The images that are pinned by ID. */
  readonly images: Release['images']
  readonly warn: (text: string) => void
  /** Whether the release has run before. A volume's options then do not prevent its start. */
  readonly isRestore: boolean
  readonly isRollback: boolean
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
  readonly moves: readonly Move[]
  /** Storage that the release takes over while its earlier service still writes to it. */
  readonly contested: { readonly holder: string; readonly mount: Mount } | undefined
  /** Containers that must be removed, because Compose would pass a dropped mount on to the image's `VOLUME`. */
  readonly outdated: readonly ObservedContainer[]
}

/** Data that another application's current release has, and that a release may need. */
export interface Handover {
  readonly from: string
  readonly old: Mount
  /** Whether the release mounts the same storage, which only one of them may write to. */
  readonly isTakeover: boolean
  readonly isRefused: boolean
}

export async function planStorage(request: StorageRequest): Promise<StoragePlan> {
  const { dataDir, project, model, record, others } = request
  const services = servicesToRun(model)
  const placed = await placeMounts(dataDir, await wantedMounts(request), record)
  const isOutdated = (old: Mount) =>
    old.kind !== 'anonymous' && placed.mounts.some(one => one.kind === 'anonymous' && isSameSlot(one, old))
  const outdated = request.containers.filter(one => !request.isRestore && one.mounts.some(isOutdated))
  const containers = request.containers.filter(one => !outdated.includes(one))
  const earlier = [record, ...others.apps.filter(one => one.isGone && one.project === project)].flatMap(
    one => [...one.mounts, ...(one.retired ?? [])],
  )
  const moved = (record.moves ?? []).map(({ next }) => next)
  const local = await inspectVolumes(volumeNames([...placed.mounts, ...earlier, ...moved]))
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
  const similar = await successions(request, mounts)
  const succeeded = similar.filter(({ isKept }) => !isKept)
  const handedOver = await earlySuccessors(request, succeeded)
  const foreign = [...similar.map(({ old }) => old), ...handedOver.flatMap(({ next }) => next ?? [])]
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
    expected: request.isPinned ? [] : expectedMounts(request),
  }
  const moves = await requireData(request, change)
  const copies = similar.filter(({ isKept, next }) => isKept && next !== undefined)
  for (const text of [...(await leftoverData(change)), ...(await uncopiedData(copies, change))])
    request.warn(text)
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
  // A rollback or a revert can return a service to the storage that it handed over.
  const reclaimed = (record.retired ?? []).filter(
    old =>
      old.isReplaced === true &&
      mounts.some(next => next.isWritable && isSameSlot(next, old) && isTakeover(dataDir, { old, next })),
  )
  const [contested] = request.neighbors.flatMap(({ app: holder, mounts: held }) => {
    const taken = inherited.filter(one => one.owner?.app === holder && isTakeover(dataDir, one))
    const isContested = (one: Mount): boolean =>
      taken.some(({ old }) => isSameSlot(one, old) && one.source === old.source) ||
      (one.isWritable && reclaimed.some(({ source }) => source === one.source))
    return held.filter(isContested).map(mount => ({ holder, mount }))
  })
  const located = mounts.map(one => withDevice(one, change))
  return { mounts: located, transfers, overrides, reused, replaced, inherited, moves, contested, outdated }
}

export async function handoversOf(request: StorageRequest): Promise<readonly Handover[]> {
  const found = (await successions(request, await wantedMounts(request))).flatMap(one => {
    const { owner, old, isKept } = one
    if (isKept || owner?.mounts.includes(old) !== true) return []
    return [{ from: owner.app, old, isTakeover: isTakeover(request.dataDir, one) }]
  })
  if (found.length === 0) return []
  // The release's own step reports the reason.
  const isRefused = (await planStorage(request).catch(() => undefined)) === undefined
  return found.map(one => ({ ...one, isRefused }))
}

/** Names the data in the mounts of a removed application. */
export async function leftoversOf(dataDir: string, before: readonly Mount[]): Promise<readonly string[]> {
  const volumes = await inspectVolumes(volumeNames(before))
  return leftoverData({ dataDir, before, volumes, mounts: [], transfers: [], declared: [] })
}

/** Throws if a service would start without its data. Returns the moves to record. */
async function requireData(request: StorageRequest, change: StorageChange): Promise<readonly Move[]> {
  const { dataDir, app, record, allowEmpty, isRestore, isRollback, isDryRun } = request
  const known = allowEmpty && isRestore && !isRollback ? [] : (record.moves ?? [])
  const moves = isRestore && !request.isPinned ? known : await plannedMoves(known, change)
  const { losses = [], doubts = [] } = isRestore ? {} : await bypassedData(request, change)
  const replicas = await replicaData(request, change)
  const emptied = [
    // A confirmation for the failed release does not cover its rollback.
    ...(allowEmpty && !isRollback ? [] : await movedData(known, change)),
    ...(allowEmpty ? [] : await vanishedData(change.before, change.mounts)),
  ]
  const problem =
    allowEmpty || isRollback
      ? refusalOf(new Set(emptied))
      : await problemOf(request, change, [...emptied, ...losses, ...replicas])
  if (problem !== undefined) {
    if (!isDryRun) await writeStorage(dataDir, app, { ...record, moves })
    throw appFailedError(`${problem}, or run \`konta run ${app} --allow-empty\` to start without it`)
  }
  for (const text of [...doubts, ...(isRollback ? replicas : [])]) request.warn(text)
  return moves
}

/** An unreadable record may name data for any new service, and for any new mount that has none. */
async function problemOf(
  request: StorageRequest,
  change: StorageChange,
  found: readonly string[],
): Promise<string | undefined> {
  const { failure } = request.others
  const { added, arrived } = additionsOf(request, change.mounts)
  if (failure !== undefined)
    for (const { service, next } of [...arrived, ...added])
      if (next === undefined || !(await hasOwnData(next, change)))
        return `${service} may need data of another application: ${failure.message}`
  return abandonedData(change, found)
}

/** Applications may share a folder of the host, but no other storage. */
function isTakeover(dataDir: string, { old, next }: Pick<Succession, 'old' | 'next'>): boolean {
  return next?.source === old.source && (old.kind !== 'bind' || isWithin(dataDir, old.source))
}

function volumeNames(mounts: readonly Mount[]): readonly string[] {
  return mounts.flatMap(({ kind, source }) =>
    kind === 'bind' || source === '' ? [] : [volumeParts(source).name],
  )
}

export function programsOf(project: string, model: ComposeModel): Readonly<Record<string, string>> {
  const services = Object.entries(servicesToRun(model))
  return Object.fromEntries(services.map(([name, { image }]) => [name, programOf(project, name, image)]))
}

/** Returns the earlier mounts of the release's services, except those that `wantedMounts` cannot see. */
function expectedMounts({ model, record }: StorageRequest): StorageChange['expected'] {
  const services = servicesToRun(model)
  return record.mounts.flatMap(old => {
    const service = services[old.service]
    return service === undefined || isBorrowed(old, service, record.mounts)
      ? []
      : [{ service: old.service, old }]
  })
}

/** A dry run pulls and builds nothing, so it judges a missing image by another tag, or else by the recorded data. */
async function guessedVolumes(
  request: StorageRequest,
  service: string,
  image: string,
): Promise<readonly string[]> {
  if ([request.record, ...request.others.apps].some(({ mounts }) => mounts.some(one => one.isWritable)))
    request.warn(`${image} is not on this server yet, so a real run may still refuse its VOLUME paths`)
  const sibling = await anyTagOf(image)
  return sibling === undefined ? presumedVolumes(request, service) : imageVolumesOf(sibling)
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

/** Lists the mounts of the Compose file, and the anonymous volumes that the images add. */
async function wantedMounts(request: StorageRequest): Promise<readonly Mount[]> {
  const { dataDir, app, project, folder, model, images, isDryRun } = request
  const vanished = request.allowEmpty ? [] : (await vanishedMounts(request.record.mounts)).map(serverPathOf)
  const folders = { data: dataDir, release: folder, shared: join(dataDir, 'shared', app), vanished }
  const mounts: Mount[] = []
  for (const [service, definition] of Object.entries(servicesToRun(model))) {
    const { volumes = [], tmpfs = [], volumes_from: donors, image = `${project}-${service}` } = definition
    const persistent = await persistentMounts(volumes, folders, isDryRun)
    const taken = new Set([...volumes.map(({ target }) => target), ...tmpfs.map(one => one.split(':')[0])])
    const isUnknown = isDryRun && (await imageOf(image)) === ''
    const paths = isUnknown
      ? await guessedVolumes(request, service, image)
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
          source: volumeSource(
            model.volumes?.[source]?.name ?? source,
            await subpathOf(request, service, volume),
          ),
        })
    }
  }
  return mounts
}
