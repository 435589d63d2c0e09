// Decides what each service of a release mounts, and refuses a release that would not get its data.

import process from 'node:process'
import { appFailedError } from '../lib/git/commit-files.ts'
import { leftoverData, losesData, lossOf, replacements, summaryOf } from './abandoned-data.ts'
import { declaresDriver, driverDigest, outdatedVolumeProblem } from './attachments.ts'
import { type ComposeModel, type ComposeVolume, replicaCountOf, servicesToRun } from './compose-model.ts'
import { isWithin } from './folder-files.ts'
import type { ObservedContainer } from './observed-containers.ts'
import { type Placement, placeMounts } from './place-mounts.ts'
import { immovablePath } from './release-files.ts'
import { requireData } from './require-data.ts'
import { isSameSlot, type Mount, type Move, retiredOf, volumeParts } from './storage-record.ts'
import type { StorageRequest } from './storage-request.ts'
import { withDevice } from './stored-data.ts'
import { type Succession, successions } from './successions.ts'
import { programOf } from './successors.ts'
import { inspectVolumes, type Volumes } from './volumes.ts'
import { wantedMounts } from './wanted-mounts.ts'

export interface StoragePlan extends Placement {
  /** By service, the mounts that replace or extend those of the Compose file. */
  readonly overrides: Readonly<Record<string, readonly ComposeVolume[]>>
  /** The anonymous volumes that are mounted by name. */
  readonly reused: readonly Mount[]
  /** The earlier mounts that the release replaces. */
  readonly replaced: readonly Mount[]
  /** Those of them that belong to other applications. */
  readonly inherited: readonly Succession[]
  readonly moves: readonly Move[]
  readonly leftovers: readonly string[]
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
  const wanted = await wantedMounts(request)
  const placed = await placeMounts(dataDir, wanted.mounts, record)
  const earlier = [record, ...others.apps.filter(one => one.isGone && one.project === project)].flatMap(
    one => [...one.mounts, ...(one.retired ?? [])],
  )
  const moved = (record.moves ?? []).map(({ next }) => next)
  const local = await inspectVolumes(volumeNames([...placed.mounts, ...earlier, ...moved]))
  if (!request.isRestore) await requireUsable(request, placed, local)
  const existing = earlier.filter(({ source }) => local.has(source))
  const { mounts, reused, outdated } = withAnonymousVolumes(request, placed.mounts, existing)
  const similar = await successions(request, mounts)
  const change = {
    ...placed,
    dataDir,
    mounts,
    succeeded: similar.filter(({ isKept }) => !isKept),
    declared: Object.values(model.volumes ?? {}),
    volumes: new Map([...local, ...(await inspectVolumes(volumeNames(similar.map(({ old }) => old))))]),
    declined: record.declined ?? [],
    before: record.mounts,
    retired: retiredOf(record),
    expected: request.isPinned ? [] : wanted.expected,
  }
  const moves = await requireData(request, change)
  const leftovers = await leftoverData(change)
  for (const text of leftovers) request.warn(text)
  // The other application keeps its data, so a copy of its service may start empty.
  const copies: string[] = []
  for (const one of similar)
    if (one.isKept && (await losesData(one, change))) copies.push(lossOf(one, 'copy it').text)
  if (copies.length > 0) request.warn(summaryOf(copies))
  const inherited = change.succeeded.filter(one => one.owner !== undefined && isTaken(request, one))
  return {
    mounts: mounts.map(one => withDevice(one, change)),
    transfers: placed.transfers,
    overrides: overridesOf(model, mounts, reused),
    replaced: replacements(change).flatMap(({ old, isDropped }) => (isDropped === true ? [] : old)),
    contested: contestedOf(request, mounts, inherited),
    reused,
    inherited,
    moves,
    leftovers,
    outdated,
  }
}

