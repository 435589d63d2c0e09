// Remembers which folders of the server had data, and finds those that are gone, as on a disk that is not mounted.

import { readdir, stat, statfs } from 'node:fs/promises'
import { join } from 'node:path'
import { isSystemPath } from './abandoned-data.ts'
import { isWithin } from './folder-files.ts'
import type { ObservedContainer } from './observed-containers.ts'
import type { Mount } from './storage-record.ts'
import { holdsData } from './stored-data.ts'

const TEMPORARY = ['/tmp', '/var/tmp']
const TMPFS = 0x01021994
/** A folder with more entries is not searched for its oldest one. */
const ENTRIES_MAX = 1_000
/** File systems use a coarser clock than Docker. */
const CLOCK_TICK_MS = 20

interface Identity {
  readonly id: string
  readonly bornMs: number
}

/** Whether a mount is a writable path of the server that outlives releases and reboots. */
export async function isLasting(dataDir: string, { kind, source, isWritable }: Mount): Promise<boolean> {
  if (kind !== 'bind' || !isWritable) return false
  if (isWithin(dataDir, source)) return isWithin(join(dataDir, 'shared'), source)
  // A location that also has konta's own records lasts as long as they do.
  if (isSystemPath(source) || TEMPORARY.some(root => isWithin(root, source) && !isWithin(root, dataDir)))
    return false
  const [own, other] = await Promise.all([dataDir, source].map(path => statfs(path).catch(() => undefined)))
  return other?.type !== TMPFS || own?.type === TMPFS
}

/** Records which folder or file has the mount's data, and forgets one that has none. */
export async function withInode(dataDir: string, mount: Mount): Promise<Mount> {
  const { inode: _, ...rest } = mount
  const hasData = (await isLasting(dataDir, mount)) && (await isFilled(mount.source))
  const identity = hasData ? await identityOf(mount.source) : undefined
  return identity === undefined ? rest : { ...rest, inode: identity.id }
}

/** Returns the mount with a current record, or with the record of the folder that has vanished. */
export async function refreshed(
  dataDir: string,
  mount: Mount,
  containers: readonly ObservedContainer[],
): Promise<Mount> {
  const standIn = await standInOf(mount, containers)
  if (standIn !== undefined) return { ...mount, standIn }
  return (await hasVanished(mount, [])) ? mount : withInode(dataDir, mount)
}

/** Returns the recorded paths that are missing, or that a folder without their data has replaced. */
export async function vanishedSources(
  before: readonly Mount[],
  containers: readonly ObservedContainer[] = [],
): Promise<readonly string[]> {
  const found: string[] = []
  for (const mount of before) if (await hasVanished(mount, containers)) found.push(mount.source)
  return found
}

/** Names the mounts whose folders have vanished. */
export async function vanishedData(
  before: readonly Mount[],
  mounts: readonly Mount[],
): Promise<readonly string[]> {
  const sources = await vanishedSources(before)
  return mounts
    .filter(({ source }) => sources.includes(source))
    .map(
      ({ service, source, target }) =>
        `${service} would start without its data at ${target}, because ${source} is missing or is a new folder without that data: mount its disk or restore the folder`,
    )
}

async function hasVanished(mount: Mount, containers: readonly ObservedContainer[]): Promise<boolean> {
  const { inode, source } = mount
  if (inode === undefined || inode === (await identityOf(source))?.id) return false
  return !(await isFilled(source)) || (await standInOf(mount, containers)) !== undefined
}

/**
 * Identifies the oldest entry of another folder than the recorded one, if a container has started on it while it was
 * empty. The files of a migration or a restore exist before the container starts.
 */
async function standInOf(
  { inode, source, standIn }: Mount,
  containers: readonly ObservedContainer[],
): Promise<string | undefined> {
  const folder = inode === undefined ? undefined : await identityOf(source)
  const oldest = folder === undefined || folder.id === inode ? undefined : await oldestEntryOf(source)
  if (folder === undefined || oldest === undefined) return undefined
  const hasStartedEmpty = containers.some(({ status, startedAt, replacedFolder, mounts }) => {
    const startMs = Date.parse(startedAt)
    const isOnIt =
      status === 'running' && replacedFolder !== source && mounts.some(one => one.source === source)
    return isOnIt && folder.bornMs <= startMs && startMs <= oldest.bornMs + CLOCK_TICK_MS
  })
  return hasStartedEmpty || oldest.id === standIn ? oldest.id : undefined
}

async function oldestEntryOf(folder: string): Promise<Identity | undefined> {
  const names = await readdir(folder).catch(() => [])
  let oldest: Identity | undefined
  for (const path of names.length > ENTRIES_MAX ? [] : names.map(name => join(folder, name))) {
    const entry = await identityOf(path)
    if (entry !== undefined && entry.bornMs < (oldest?.bornMs ?? Infinity) && (await isFilled(path)))
      oldest = entry
  }
  return oldest
}

function isFilled(path: string): Promise<boolean> {
  return holdsData(path).catch(() => false)
}

/** Includes the time of creation, because a new folder often gets the inode of a removed one. */
async function identityOf(path: string): Promise<Identity | undefined> {
  const stats = await stat(path, { bigint: true }).catch(() => undefined)
  return stats && { id: `${stats.ino}:${stats.birthtimeNs}`, bornMs: Number(stats.birthtimeMs) }
}
