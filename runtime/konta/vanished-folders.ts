// Remembers which folders of the server had data, and finds those that are gone, as on a disk that is not mounted.

import { readdir, stat, statfs } from 'node:fs/promises'
import { join } from 'node:path'
import { isSystemPath, type Loss } from './abandoned-data.ts'
import { isWithin } from './folder-files.ts'
import { type ObservedContainer, earlierStartsOf } from './observed-containers.ts'
import type { Mount } from './storage-record.ts'
import { holdsData } from './stored-data.ts'

const TEMPORARY = ['/tmp', '/var/tmp']
const TMPFS = 0x01021994
/** A folder with more entries is not searched for its oldest one. */
const ENTRIES_MAX = 1_000
/** Docker records a start after the program has begun: in its events, and on older engines also in the container. */
const START_DELAY_MS = 100
/** An earlier run may have used the recorded folder, so only a file that soon follows its start counts as its own. */
const FIRST_WRITE_MS = 60_000

interface Identity {
  readonly id: string
  readonly bornMs: number
}

/** Returns the path of a bind mount, or of a volume that binds one. Any other volume has only its name. */
export function serverPathOf({ device, source }: Mount): string {
  return device ?? source
}

/** Whether a mount is a writable path of the server that outlives releases and reboots. */
export async function isLasting(dataDir: string, mount: Mount): Promise<boolean> {
  const source = serverPathOf(mount)
  if (!source.startsWith('/') || !mount.isWritable) return false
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
  const hasData = (await isLasting(dataDir, mount)) && (await isFilled(serverPathOf(mount)))
  const identity = hasData ? await identityOf(serverPathOf(mount)) : undefined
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

/** Returns the recorded mounts whose path is missing, or has been replaced by a folder without their data. */
export async function vanishedMounts(
  before: readonly Mount[],
  containers: readonly ObservedContainer[] = [],
): Promise<readonly Mount[]> {
  const found: Mount[] = []
  for (const mount of before) if (await hasVanished(mount, containers)) found.push(mount)
  return found
}

/** Names the mounts whose folders have vanished. */
export async function vanishedData(
  before: readonly Mount[],
  mounts: readonly Mount[],
): Promise<readonly Loss[]> {
  const vanished = await vanishedMounts(before)
  return mounts.flatMap(({ service, source, target }) => {
    const lost = vanished.find(one => one.source === source)
    if (lost === undefined) return []
    const text = `${service} would start without its data at ${target}, because ${serverPathOf(lost)} is missing or is a new folder without that data: mount its disk or restore the folder`
    // The path stays in use, so the entry names only the folder that has vanished.
    return { text, names: [`${serverPathOf(lost)}@${lost.inode}`] }
  })
}

async function hasVanished(mount: Mount, containers: readonly ObservedContainer[]): Promise<boolean> {
  const path = serverPathOf(mount)
  if (mount.inode === undefined || mount.inode === (await identityOf(path))?.id) return false
  return !(await isFilled(path)) || (await standInOf(mount, containers)) !== undefined
}

/**
 * Identifies the oldest entry of another folder than the recorded one, if a container has started on it while it was
 * empty. The files of a migration or a restore exist before the container starts.
 */
async function standInOf(
  mount: Mount,
  containers: readonly ObservedContainer[],
): Promise<string | undefined> {
  const { inode, source, standIn } = mount
  const path = serverPathOf(mount)
  const folder = inode === undefined ? undefined : await identityOf(path)
  const oldest = folder === undefined || folder.id === inode ? undefined : await oldestEntryOf(path)
  if (folder === undefined || oldest === undefined) return undefined
  if (oldest.id === standIn) return standIn
  const precedes = (startMs: number) => folder.bornMs <= startMs && startMs <= oldest.bornMs + START_DELAY_MS
  for (const one of containers) {
    if (one.replacedFolder === source || one.mounts.every(held => held.source !== source)) continue
    if (one.status === 'running' && precedes(Date.parse(one.startedAt))) return oldest.id
    for (const startMs of await earlierStartsOf(one))
      if (precedes(startMs) && oldest.bornMs - startMs <= FIRST_WRITE_MS) return oldest.id
  }
  return undefined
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