/** Throws if a volume exists with other options, or if written files cannot move. */
async function requireUsable(
  { project, model }: StorageRequest,
  { transfers }: Placement,
  local: Volumes,
): Promise<void> {
  for (const volume of Object.values(model.volumes ?? {})) {
    const existing = local.get(volume.name)
    if (existing === undefined || volume.external === true) continue
    const isDefinedHere = declaresDriver(volume) || existing.project === project
    if (isDefinedHere && driverDigest(existing) !== driverDigest(volume))
      throw appFailedError(outdatedVolumeProblem(volume.name))
  }
  for (const transfer of transfers) {
    const path = await immovablePath(transfer, process.getuid?.() ?? 0)
    if (path !== undefined)
      throw appFailedError(
        `another user owns ${path}, so konta cannot move it to the new release: run konta as root, or change the owner`,
      )
  }
}

/** Finds each anonymous volume. Compose passes one on only from a container that still exists. */
function withAnonymousVolumes(
  request: StorageRequest,
  placed: readonly Mount[],
  earlier: readonly Mount[],
): Pick<StoragePlan, 'mounts' | 'reused' | 'outdated'> {
  const isOutdated = (old: Mount) =>
    old.kind !== 'anonymous' && placed.some(one => one.kind === 'anonymous' && isSameSlot(one, old))
  const outdated = request.containers.filter(one => !request.isRestore && one.mounts.some(isOutdated))
  const containers = request.containers.filter(one => !outdated.includes(one))
  const reused: Mount[] = []
  const mounts = placed.map(mount => {
    if (mount.kind !== 'anonymous') return mount
    const matches = (one: Mount) => one.kind === 'anonymous' && isSameSlot(one, mount)
    const held = containers.flatMap(one => one.mounts).find(matches)
    const source = (held ?? earlier.find(matches))?.source ?? ''
    const needsName = held === undefined || containers.some(one => one.reused.includes(source))
    if (source === '' || !needsName) return { ...mount, source }
    // Replicas must not share one volume.
    if (replicaCountOf(request.model.services?.[mount.service] ?? {}) > 1) return mount
    reused.push({ ...mount, source })
    return { ...mount, source }
  })
  return { mounts, reused, outdated }
}

function overridesOf(
  model: ComposeModel,
  mounts: readonly Mount[],
  reused: readonly Mount[],
): StoragePlan['overrides'] {
  const overrides: Record<string, ComposeVolume[]> = {}
  for (const mount of mounts) {
    const { service, kind, source, target, origin } = mount
    const volume = model.services?.[service]?.volumes?.find(one => one.target === target)
    const needsSource =
      kind === 'bind' ? volume?.source !== source : reused.some(one => isSameSlot(one, mount))
    const override = {
      ...volume,
      type: kind === 'bind' ? kind : 'volume',
      ...(needsSource && { source }),
      target,
    }
    if (needsSource || origin === 'earlier-image') (overrides[service] ??= []).push(override)
  }
  return overrides
}

/** A mount that already had its own storage has taken nothing over, unless the user confirms it. */
function isTaken({ allowEmpty, record }: StorageRequest, { old, next }: Succession): boolean {
  if (allowEmpty || record.declined?.includes(old.source) === true) return true
  return record.mounts.every(({ source }) => source !== next?.source || source === old.source)
}

function contestedOf(
  { dataDir, record, neighbors }: StorageRequest,
  mounts: readonly Mount[],
  inherited: readonly Succession[],
): StoragePlan['contested'] {
  // A rollback or a revert can return a service to the storage that it handed over.
  const reclaimed = (record.retired ?? []).filter(
    old =>
      old.isReplaced === true &&
      mounts.some(next => next.isWritable && isSameSlot(next, old) && isTakeover(dataDir, { old, next })),
  )
  return neighbors.flatMap(({ app: holder, mounts: held }) => {
    const taken = inherited.filter(one => one.owner?.app === holder && isTakeover(dataDir, one))
    const isContested = (one: Mount): boolean =>
      taken.some(({ old }) => isSameSlot(one, old) && one.source === old.source) ||
      (one.isWritable && reclaimed.some(({ source }) => source === one.source))
    return held.filter(isContested).map(mount => ({ holder, mount }))
  })[0]
}

export async function handoversOf(request: StorageRequest): Promise<readonly Handover[]> {
  const found = (await successions(request, (await wantedMounts(request)).mounts)).flatMap(one => {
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
  return leftoverData({ dataDir, before, volumes, mounts: [], transfers: [], declared: [], expected: [] })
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
