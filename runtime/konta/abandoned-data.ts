// Finds a service that would start on empty storage while its data exists elsewhere.

import { existsSync } from 'node:fs'
import { readdir, stat } from 'node:fs/promises'
import { join, relative } from 'node:path'
import { declaresDriver, type VolumeDefinition } from './attachments.ts'
import { isWithin, overlaps } from './folder-files.ts'
import { hasFiles } from './persistent-mounts.ts'
import type { Placement } from './place-mounts.ts'
import { releasePathOf, writtenNames } from './release-files.ts'
import { isSameSlot, type Mount } from './storage-record.ts'
import type { Volumes } from './volumes.ts'

export interface StorageChange extends Placement {
  readonly dataDir: string
  readonly services: readonly string[]
  /** The application's recorded mounts. */
  readonly before: readonly Mount[]
  /** The mounts that earlier releases dropped. */
  readonly retired: readonly Mount[]
  /** The mounts of the applications that it may replace. */
  readonly inherited: readonly Mount[]
  readonly volumes: Volumes
  readonly declared: readonly VolumeDefinition[]
}

/** Returns a sentence that names the data and the way to keep it. */
export async function abandonedData(change: StorageChange): Promise<string | undefined> {
  if (change.duplicates !== undefined)
    return `an interrupted deployment left both ${change.duplicates.join(' and ')}: move the unwanted one away`
  for (const {
    from,
    conflicts: [name],
  } of change.transfers)
    if (name !== undefined)
      return `a file from Git would replace ${join(from.path, name)}, which the application wrote: commit its content or move it away`
  for (const mount of change.mounts)
    for (const old of replacedBy(mount, change)) {
      if (!(await losesData(old, mount, change))) continue
      const remedy =
        old.kind === 'bind'
          ? `move the data to ${nameOf(mount)}`
          : `mount a volume with \`name: ${old.source}\` there`
      return `${mount.service} would start without its data at ${mount.target}, which is in ${nameOf(old)}: ${remedy}`
    }
  return undefined
}

function nameOf({ kind, source }: Mount): string {
  if (kind === 'bind') return source
  return source === '' ? 'a named volume' : `volume ${source}`
}

/** Returns the earlier mounts whose place a mount takes. */
function replacedBy(mount: Mount, change: StorageChange): readonly Mount[] {
  const { mounts, before, retired, inherited, services, transfers } = change
  const isKept = (old: Mount) =>
    isSameSlot(old, mount) &&
    old.kind === mount.kind &&
    (old.source === mount.source || old.kind === 'anonymous')
  if (!mount.isWritable || before.some(isKept)) return []
  const isNear = ({ target, service, kind }: Mount) =>
    overlaps(target, mount.target) ||
    (service === mount.service && kind === 'volume' && mount.kind === 'volume')
  // A service that still mounts the data, for example to migrate it, has not lost it.
  const isMounted = (old: Mount) =>
    transfers.some(({ from }) => from.path === old.source) ||
    mounts.some(({ service, source }) => service === mount.service && source === old.source)
  const isMoved = (old: Mount) =>
    transfers.some(({ from, to }) => join(to.path, relative(from.path, old.source)) === mount.source)
  const isNewSlot = !before.some(old => isSameSlot(old, mount))
  const dropped = retired.filter(({ target }) => isNewSlot && target === mount.target)
  const replaced = [
    ...before.filter(({ service }) => service === mount.service || !services.includes(service)),
    ...[...inherited, ...dropped].filter(
      ({ service, image }) => service === mount.service || image === mount.image,
    ),
  ].filter(old => old.isWritable && isNear(old) && !isMounted(old))
  return isNewSlot ? [...replaced, ...hiddenBy(mount, change).filter(old => !isMoved(old))] : replaced
}

/** A new mount inside an earlier one hides a folder of it. Returns that folder as a bind mount. */
function hiddenBy(mount: Mount, { before, volumes }: StorageChange): readonly Mount[] {
  return before.flatMap(old => {
    if (old.service !== mount.service || !old.isWritable || !isWithin(old.target, mount.target)) return []
    const root = old.kind === 'bind' ? old.source : volumes.get(old.source)?.mountpoint
    if (root === undefined) return []
    const source = join(root, relative(old.target, mount.target))
    return existsSync(source) ? [{ ...old, kind: 'bind', source, target: mount.target }] : []
  })
}

async function losesData(old: Mount, next: Mount, change: StorageChange): Promise<boolean> {
  const place = await releasePathOf(change.dataDir, old.source)
  const written: string[] = []
  for (const name of place === undefined ? [] : await writtenNames(place))
    if (await holdsData(join(old.source, name))) written.push(name)
  if (place === undefined ? !(await hasData(old, change)) : written.length === 0) return false
  if ((await releasePathOf(change.dataDir, next.source)) === undefined) return !(await hasData(next, change))
  // A folder from Git is never empty, so compare the names in it.
  if (old.target !== next.target) return false
  const folder = change.volumes.get(old.source)?.mountpoint ?? old.source
  const names = place === undefined ? await readdir(folder).catch(() => []) : written
  return names.some(name => name !== '.git' && !existsSync(join(next.source, name)))
}

/** Storage that konta cannot read, such as a network share, counts as having data. */
async function hasData({ kind, source }: Mount, { volumes, declared }: StorageChange): Promise<boolean> {
  if (kind === 'bind') return holdsData(source)
  const existing = volumes.get(source)
  const volume = existing ?? declared.find(({ name }) => name === source)
  const { type, device, o: flags = '' } = volume?.driver_opts ?? {}
  if (device !== undefined && /\br?bind\b/.test(flags)) return holdsData(device)
  if (volume !== undefined && declaresDriver(volume)) return type !== 'tmpfs'
  return existing !== undefined && (!existsSync(existing.mountpoint) || hasFiles(existing.mountpoint))
}

async function holdsData(path: string): Promise<boolean> {
  const stats = await stat(path).catch(() => undefined)
  return stats?.isFile() === true ? stats.size > 0 : hasFiles(path)
}
