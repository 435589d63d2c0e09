// Reads whether the storage of a mount has data.

import { existsSync } from 'node:fs'
import { stat } from 'node:fs/promises'
import { join } from 'node:path'
import { declaresDriver, type VolumeDefinition } from './attachments.ts'
import { isWithin } from './folder-files.ts'
import { hasFiles } from './persistent-mounts.ts'
import { type ReleasePath, releasePathOf, writtenNames } from './release-files.ts'
import { type Mount, volumeParts } from './storage-record.ts'
import type { Volumes } from './volumes.ts'

export interface KnownStorage {
  readonly dataDir: string
  readonly volumes: Volumes
  readonly declared: readonly VolumeDefinition[]
}

/** Storage that konta cannot read, such as a network share, counts as having data. Files of `inner` do not count. */
export async function hasData(
  mount: Mount,
  known: KnownStorage,
  inner: readonly Mount[] = [],
): Promise<boolean> {
  if (isUnreadableVolume(mount, known)) return true
  if (isTmpfs(mount, known)) return false
  const path = pathOf(mount, known)
  const except = inner.flatMap(one => pathOf(one, known) ?? [])
  return path !== undefined && holdsData(path, except)
}

/** Like `hasData`, but the files from Git do not count. */
export async function hasWrittenData(
  mount: Mount,
  known: KnownStorage,
  inner: readonly Mount[] = [],
): Promise<boolean> {
  const place = await releasePathOf(known.dataDir, mount.source)
  return place === undefined ? hasData(mount, known, inner) : (await writtenData(place)).length > 0
}

/** Lists the written names that have data in a folder from Git. */
export async function writtenData(place: ReleasePath): Promise<readonly string[]> {
  const found: string[] = []
  for (const name of await writtenNames(place)) if (await holdsData(join(place.path, name))) found.push(name)
  return found
}

export async function holdsData(path: string, except: readonly string[] = []): Promise<boolean> {
  const stats = await stat(path).catch(() => undefined)
  // A socket or a device has no size.
  return stats?.isDirectory() === false ? stats.size > 0 : hasFiles(path, except)
}

export function isTmpfs(mount: Mount, known: KnownStorage): boolean {
  return definitionOf(mount, known)?.driver_opts?.['type'] === 'tmpfs'
}

export function isUnreadableVolume(mount: Mount, known: KnownStorage): boolean {
  const volume = definitionOf(mount, known)
  if (volume === undefined || boundFolderOf(volume) !== undefined) return false
  if (declaresDriver(volume)) return volume.driver_opts?.['type'] !== 'tmpfs'
  const mountpoint = known.volumes.get(volume.name)?.mountpoint
  return mountpoint !== undefined && !existsSync(mountpoint)
}

/** Returns where a mount's files are on this server. Undefined for a volume that Docker has yet to create. */
export function pathOf(mount: Mount, known: KnownStorage): string | undefined {
  if (mount.kind === 'bind') return mount.source
  const volume = definitionOf(mount, known)
  const root = volume && (boundFolderOf(volume) ?? known.volumes.get(volume.name)?.mountpoint)
  return root === undefined ? undefined : join(root, volumeParts(mount.source).subpath)
}

/** Whether the storage of one mount includes that of another. */
export function contains(outer: Mount, inner: Mount, known: KnownStorage): boolean {
  const [folder, path] = [pathOf(outer, known), pathOf(inner, known)]
  return folder !== undefined && path !== undefined && isWithin(folder, path)
}

/** Adds the folder of the server that the mount's volume binds. */
export function withDevice(mount: Mount, known: KnownStorage): Mount {
  const volume = definitionOf(mount, known)
  const device = volume && boundFolderOf(volume) !== undefined ? pathOf(mount, known) : undefined
  return device === undefined ? mount : { ...mount, device }
}

function definitionOf({ kind, source }: Mount, known: KnownStorage): VolumeDefinition | undefined {
  if (kind === 'bind') return undefined
  const { name } = volumeParts(source)
  return known.volumes.get(name) ?? known.declared.find(one => one.name === name)
}

function boundFolderOf({ driver_opts: options = {} }: VolumeDefinition): string | undefined {
  return /\br?bind\b/.test(options['o'] ?? '') ? options['device'] : undefined
}
